package sdks

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// stoppable has three tools that share a key, take five minutes, and stop at a cancel. Its test
// fails. Its user objects after 22 seconds.
func stoppable(t *testing.T, started *[]string) asyncChat {
	tools, slow := new(tool.Set), []string{"build", "test", "deploy"}
	for _, name := range slow {
		made, err := tool.New(tool.Spec[struct{}, string]{
			Name:     name,
			Classify: func(struct{}) (plan.Call, error) { return plan.Writes("app"), nil },
			Run: func(ctx context.Context, _ struct{}) (string, error) {
				*started = append(*started, name)
				select {
				case <-ctx.Done():
					return "", ctx.Err()
				case <-time.After(5 * time.Minute):
				}
				if name == "test" {
					return "", errors.New("a test has failed")
				}
				return name + " done", nil
			},
		})
		require.NoError(t, err)
		require.NoError(t, tools.Swap(nil, made))
	}
	said := make(chan string, 1)
	time.AfterFunc(22*time.Second, func() { said <- "Do not deploy." })
	return asyncChat{tools: tools, slow: slow, said: said, show: ignore}
}

func TestTheModelCancelsWhatTheUserDoesNotWant(t *testing.T) {
	const both = `22s .*you have cancelled(?s:.*)22s .*you have cancelled`
	for _, tt := range []struct{ cancels, results, started string }{
		{`2:cancel_calls:{"ids":["d"]}`, `22s .*not run.*you have cancelled.*\n5m0s build done`, "build"},
		{`2:cancel_calls:{"ids":["b","d"]}`, both, "build"},
		{`2:cancel_calls:{"ids":["b"]} 3:cancel_calls:{"ids":["d"]}`, both, "build"},
		{`2:cancel_calls:{"ids":["d"]} 3:cancel_calls:{"ids":["b"]} 4:wait`, both, "build"},
		{`2:cancel_calls:{"ids":["x","d"]}`, `22s Only the calls in \["d"\].*the ID "x".*\nID b.*\n22s`, "build"},
		{`2:cancel_calls:{"ids":["b","D"]}`, `(?s)22s Only the calls in \[\].*5m0s build done`, "build deploy"},
		{`2:cancel_calls:{"ids":["d",7]}`, `22s Only the calls in \[\].*\nID b.*\nID d`, "build deploy"},
		{`2:cancel_calls`, `22s Only the calls in \[\]`, "build deploy"},
	} {
		forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
			var started, requests []string
			model := provider.Script(t, "b:build d:deploy 1:wait", tt.cancels)
			recorded := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				requests = append(requests, string(body))
				r.Body = io.NopCloser(bytes.NewReader(body))
				model.ServeHTTP(w, r)
			})
			say := host(t, oddtools.Client(recorded), stoppable(t, &started))
			require.NoError(t, say(t.Context(), "Release."))
			require.NoError(t, say(t.Context(), "Thanks."))
			for _, told := range []string{"Do not deploy.", "ID b", "ID d", cancelDescription} {
				assert.Contains(t, requests[1], told)
			}
			if tt.started == "build" {
				assert.Contains(t, requests[2], "you have cancelled", "the outcome comes with the next request")
			}
			assert.Regexp(t, tt.results, strings.Join(model.FinalResults, "\n"))
			assert.Equal(t, strings.Fields(tt.started), started, tt.cancels)
		})
	}
}

// In the wrong order, the deploy would start only in a rare race, which the test above cannot force.
func TestTheLatestCallIsCancelledFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		chat := stoppable(t, new([]string))
		running, err := chat.open(t.Context())
		require.NoError(t, err)
		build, deploy := tool.Call{ID: "b", Name: "build"}, tool.Call{ID: "d", Name: "deploy"}
		require.NoError(t, running.start([]tool.Call{{ID: "t", Name: "test"}, build, deploy}))
		unsent, err := chat.start(t.Context(), running, []tool.Call{
			{Name: cancelName, Arguments: `{"ids":["b"]}`},
			{Name: cancelName, Arguments: `{"ids":["d"]}`},
			{Name: cancelName, Arguments: `{"ids":["t"]}`, CutOff: true},
		})
		require.NoError(t, err)
		assert.Equal(t, []tool.Call{deploy, build}, unsent.cancelled)
		assert.NoError(t, chat.close(t.Context(), running, &unsent))
	})
}

func TestTheHostsPipelineSkipsADeployAfterAFailedTest(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		var started []string
		model, chat := provider.Script(t, "t:test", "d:deploy"), stoppable(t, &started)
		chat.pipeline = &tool.Pipeline{SkipDependents: true}
		require.NoError(t, host(t, oddtools.Client(model), chat)(t.Context(), "Release."))
		assert.Equal(t, []string{"test"}, started)
		assert.Contains(t, model.FinalResults[1], "may depend on call t")
	})
}

func TestAStoppedTurnDoesNotCallItsCallsOpen(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model := provider.Script(t, "c:crawl 1:wait")
		say := host(t, oddtools.Client(model), release(t))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, say(ctx, "Go."), context.DeadlineExceeded)
		require.NoError(t, say(t.Context(), "Well?"))
		assert.Equal(t, "6s The wait has ended.", model.FinalResults[1])
		time.Sleep(time.Hour)
	})
}

func TestTheIDOfAFinishedCallDoesNotVoidACancel(t *testing.T) {
	forBothLoops(t, func(t *testing.T, provider oddtools.Provider, host asyncHost) {
		model := provider.Script(t, "w:weather b:build d:deploy c:crawl", `1:cancel_calls:{"ids":["w","d"]}`)
		require.NoError(t, host(t, oddtools.Client(model), release(t))(t.Context(), "Go."))
		assert.Contains(t, strings.Join(model.FinalResults, "\n"), "deploy was not run")
	})
}

func TestOpenAIHearsTheUserOnlyIfAConflictingToolIsListedAsSlow(t *testing.T) {
	for listed, want := range map[bool]string{true: "build", false: "build deploy test"} {
		synctest.Test(t, func(t *testing.T) {
			var started []string
			chat := stoppable(t, &started)
			if !listed {
				chat.slow = []string{"build", "deploy"}
			}
			model := oddtools.Responses.Script(t, "b:build d:deploy t:test 1:wait", `2:cancel_calls:{"ids":["d","t"]}`)
			require.NoError(t, openAIAsyncHost(t, oddtools.Client(model), chat)(t.Context(), "Release."))
			assert.Equal(t, strings.Fields(want), started)
		})
	}
}
