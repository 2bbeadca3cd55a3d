package kwgenkit_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firebase/genkit/go/ai"
	"github.com/firebase/genkit/go/core/api"
	"github.com/firebase/genkit/go/genkit"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kwgenkit"
)

// An addition appends a text to some files, each of which is named by a letter. Its fields
// are not in alphabetical order, so its JSON differs from that of a map.
type addition struct {
	Text, Files string
	Style       map[string]any `json:",omitempty"`
}

// An editor is a host with the tool "add", whose model repeats each call until it has run.
type editor struct {
	t      *testing.T
	g      *genkit.Genkit
	guard  *adapter.Guard
	add    ai.Tool
	script *script
	model  ai.GenerateOption
	fails  error // is returned by the tool
	asks   bool  // the tool interrupts, unless it is restarted

	mu    sync.Mutex
	files map[string]string
}

// inEditor runs a test for calls such as "a:1 ab:2". It does so several times, because Genkit
// starts calls in any order.
func inEditor(t *testing.T, calls string, test func(*testing.T, *editor)) {
	for range 10 {
		e := &editor{g: genkit.Init(t.Context()), files: map[string]string{}, script: &script{byRef: true}}
		for i, c := range strings.Fields(calls) {
			files, text, _ := strings.Cut(c, ":")
			arguments := fmt.Sprintf(`{"Files":%q,"Text":%q}`, files, text)
			e.script.calls = append(e.script.calls, adapter.Call{ID: fmt.Sprint(i), Name: "add", Arguments: arguments})
		}
		e.script.results = make([]string, len(e.script.calls))
		e.model, e.add = e.script.define(e.g), ai.NewTool("add", "", e.run)
		synctest.Test(t, func(t *testing.T) {
			var err error
			e.guard, err = adapter.New(e.config())
			require.NoError(t, err)
			e.t = t
			test(t, e)
			time.Sleep(time.Minute) // for the calls that Genkit has left behind
		})
	}
}

func (e *editor) config() adapter.Config {
	claims := func(in addition) (plan.Call, error) { return plan.Writes(strings.Split(in.Files, "")...), nil }
	return adapter.Config{Funcs: map[string]adapter.Func{"add": adapter.Typed(claims)}}
}

func (e *editor) run(ctx *ai.ToolContext, in addition) (string, error) {
	if e.asks && ctx.Resumed == nil {
		return "", ctx.Interrupt(nil)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, file := range in.Files {
		e.files[string(file)] += in.Text
	}
	return "added " + in.Text, e.fails
}

// A hook runs where WrapTool does, which Genkit 1.4 lacks. With an answer or an error it skips the tool.
type hook func(*addition) (answer string, err error)

type wrappingRegistry struct {
	api.Registry
	hook hook
}

func (r wrappingRegistry) ResolveAction(key string) api.Action {
	action := r.Registry.ResolveAction(key)
	if action == nil || action.Name() != "add" {
		return action
	}
	return wrappedAction{action, r.hook}
}

type wrappedAction struct {
	api.Action
	hook hook
}

func (a wrappedAction) RunJSON(ctx context.Context, input json.RawMessage, cb func(context.Context, json.RawMessage) error) (json.RawMessage, error) {
	var in addition
	_ = json.Unmarshal(input, &in)
	answer, err := a.hook(&in)
	if answer != "" || err != nil {
		output, _ := json.Marshal(ai.MultipartToolResponse{Output: answer})
		return output, err
	}
	input, _ = json.Marshal(in)
	return a.Action.RunJSON(ctx, input, cb)
}

func (e *editor) begin(hook hook) *ai.ModelResponse {
	genkit.RegisterAction(e.g, e.add)
	registry, option := kwgenkit.Prepare(e.guard, e.g)
	response, err := ai.Generate(e.t.Context(), wrappingRegistry{registry, hook}, option, e.model, ai.WithTools(e.add), ai.WithPrompt("go"))
	require.NoError(e.t, err)
	return response
}

// holding returns a hook that interrupts the calls with one of these texts.
func holding(texts string) hook {
	return func(in *addition) (string, error) {
		if strings.Contains(texts, in.Text) {
			return "", new(ai.ToolContext).Interrupt(nil)
		}
		return "", nil
	}
}

func (e *editor) restarts(calls []*ai.Part) (restarts []*ai.Part) {
	for _, p := range calls {
		if p.IsToolRequest() {
			restarts = append(restarts, e.add.Restart(p, nil))
		}
	}
	return restarts
}

func (e *editor) resume(paused *ai.ModelResponse, restarts []*ai.Part, opts ...ai.GenerateOption) *ai.ModelResponse {
	opts = append(opts, e.model, ai.WithTools(e.add), ai.WithMessages(paused.History()...), ai.WithToolRestarts(restarts...))
	response, err := kwgenkit.Generate(e.t.Context(), e.guard, e.g, opts...)
	require.NoError(e.t, err)
	return response
}

func TestApprovedCallsKeepTheirOrderWhileTheResumeStreams(t *testing.T) {
	inEditor(t, "a:1 a:2 ab:3 b:4 a:5 a:2", func(t *testing.T, e *editor) {
		paused, chunks := e.begin(holding("12345")), 0
		e.script.streams = true
		e.resume(paused, e.restarts(paused.Interrupts()), ai.WithStreaming(func(_ context.Context, chunk *ai.ModelResponseChunk) error {
			chunks += len(chunk.Text())
			return nil
		}))
		assert.Equal(t, map[string]string{"a": "12352", "b": "34"}, e.files)
		assert.Positive(t, chunks)
	})
}

func TestRestartsRunAsPassedButTheirResultsKeepTheModelsOrder(t *testing.T) {
	inEditor(t, "a:1 a:2", func(t *testing.T, e *editor) {
		paused := e.begin(holding("12"))
		restarts := e.restarts(paused.Interrupts())
		slices.Reverse(restarts)
		e.script.byRef = false
		e.resume(paused, restarts)
		assert.Equal(t, "21", e.files["a"])
		assert.Equal(t, []string{"added 1", "added 2"}, e.script.results)
	})
}

func TestARestartThatGenkitIgnoresDelaysNoOther(t *testing.T) {
	inEditor(t, "a:1 a:2 a:3", func(t *testing.T, e *editor) {
		paused, start := e.begin(holding("23")), time.Now()
		restarts := e.restarts(paused.Message.Content) // the first call has its result
		e.resume(paused, slices.Insert(restarts, 2, restarts[1]))
		assert.Equal(t, "123", e.files["a"])
		assert.Zero(t, time.Since(start))
	})
}

func TestAResponseWinsOverARestart(t *testing.T) {
	inEditor(t, "a:1 a:2 a:1", func(t *testing.T, e *editor) {
		paused, start := e.begin(holding("12")), time.Now()
		declined := ai.WithToolResponses(e.add.Respond(paused.Interrupts()[0], "declined", nil))
		e.resume(paused, e.restarts(paused.Interrupts()), declined)
		assert.Equal(t, "21", e.files["a"])
		assert.Zero(t, time.Since(start))
	})
}

func TestAReplacedInputKeepsItsPlace(t *testing.T) {
	for _, input := range []any{
		addition{Files: "a", Text: "0"},
		map[string]any{"Files": "a", "Text": "0", "Style": map[string]any{"id": int64(1<<60 + 1)}},
		json.RawMessage(`{ "Files": "\u0061", "Style": {"z": [{"b": 1.0, "a": "<"}], "y": 2}, "Text": "0" }`),
	} {
		inEditor(t, "a:1 b:2 a:3", func(t *testing.T, e *editor) {
			paused, start := e.begin(holding("123")), time.Now()
			restarts := e.restarts(paused.Interrupts())
			restarts[1] = e.add.Restart(paused.Interrupts()[1], &ai.RestartOptions{ReplaceInput: input})
			e.resume(paused, restarts)
			assert.Equal(t, map[string]string{"a": "103"}, e.files)
			assert.Zero(t, time.Since(start))
		})
	}
}

func TestACallThatAHookHasChangedRunsBeforeThoseThatWaitForIt(t *testing.T) {
	inEditor(t, "a:1 a:2", func(t *testing.T, e *editor) {
		e.begin(func(in *addition) (string, error) {
			if in.Text == "1" {
				time.Sleep(time.Second) // until the second call waits
				in.Text = "X"
			}
			return "", nil
		})
		assert.Equal(t, "X2", e.files["a"])
	})
}

func TestResumingInALoopRunsEveryCall(t *testing.T) {
	inEditor(t, "a:1 a:2 a:3", func(t *testing.T, e *editor) {
		e.asks = true
		var rounds []string
		for response := e.begin(holding("")); len(response.Interrupts()) > 0; {
			response = e.resume(response, e.restarts(response.Interrupts()))
			rounds = append(rounds, e.files["a"])
		}
		assert.Equal(t, []string{"1", "12", "123"}, rounds)
	})
}

func TestARestartFromAnEarlierRoundKeepsConflictingOnesFromRunning(t *testing.T) {
	inEditor(t, "a:1 a:2", func(t *testing.T, e *editor) {
		e.asks = true
		first := e.begin(holding(""))
		old := e.restarts(first.Interrupts())
		second, start := e.resume(first, old), time.Now()
		e.resume(second, append(old, e.restarts(second.Interrupts())...))
		assert.Equal(t, "1", e.files["a"])
		assert.Equal(t, 10*time.Second, time.Since(start))
	})
}

func TestAHeldCallDoesNotFailTheRun(t *testing.T) {
	inEditor(t, "a:1 a:2 b:3", func(t *testing.T, e *editor) {
		paused := e.begin(holding("1"))
		assert.Equal(t, map[string]string{"b": "3"}, e.files)
		e.resume(paused, e.restarts(paused.Interrupts()))
		assert.Equal(t, map[string]string{"a": "12", "b": "3"}, e.files)
	})
}

func TestADeniedCallDoesNotFailTheRun(t *testing.T) {
	inEditor(t, "a:1 a:2", func(t *testing.T, e *editor) {
		e.begin(func(in *addition) (string, error) { return map[string]string{"1": "denied"}[in.Text], nil })
		assert.Equal(t, []string{"denied", "added 2"}, e.script.results)
	})
}

func TestASlowHookChangesNoOrder(t *testing.T) {
	inEditor(t, "a:1 ab:2 b:3", func(t *testing.T, e *editor) {
		// The second call gives up before the others come.
		delays := map[string]time.Duration{"1": 15 * time.Second, "3": 20 * time.Second}
		e.begin(func(in *addition) (string, error) {
			if e.script.results[0] == "" {
				time.Sleep(delays[in.Text])
			}
			return "", nil
		})
		assert.Equal(t, map[string]string{"a": "12", "b": "23"}, e.files)
	})
}

func TestNoCallPassesOneThatIsJustBeingTurnedAway(t *testing.T) {
	inEditor(t, "a:1 ab:2 b:3", func(t *testing.T, e *editor) {
		config := e.config()
		config.Observer = func(ctx context.Context, _ adapter.Call, _ exec.Caller) (context.Context, func(adapter.Event)) {
			return ctx, func(event adapter.Event) {
				if event.Err != nil { // the call has lost its place, and the adapter does not know that yet
					time.Sleep(time.Second)
				}
			}
		}
		e.guard, _ = adapter.New(config)
		paused := e.begin(holding("1"))
		e.resume(paused, e.restarts(paused.Interrupts()))
		assert.Equal(t, map[string]string{"a": "12", "b": "23"}, e.files)
	})
}

func TestUnrelatedCallsPassOneThatWaitsForAHeldCall(t *testing.T) {
	inEditor(t, "a:1 a:2 b:3 b:4", func(t *testing.T, e *editor) {
		e.begin(func(in *addition) (string, error) {
			if in.Files == "b" {
				time.Sleep(time.Second)
			}
			return holding("1")(in)
		})
		assert.Equal(t, map[string]string{"b": "34"}, e.files)
	})
}

func TestAnAbsenceWithinAToolIsItsError(t *testing.T) {
	inEditor(t, "a:1", func(t *testing.T, e *editor) {
		e.fails = exec.ErrAbsent
		_, err := kwgenkit.Generate(t.Context(), e.guard, e.g, e.model, ai.WithTools(e.add), ai.WithPrompt("go"))
		assert.ErrorContains(t, err, exec.ErrAbsent.Error())
	})
}

func TestAToolThatIsNotOfferedKeepsItsOrder(t *testing.T) {
	inEditor(t, "a:1 a:2 a:3 a:4", func(t *testing.T, e *editor) {
		genkit.RegisterAction(e.g, e.add)
		_, err := kwgenkit.Generate(t.Context(), e.guard, e.g, e.model, ai.WithPrompt("go"))
		require.NoError(t, err)
		assert.Equal(t, "1234", e.files["a"])
	})
	hide := func(next ai.ModelFunc) ai.ModelFunc {
		return func(ctx context.Context, req *ai.ModelRequest, cb ai.ModelStreamCallback) (*ai.ModelResponse, error) {
			req.Tools = nil
			return next(ctx, req, cb)
		}
	}
	inEditor(t, "a:1 a:2 a:3 a:4", func(t *testing.T, e *editor) { // an unregistered one
		registry, option := kwgenkit.Prepare(e.guard, e.g, hide)
		_, err := ai.Generate(t.Context(), registry, option, e.model, ai.WithTools(e.add), ai.WithPrompt("go"))
		require.NoError(t, err)
		assert.Equal(t, "1234", e.files["a"])
	})
}
