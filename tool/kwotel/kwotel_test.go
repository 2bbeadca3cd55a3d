package kwotel

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

const arguments = `{"text":"secret"}`

// A host returns a function that runs a message: an edit of one key for each id.
type host func(*testing.T, *Tracer) func(ctx context.Context, ids ...string)

func edit(ctx context.Context, id string) error {
	trace.SpanFromContext(ctx).SetAttributes(attribute.Bool("from.tool", true))
	if time.Sleep(2 * time.Second); id == "fails" {
		return errors.New("secret")
	}
	return nil
}

func pipelineHost(t *testing.T, tracer *Tracer) func(context.Context, ...string) {
	e, err := tool.New(tool.Spec[map[string]string, string]{
		Name:        "edit",
		Description: "Edits the notes.",
		Classify:    func(map[string]string) (plan.Call, error) { return plan.Writes("notes"), nil },
		Run: func(ctx context.Context, _ map[string]string) (string, error) {
			return "secret", edit(ctx, tool.InvocationOf(ctx).Call.ID)
		},
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(e)
	require.NoError(t, err)
	p, domain := new(tool.Pipeline), exec.NewDomain()
	tracer.Install(p)
	return func(ctx context.Context, ids ...string) {
		var calls []tool.Call
		for _, id := range ids {
			calls = append(calls, tool.Call{ID: id, Name: "edit", Arguments: arguments})
		}
		_, _ = p.Run(ctx, tools, calls, exec.In(domain))
	}
}

func adapterHost(t *testing.T, tracer *Tracer) func(context.Context, ...string) {
	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"edit": rules.WritesKey("notes", "")}, Observer: tracer.Observe})
	require.NoError(t, err)
	return func(ctx context.Context, ids ...string) {
		var wg sync.WaitGroup
		order := guard.NewOrder()
		for _, id := range ids {
			c := adapter.Call{ID: id, Name: "edit", Arguments: arguments}
			order.Expect(c)
			wg.Go(func() { _ = order.Run(ctx, c, func(ctx context.Context) error { return edit(ctx, id) }) })
		}
		wg.Wait()
	}
}

func values(attributes []attribute.KeyValue) map[string]string {
	m := map[string]string{}
	for _, a := range attributes {
		m[string(a.Key)] = fmt.Sprint(a.Value.AsInterface())
	}
	return m
}

func TestSpans(t *testing.T) {
	for name, h := range map[string]host{"pipeline": pipelineHost, "adapter": adapterHost} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, h.test) })
	}
}

func (h host) test(t *testing.T) {
	exporter := tracetest.NewInMemoryExporter()
	provider := sdk.NewTracerProvider(sdk.WithSyncer(exporter))
	run := h(t, New(provider))
	ctx, turn := provider.Tracer("host").Start(t.Context(), "turn")
	go run(ctx, "first", "fails")
	time.Sleep(2500 * time.Millisecond)
	short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	run(short, "given up")
	run(ctx, "other message")

	spans := map[string]tracetest.SpanStub{}
	require.Len(t, exporter.GetSpans(), 4)
	for _, s := range exporter.GetSpans() {
		spans[values(s.Attributes)["gen_ai.tool.call.id"]] = s
		assert.Equal(t, "execute_tool edit", s.Name)
		assert.Equal(t, trace.SpanKindInternal, s.SpanKind)
		assert.Equal(t, turn.SpanContext(), s.Parent)
		assert.NotContains(t, fmt.Sprint(s), "secret")
	}
	attributes := values(spans["fails"].Attributes)
	delete(attributes, "gen_ai.tool.description") // only a pipeline knows it
	assert.Equal(t, map[string]string{
		"gen_ai.tool.type":      "function",
		"gen_ai.operation.name": "execute_tool", "gen_ai.tool.name": "edit", "gen_ai.tool.call.id": "fails",
		"error.type": "tool_error", "keywave.wait.duration": "2", "keywave.wait.key": "notes", "from.tool": "true",
	}, attributes)
	assert.Equal(t, codes.Error, spans["fails"].Status.Code)
	assert.Equal(t, 4*time.Second, spans["fails"].EndTime.Sub(spans["fails"].StartTime))
	assert.Equal(t, "NOT_RUN", values(spans["given up"].Attributes)["error.type"])
	assert.Equal(t, codes.Unset, spans["first"].Status.Code)
	assert.Empty(t, spans["first"].Links)
	for _, w := range []struct{ call, by, kind, seconds string }{
		{"fails", "first", "call", "2"}, {"given up", "fails", "domain", "0.5"}, {"other message", "fails", "domain", "1"},
	} {
		s := spans[w.call]
		require.Len(t, s.Links, 1, w.call)
		assert.Equal(t, spans[w.by].SpanContext, s.Links[0].SpanContext, w.call)
		assert.Equal(t, map[string]string{"keywave.wait.for": w.kind, "keywave.wait.duration": w.seconds, "keywave.wait.key": "notes"},
			values(s.Events[0].Attributes), w.call)
	}
}

func TestPipelineRecordsTheDescription(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		exporter := tracetest.NewInMemoryExporter()
		pipelineHost(t, New(sdk.NewTracerProvider(sdk.WithSyncer(exporter))))(t.Context(), "first")
		assert.Equal(t, "Edits the notes.", values(exporter.GetSpans()[0].Attributes)["gen_ai.tool.description"])
	})
}

func TestPostponedCallIsNoFailure(t *testing.T) {
	run := func(context.Context, struct{}) (string, error) { return "", nil }
	refund, err := tool.New(tool.Spec[struct{}, string]{Name: "refund", Run: run})
	require.NoError(t, err)
	tools, err := tool.NewSet(refund)
	require.NoError(t, err)
	p := &tool.Pipeline{
		Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Ask}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending },
	}
	exporter := tracetest.NewInMemoryExporter()
	New(sdk.NewTracerProvider(sdk.WithSyncer(exporter))).Install(p)
	_, err = p.Run(t.Context(), tools, []tool.Call{{ID: "1", Name: "refund"}})
	require.ErrorIs(t, err, tool.ErrPending)
	span := exporter.GetSpans()[0]
	assert.Equal(t, codes.Unset, span.Status.Code)
	assert.Equal(t, "true", values(span.Attributes)["keywave.paused"])
}

func TestEndedCallsAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracer := New(sdk.NewTracerProvider())
		run := adapterHost(t, tracer)
		for range 4 * sweepEvery {
			run(t.Context(), "")
		}
		assert.LessOrEqual(t, len(tracer.calls), 2*sweepEvery)
	})
}
