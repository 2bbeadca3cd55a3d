// Package kwotel records tool calls as OpenTelemetry spans, with what they waited for.
//
//	tracer := kwotel.New(otel.GetTracerProvider())
//	tracer.Install(pipeline)         // for a tool.Pipeline
//	config.Observer = tracer.Observe // for an adapter.Config
//
// Each call has a span "execute_tool NAME", by the semantic conventions for generative AI. It
// includes the waits, and is the parent of the spans that the tool makes. Its attributes are:
//
//	gen_ai.operation.name    execute_tool
//	gen_ai.tool.name
//	gen_ai.tool.type         function
//	gen_ai.tool.description  its first 512 characters, in a pipeline; a guard does not know it
//	gen_ai.tool.call.id      if the call has one
//	error.type               if the call failed: a [tool.Code], or tool_error
//	keywave.wait.duration    seconds until the tool started, or the call was given up
//	keywave.wait.key         the last resource key that the call waited for
//	keywave.paused           true if the call was interrupted or postponed, which is no failure
//
// Each wait is an event "keywave.wait" with its own duration and key, and with keywave.wait.for:
// call, domain (a call of another message), permit or approval. The span links to the calls that it
// waited for, if the same Tracer has recorded them.
//
// Links are exact within a message, and between the calls of adapters. A link to another message of
// a pipeline is inferred: it leads to the latest call that ran meanwhile with the position and
// claim of the holder. If several messages have such a call, it can lead to the wrong one.
//
// Arguments, results and the texts of errors are not recorded. Keys are, and can contain a path or
// an id. To record more, use [trace.SpanFromContext] in a tool or in middleware.
package kwotel

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
)

const toolError tool.Code = "tool_error"

// A Tracer makes the spans. Use one for a process. It is safe for concurrent use.
type Tracer struct {
	tracer trace.Tracer

	mu    sync.Mutex
	calls map[callID]*call // those that have not ended, and recent ones for links
	begun int
	swept time.Time
}

// New returns a Tracer that records with the provider.
func New(provider trace.TracerProvider) *Tracer {
	return &Tracer{tracer: provider.Tracer("github.com/keywave-go/keywave/tool/kwotel"), calls: map[callID]*call{}}
}

// Observe is an [adapter.Observer].
func (t *Tracer) Observe(ctx context.Context, of adapter.Call, at exec.Caller) (context.Context, func(adapter.Event)) {
	c := t.begin(ctx, callID{order: at.Lane, index: at.Call}, of.Name, of.ID, time.Now())
	failure := tool.NotRun
	return trace.ContextWithSpan(ctx, c.span), func(e adapter.Event) {
		switch now := time.Now(); {
		case e.Step == exec.Waiting:
			t.wait(c, e.Wait, now)
		case e.Step == exec.Started:
			failure = toolError
			t.start(c, plan.Call{}, now)
		case errors.Is(e.Err, exec.ErrPaused):
			t.pause(c, now)
		case e.Err != nil:
			t.end(c, failure, now)
		default:
			t.end(c, "", now)
		}
	}
}

// Install adds spans to a pipeline. Call it once, after setting Observe and Middleware, and before
// the first call.
func (t *Tracer) Install(p *tool.Pipeline) {
	var starting sync.Map // from a *tool.Invocation to its span, between Observe and Middleware
	observe := p.Observe
	p.Observe = func(ctx context.Context, e tool.Event) error {
		c := t.record(ctx, e)
		if observe != nil {
			if err := observe(ctx, e); err != nil {
				return err
			}
		}
		if e.Stage == tool.Started {
			starting.Store(e.Call, c.span)
		}
		return nil
	}
	withSpan := func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			if span, ok := starting.LoadAndDelete(c); ok {
				ctx = trace.ContextWithSpan(ctx, span.(trace.Span))
			}
			return next(ctx, c)
		}
	}
	p.Middleware = append([]tool.Middleware{withSpan}, p.Middleware...)
}

// record returns the call of an event, or nil if the event is not one for a span.
func (t *Tracer) record(ctx context.Context, e tool.Event) *call {
	if e.Stage != tool.Waiting && e.Stage != tool.Started && e.Stage != tool.Settled {
		return nil
	}
	c := t.begin(ctx, callID{message: e.Message, index: e.Call.Index}, e.Call.Call.Name, e.Call.Call.ID, e.Submitted)
	if called := e.Call.Tool; e.Stage == tool.Settled && called != nil && called.Description != "" {
		c.span.SetAttributes(attribute.String("gen_ai.tool.description", clean(called.Description)))
	}
	switch {
	case e.Stage == tool.Waiting:
		t.wait(c, e.Wait, e.Time)
	case e.Stage == tool.Started:
		t.start(c, e.Call.Class, e.Time)
	case e.Result.Code == tool.Pending:
		t.pause(c, e.Time)
	case e.Result.IsError:
		t.end(c, cmp.Or(e.Result.Code, toolError), e.Time)
	default:
		t.end(c, e.Result.Code, e.Time)
	}
	return c
}
