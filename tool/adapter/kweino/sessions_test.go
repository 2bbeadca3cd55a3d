package kweino_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/components/tool/utils"
	"github.com/cloudwego/eino/compose"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kweino"
)

func session(ctx context.Context, t testing.TB, guard *adapter.Guard, body scenario.Body, calls []adapter.Call) string {
	conf := &compose.ToolsNodeConfig{
		UnknownToolsHandler: func(_ context.Context, name, _ string) (string, error) { return "no tool " + name, nil },
	}
	for _, name := range scenario.ServiceTools {
		run := func(ctx context.Context, in scenario.Args) (string, error) { return body(ctx, name, in) }
		conf.Tools = append(conf.Tools, must(utils.InferTool(name, name, run)))
	}
	handler, model := kweino.Install(guard, conf), &script{calls: calls}
	runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: newAgent(t, "agent", model, conf)})
	events := runner.Query(ctx, "go", adk.WithCallbacks(handler))
	var err error
	for e, ok := events.Next(); ok; e, ok = events.Next() {
		err = errors.Join(err, e.Err)
	}
	return fmt.Sprint(model.results, err)
}

func TestSessions(t *testing.T) { scenario.TestSessions(t, session) }

func TestSubAgents(t *testing.T) { scenario.TestSubAgents(t, session) }

func TestFailedLookUpIsAResultForEachKindOfTool(t *testing.T) {
	fail := func(context.Context, json.RawMessage) (plan.Call, error) {
		return plan.Call{}, errors.New("no such order")
	}
	guard := must(adapter.New(adapter.Config{ContextFuncs: map[string]adapter.ContextFunc{"read": fail, "edit": fail}}))
	for _, kind := range []scenario.Hazard{scenario.Plain, streamed, enhanced} {
		got := host(t, nil, guard, kind)([]adapter.Call{{ID: "1", Name: "read", Arguments: "{}"}, {ID: "2", Name: "edit", Arguments: "{}"}})
		require.Equal(t, []string{`"read" was not run: no such order`, `"edit" was not run: no such order`}, got, kind)
	}
}

func TestUnknownToolInASerialOrInterruptedMessage(t *testing.T) {
	withUnknown := func(t testing.TB, w *scenario.World, guard *adapter.Guard, h scenario.Hazard) scenario.Send {
		send := host(t, w, guard, h)
		unknown := adapter.Call{ID: "bad", Name: "missing", Arguments: "{}"}
		return func(calls []adapter.Call) []string { return send(append([]adapter.Call{unknown}, calls...))[1:] }
	}
	scenario.Repeat(t, withUnknown, scenario.Serial)
	scenario.Repeat(t, withUnknown, scenario.Interrupt)
}
