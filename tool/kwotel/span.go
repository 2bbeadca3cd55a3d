package kwotel

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

const (
	waitDuration attribute.Key = "keywave.wait.duration"
	waitKey      attribute.Key = "keywave.wait.key"
	waitFor      attribute.Key = "keywave.wait.for"

	sweepEvery = 1024           // calls; an ended call can be linked to for at least so many
	maxAge     = 24 * time.Hour // of a call whose end is not reported, as after a failed log
)

var waitKinds = map[exec.WaitKind]string{
	exec.WaitCall: "call", exec.WaitDomain: "domain", exec.WaitPermit: "permit", exec.WaitApproval: "approval",
}

type callID struct {
	order   string // of an adapter
	message uint64 // of a pipeline
	index   int
}

type call struct {
	id   callID
	span trace.Span

	// The lock of the Tracer guards these.
	class                 plan.Call // in a pipeline
	begun, started, ended time.Time
	wait                  *exec.Wait
	since                 time.Time // of the wait
}

// begin returns a call, and starts its span if it has none.
func (t *Tracer) begin(ctx context.Context, id callID, name, modelID string, at time.Time) *call {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c := t.calls[id]; c != nil {
		return c
	}
	if t.begun++; t.begun%sweepEvery == 0 {
		maps.DeleteFunc(t.calls, func(_ callID, c *call) bool {
			return !c.ended.IsZero() && !c.ended.After(t.swept) || time.Since(c.begun) > maxAge
		})
		t.swept = time.Now()
	}
	attributes := []attribute.KeyValue{
		attribute.String("gen_ai.operation.name", "execute_tool"),
		attribute.String("gen_ai.tool.name", clean(name)),
		attribute.String("gen_ai.tool.type", "function"),
	}
	if modelID != "" {
		attributes = append(attributes, attribute.String("gen_ai.tool.call.id", clean(modelID)))
	}
	_, span := t.tracer.Start(ctx, "execute_tool "+clean(name),
		trace.WithSpanKind(trace.SpanKindInternal), trace.WithTimestamp(at), trace.WithAttributes(attributes...))
	t.calls[id] = &call{id: id, span: span, begun: at}
	return t.calls[id]
}

// clean bounds a text of the model. OTLP cannot encode invalid UTF-8.
func clean(s string) string { return strings.ToValidUTF8(fmt.Sprintf("%.512s", s), "?") }

func (t *Tracer) wait(c *call, w exec.Wait, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endWait(c, at)
	c.wait, c.since = &w, at
	if !c.started.IsZero() { // a lane can report a wait after the body has started
		c.since = c.started
		t.endWait(c, c.started)
	}
}

func (t *Tracer) start(c *call, class plan.Call, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endWait(c, at)
	c.class, c.started = class, at
}

// pause ends the span of a call that will go on later, in a new span.
func (t *Tracer) pause(c *call, at time.Time) {
	c.span.SetAttributes(attribute.Bool("keywave.paused", true))
	t.end(c, "", at)
}

func (t *Tracer) end(c *call, failure tool.Code, at time.Time) {
	defer c.span.End(trace.WithTimestamp(at)) // without the lock, because it may export
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endWait(c, at)
	c.ended = at
	c.span.SetAttributes(waitDuration.Float64(cmp.Or(c.started, at).Sub(c.begun).Seconds()))
	if failure != "" {
		c.span.SetAttributes(attribute.String("error.type", string(failure)))
		c.span.SetStatus(codes.Error, "")
	}
}

// endWait records a wait. At its beginning, the other call may have had no span yet.
func (t *Tracer) endWait(c *call, at time.Time) {
	w := c.wait
	if w == nil {
		return
	}
	attributes := []attribute.KeyValue{waitFor.String(waitKinds[w.For]), waitDuration.Float64(at.Sub(c.since).Seconds())}
	if key := clean(cmp.Or(w.Call.Mine.Key, w.Block.Mine.Key)); key != "" {
		attributes = append(attributes, waitKey.String(key))
		c.span.SetAttributes(waitKey.String(key))
	}
	c.span.AddEvent("keywave.wait", trace.WithTimestamp(c.since), trace.WithAttributes(attributes...))
	if by := t.blocker(c); by != nil {
		c.span.AddLink(trace.Link{SpanContext: by.span.SpanContext(), Attributes: attributes})
	}
	c.wait = nil
}

// blocker returns the call that c has waited for, or nil.
func (t *Tracer) blocker(c *call) (last *call) {
	if c.wait.For == exec.WaitCall {
		return t.calls[callID{c.id.order, c.id.message, c.wait.Call.Call}]
	}
	b := c.wait.Block
	if c.wait.For != exec.WaitDomain || b.Problem != "" {
		return nil
	}
	if by := t.calls[callID{order: b.By.Lane, index: b.By.Call}]; by != nil {
		return by
	}
	// The lanes of pipelines have no unique names. Take the last call with that number and claim
	// that has run meanwhile.
	for id, by := range t.calls {
		fits := id.order == "" && id.message != c.id.message && id.index == b.By.Call &&
			(b.Other == plan.Claim{} || slices.Contains(by.class.Claims, b.Other))
		ran := !by.started.IsZero() && (by.ended.IsZero() || !by.ended.Before(c.begun))
		if fits && ran && (last == nil || by.started.After(last.started)) {
			last = by
		}
	}
	return last
}
