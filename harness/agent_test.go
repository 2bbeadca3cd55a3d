package harness_test

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestH3ACancelComesBeforeTheResultsThatItChanges(t *testing.T) {
	for name, byContext := range map[string]bool{"Cancel": false, "context": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tools := newSet(t, free(t, "quick", takes(time.Second)), free(t, "slow", takes(time.Hour)),
					newTool(t, tool.Spec[none, string]{Name: "alone", Run: func(context.Context, none) (string, error) { panic("it must not run") }}))
				a, log, s := newAgent(t, harness.Config{Tools: tools}, calls("quick", "slow", "alone"))
				ctx, cancel := context.WithCancelCause(t.Context())
				time.AfterFunc(time.Minute, func() {
					if byContext {
						cancel(errStop)
					} else {
						a.Cancel(errStop)
					}
				})
				_, err := a.Ask(ctx, "go")
				require.ErrorIs(t, err, errStop)
				lines := story(t, log, session.Settled, session.Cancelled, session.Ended)
				assert.Equal(t, []string{"settled 1.1.1", "cancelled 1"}, lines[:2])
				assert.ElementsMatch(t, []string{"settled 1.1.2 CANCELLED", "settled 1.1.3 NOT_RUN", "ended 1 cancelled"}, lines[2:])

				answer, err := a.Ask(t.Context(), "what happened?")
				require.NoError(t, err)
				assert.Equal(t, "done", answer)
				assert.Len(t, s.requests[1].Messages[2].Results, 3, "the model sees what happened")
			})
		})
	}
}

func TestH3AResumeAppliesTheCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := new(records)
		s := &script{messages: []session.Message{calls("slow")}}
		slow := free(t, "slow", func(context.Context) (string, error) { time.Sleep(time.Minute + 2*time.Second); return "done", nil })
		c := harness.Config{Model: s.model, Tools: newSet(t, slow)}
		log := openLog(t, store)
		a, err := harness.New(t.Context(), log, c)
		require.NoError(t, err)
		time.AfterFunc(time.Minute, func() { a.Cancel(errStop) })
		time.AfterFunc(time.Minute+time.Second, func() {
			log.View(func(v *session.View) {
				assert.NotZero(t, v.CurrentTurn().Cancelled, "it is shown while the body still runs")
			})
		})
		_, err = a.Ask(t.Context(), "go")
		require.ErrorIs(t, err, errStop)

		last := slices.IndexFunc(store.all, func(r []byte) bool { return strings.Contains(string(r), `"type":"cancelled"`) })
		log = openLog(t, &records{all: store.all[:last+1]})
		_, err = harness.New(t.Context(), log, c)
		require.NoError(t, err)
		assert.Equal(t, []string{"ended 1 cancelled"}, story(t, log, session.Ended))
	})
}

func TestCancelOneCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, log, _ := newAgent(t, harness.Config{Tools: newSet(t, free(t, "a", takes(time.Hour)), free(t, "b", takes(2*time.Minute)), free(t, "quick", takes(0)))}, calls("a", "b", "quick"))
		time.AfterFunc(time.Minute, func() {
			assert.ErrorIs(t, a.CancelCall("1.1.3", errStop), harness.ErrFinished)
			assert.Error(t, a.CancelCall("1.1.4", errStop))
			assert.Error(t, a.CancelCall("7.1.1", errStop))
			assert.NoError(t, a.CancelCall("1.1.1", errStop))
		})
		answer, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, "done", answer)
		assert.Equal(t, []string{"1.1.1 CANCELLED", "1.1.2", "1.1.3"}, codes(log))
		assert.ErrorIs(t, a.CancelCall("1.1.1", errStop), harness.ErrFinished)
	})
}

// A body that does not stop is abandoned, and nothing else of its message runs. The model learns about both.
func TestABodyThatDoesNotStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ran := 0
		stuck := free(t, "stuck", func(context.Context) (string, error) { ran++; time.Sleep(time.Hour); return "done", nil })
		a, log, _ := newAgent(t, harness.Config{Limit: 1, Tools: newSet(t, stuck)}, calls("stuck", "stuck"))
		time.AfterFunc(time.Minute, func() { assert.NoError(t, a.CancelCall("1.1.1", errStop)) })
		start := time.Now()
		answer, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, "done", answer)
		assert.Equal(t, time.Minute+harness.DefaultGracePeriod, time.Since(start))
		assert.Equal(t, "1.1.1 ABANDONED", codes(log)[0])
		time.Sleep(time.Hour)
		synctest.Wait()
		assert.Equal(t, 1, ran)
	})
}

// The log keeps the beginning of a long result. The body gets all of it.
func TestLongResultForABody(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	tools := newSet(t, free(t, "read", func(context.Context) (string, error) { return long, nil }))
	program := newTool(t, tool.Spec[none, int]{Name: "program", MakesCalls: true, Run: func(ctx context.Context, _ none) (int, error) {
		results, err := tool.Run(ctx, tools, calls("read").Calls)
		return len(results[0].Text()), err
	}})
	a, log, s := newAgent(t, harness.Config{Tools: newSet(t, program)}, calls("program"))
	_, err := a.Ask(t.Context(), "go")
	require.NoError(t, err)
	assert.Equal(t, "1048576", string(s.requests[1].Messages[2].Results[0].Content[0].JSON))
	log.View(func(v *session.View) {
		r := v.Call("1.1.1.1").Result
		assert.Equal(t, long[:64<<10]+"… (983040 more bytes)", r.Text())
		assert.Empty(t, r.Value)
	})
}

// The calls that a body makes are calls with a parent.
func TestCallsOfABody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		write := newTool(t, tool.Spec[none, string]{
			Name:     "write",
			Classify: func(none) (plan.Call, error) { return plan.Writes("a"), nil },
			Run:      func(ctx context.Context, _ none) (string, error) { return takes(time.Second)(ctx) },
		})
		tools := newSet(t, write)
		program := newTool(t, tool.Spec[none, string]{Name: "program", MakesCalls: true, Run: func(ctx context.Context, _ none) (string, error) {
			results, err := tool.Run(ctx, tools, calls("write", "write", "unknown").Calls)
			if err != nil {
				return "", err
			}
			return string(results[2].Code), nil
		}})
		a, log, s := newAgent(t, harness.Config{Tools: newSet(t, program)}, calls("program"))
		_, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, "UNKNOWN_TOOL", s.requests[1].Messages[2].Results[0].Content[0].Text)
		log.View(func(v *session.View) {
			second := v.Call("1.1.1").Calls[1]
			assert.Equal(t, "write", second.Name)
			assert.Equal(t, session.Wait{Text: "call 1 (write a)", Call: "1.1.1.1", Key: "a"}, second.Waits[0].Wait)
			assert.Equal(t, time.Second, second.Settled.Sub(second.Started))
			assert.Equal(t, tool.UnknownTool, v.Call("1.1.1.3").Result.Code)
		})
	})
}

func TestWaitNamesTheKeyThatBothCallsUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		newCall := func(name string, claim plan.Claim) *tool.Tool {
			return newTool(t, tool.Spec[none, string]{
				Name: name,
				Classify: func(none) (plan.Call, error) {
					return plan.Call{ConcurrencySafe: true, Claims: []plan.Claim{claim}}, nil
				},
				Run: func(ctx context.Context, _ none) (string, error) { return takes(time.Second)(ctx) },
			})
		}
		tools := newSet(t, newCall("test", plan.Claim{Key: "project", Tree: true}), newCall("edit", plan.Claim{Key: "project/a.go", Access: plan.Write}))
		a, log, _ := newAgent(t, harness.Config{Tools: tools}, calls("test", "edit", "test"))
		_, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		log.View(func(v *session.View) {
			for _, at := range []string{"1.1.2", "1.1.3"} {
				assert.Equal(t, "project/a.go", v.Call(at).Waits[0].Key)
			}
		})
	})
}

// Two agents run eight calls of a minute, which write two files.
func TestWhatAgentsCanShare(t *testing.T) {
	for name, c := range map[string]struct {
		config harness.Config
		takes  time.Duration
	}{
		"nothing":     {harness.Config{}, 2 * time.Minute},
		"a domain":    {harness.Config{Domain: exec.NewDomain()}, 4 * time.Minute},
		"one permit":  {harness.Config{Shared: semaphore.NewWeighted(1)}, 8 * time.Minute},
		"a bad habit": {harness.Config{Admission: plan.NewSerial}, 4 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				write := func(name string) *tool.Tool {
					return newTool(t, tool.Spec[none, string]{
						Name:     name,
						Classify: func(none) (plan.Call, error) { return plan.Writes(name), nil },
						Run:      func(ctx context.Context, _ none) (string, error) { return takes(time.Minute)(ctx) },
					})
				}
				c.config.Tools = newSet(t, write("a"), write("b"))
				start := time.Now()
				var turns sync.WaitGroup
				for range 2 {
					agent, _, _ := newAgent(t, c.config, calls("a", "b", "a", "b"))
					turns.Go(func() {
						_, err := agent.Ask(t.Context(), "go")
						assert.NoError(t, err)
					})
				}
				turns.Wait()
				assert.Equal(t, c.takes, time.Since(start))
			})
		})
	}
}

func TestH4NotesComeWithTheNextRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		noting := func(name string, d time.Duration) *tool.Tool {
			return newTool(t, tool.Spec[none, tool.Result]{
				Name:     name,
				Classify: func(none) (plan.Call, error) { return plan.Free(), nil },
				Run: func(ctx context.Context, _ none) (tool.Result, error) {
					r := tool.Text("done")
					r.Notes = []tool.Note{{Content: tool.Text("about " + name).Content}}
					return r, sleep(ctx, d)
				},
			})
		}
		a, _, s := newAgent(t, harness.Config{Tools: newSet(t, noting("a", time.Minute), noting("b", time.Second))}, calls("a", "b"))
		time.AfterFunc(time.Minute-1, func() { a.Cancel(errStop) }) // b is not committed yet
		_, err := a.Ask(t.Context(), "go")
		require.ErrorIs(t, err, errStop)
		s.messages = append(s.messages, calls("a", "b"))
		_, err = a.Ask(t.Context(), "again")
		require.NoError(t, err)
		assert.Equal(t, "user: Note from b: about b again", conversation(s.requests[1].Messages)[3])
		assert.Equal(t, "user: Note from a: about a Note from b: about b", conversation(s.requests[2].Messages)[6])
	})
}

func TestH5AResultEndsTheTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var works atomic.Bool
		finish := newTool(t, tool.Spec[none, string]{
			Name: "finish", EndsTurn: true,
			Classify: func(none) (plan.Call, error) { return plan.Free(), nil },
			Run: func(context.Context, none) (string, error) {
				if works.Load() {
					return "", nil
				}
				return "", errors.New("not yet")
			},
		})
		a, log, s := newAgent(t, harness.Config{Tools: newSet(t, finish, free(t, "slow", takes(time.Hour)))}, calls("finish", "slow"), calls("finish", "slow"))
		s.messages[1].Content = says("I have finished.").Content
		time.AfterFunc(time.Minute, func() { works.Store(true) })
		answer, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, "I have finished.", answer)
		assert.Equal(t, []string{"1.1.1", "1.1.2", "1.2.1", "1.2.2"}, codes(log))
	})
}

func TestH6TheLimitIsReadOnceForEachStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running, most atomic.Int64
		var raising sync.Mutex // keeps a body that saw a lower count from overwriting a higher one
		work := free(t, "work", func(ctx context.Context) (string, error) {
			raising.Lock()
			most.Store(max(most.Load(), running.Add(1)))
			raising.Unlock()
			defer running.Add(-1)
			return takes(time.Minute)(ctx)
		})
		var a *harness.Agent
		var seen []int64
		steps := 0
		model := func(context.Context, harness.Request) (session.Message, error) {
			seen = append(seen, most.Swap(0))
			if steps++; steps > 3 {
				return says("done"), nil
			}
			time.AfterFunc(time.Second, func() { a.SetLimit(steps + 1) }) // in the middle of the step
			return calls("work", "work", "work", "work", "work", "work", "work", "work", "work", "work", "work", "work"), nil
		}
		a, _, _ = newAgent(t, harness.Config{Model: model, Tools: newSet(t, work)})
		_, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, []int64{0, harness.DefaultLimit, 2, 3}, seen)
	})
}

func TestH7ApprovalsForAWholeMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		frozen := false
		write := func(name string) *tool.Tool {
			return newTool(t, tool.Spec[none, string]{
				Name:     name,
				Classify: func(none) (plan.Call, error) { return plan.Writes("a"), nil },
				Run:      func(context.Context, none) (string, error) { frozen = true; return "done", nil },
			})
		}
		p := &tool.Pipeline{
			AskWhen: tool.AskFirst,
			Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
				if frozen {
					return tool.Verdict{Reason: "the file is frozen"}, nil
				}
				return tool.Verdict{Action: tool.Ask, Reason: "it writes"}, nil
			},
			Approve: func(ctx context.Context, _ tool.Question) (tool.Answer, error) {
				return tool.Answer{Allow: true}, sleep(ctx, time.Minute)
			},
		}
		a, log, _ := newAgent(t, harness.Config{Pipeline: p, Tools: newSet(t, write("one"), write("two"))}, calls("one", "two"))
		_, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, []string{"asked 1.1.1", "answered 1.1.1", "asked 1.1.2", "answered 1.1.2", "started 1.1.1"},
			story(t, log, session.Asked, session.Answered, session.Started))
		assert.Equal(t, []string{"1.1.1", "1.1.2 DENIED"}, codes(log), "the policy is asked again")
	})
}

func TestSteerAndNote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a *harness.Agent
		var s *script
		model := func(ctx context.Context, r harness.Request) (session.Message, error) {
			switch len(s.requests) {
			case 0:
				require.NoError(t, a.Note("a file has changed"))
				require.NoError(t, a.Steer("use tabs"))
			case 1:
				require.NoError(t, a.Note("it has changed again"))
			}
			return s.model(ctx, r)
		}
		a, _, s = newAgent(t, harness.Config{Model: model}, says("first"), says("second"), says("third"))
		answer, err := a.Ask(t.Context(), "go")
		require.NoError(t, err)
		assert.Equal(t, "second", answer, "a turn does not end before a Steer is delivered")
		answer, err = a.Ask(t.Context(), "more", tool.Block{File: &tool.File{URI: "a.png"}})
		require.NoError(t, err)
		assert.Equal(t, "third", answer)
		assert.Equal(t, []string{
			"user: go", "assistant: first", "user: a file has changed use tabs", "assistant: second", "user: it has changed again more ",
		}, conversation(s.requests[2].Messages))
	})
}

// A message of Steer is in the current turn, or Steer returns an error. Here it comes while the log saves the end of the turn.
func TestSteerAtTheEndOfATurn(t *testing.T) {
	store, steered := new(records), make(chan error, 1)
	s := new(script)
	a, err := harness.New(t.Context(), openLog(t, store), harness.Config{Model: s.model})
	require.NoError(t, err)
	store.fail = func(record string) error {
		if strings.Contains(record, `"type":"ended"`) {
			go func() { steered <- a.Steer("use tabs") }()
		}
		return nil
	}
	_, err = a.Ask(t.Context(), "go")
	require.NoError(t, err)
	assert.ErrorIs(t, <-steered, harness.ErrNoTurn)
	assert.Len(t, openLog(t, store).Messages(), 2)
}

func TestEachAskHasItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, log, _ := newAgent(t, harness.Config{Model: func(ctx context.Context, r harness.Request) (session.Message, error) {
			last := r.Messages[len(r.Messages)-1].Content
			return says("re: " + last[len(last)-1].Text), sleep(ctx, time.Minute)
		}})
		ask := func(ctx context.Context, text string) <-chan string {
			answer := make(chan string, 1)
			go func() {
				said, err := a.Ask(ctx, text)
				answer <- said
				if err != nil {
					answer <- err.Error()
				}
			}()
			synctest.Wait()
			return answer
		}
		ctx, cancel := context.WithCancelCause(t.Context())
		one, two, three, four := ask(t.Context(), "1"), ask(ctx, "2"), ask(t.Context(), "3"), ask(t.Context(), "4")
		cancel(errStop)
		assert.Equal(t, []string{"re: 1", "", "re: 3", "re: 4"}, []string{<-one, <-two, <-three, <-four})
		assert.Equal(t, []string{"user: 1", "assistant: re: 1", "user: 3", "assistant: re: 3", "user: 4", "assistant: re: 4"}, conversation(log.Messages()))
		log.View(func(v *session.View) { assert.Empty(t, v.Pending, "what nobody waits for is not delivered later") })
	})
}

// The agent waits for the tool, so the tool must not wait for the agent. That is also true if a second agent is in between.
func TestAToolCannotAskItsAgent(t *testing.T) {
	var a *harness.Agent
	for name, wait := range map[string]func(context.Context) (string, error){
		"Ask":      func(ctx context.Context) (string, error) { return a.Ask(ctx, "me") },
		"Continue": func(ctx context.Context) (string, error) { return a.Continue(ctx) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, _, inner := newAgent(t, harness.Config{Tools: newSet(t, free(t, "wait", wait))}, calls("wait"))
				ask := free(t, "ask", func(ctx context.Context) (string, error) { return b.Ask(ctx, "ask the first agent") })
				var outer *script
				a, _, outer = newAgent(t, harness.Config{Tools: newSet(t, ask, free(t, "wait", wait))}, calls("wait", "ask"))
				_, err := a.Ask(t.Context(), "go")
				require.NoError(t, err)
				assert.Contains(t, outer.requests[1].Messages[2].Results[0].Content[0].Text, "use Steer")
				assert.Contains(t, inner.requests[1].Messages[2].Results[0].Content[0].Text, "use Steer")
			})
		})
	}
}

// A provider that stops early has cut off the last call, or its text.
func TestCutOff(t *testing.T) {
	cut := calls("work", "work")
	cut.Calls[0].Arguments = "{}"
	cut.CutOff, cut.StopReason = true, "max_tokens"
	text := says("The answer to everything is")
	text.CutOff, text.StopReason = true, "max_tokens"
	a, log, _ := newAgent(t, harness.Config{Tools: newSet(t, free(t, "work", takes(0)))}, cut, text)
	answer, err := a.Ask(t.Context(), "go")
	require.ErrorIs(t, err, harness.ErrCutOff)
	assert.ErrorContains(t, err, "max_tokens")
	assert.Equal(t, "The answer to everything is", answer)
	answer, err = a.Continue(t.Context())
	require.ErrorIs(t, err, harness.ErrCutOff)
	assert.Equal(t, "The answer to everything is", answer)
	assert.Equal(t, []string{"1.1.1", "1.1.2 CUT_OFF"}, codes(log))
	assert.Equal(t, []string{"ended 1 cutOff"}, story(t, log, session.Ended))
}

func TestLimits(t *testing.T) {
	broken := func(context.Context) (string, error) { return "", errors.New("broken") }
	tools := newSet(t, free(t, "a", broken), free(t, "b", broken), free(t, "works", takes(0)))
	loop := []session.Message{calls("a"), calls("works", "a"), calls("a"), calls("b"), calls("a"), calls("b"), calls("a"), calls("b")}

	a, log, s := newAgent(t, harness.Config{Tools: tools, MaxFailures: 4}, loop...)
	_, err := a.Ask(t.Context(), "go")
	require.ErrorIs(t, err, harness.ErrLimit)
	assert.ErrorContains(t, err, "every call of the last 4 steps has failed")
	assert.Len(t, s.requests, 6)
	assert.Equal(t, []string{"ended 1 limit"}, story(t, log, session.Ended))

	a, _, s = newAgent(t, harness.Config{Tools: tools, MaxSteps: 2}, loop...)
	_, err = a.Ask(t.Context(), "go")
	require.ErrorIs(t, err, harness.ErrLimit)
	assert.Len(t, s.requests, 2)
}

func TestContinueAfterAnError(t *testing.T) {
	overloaded := errors.New("provider is overloaded")
	fails := true
	var s *script
	a, log, s := newAgent(t, harness.Config{Model: func(ctx context.Context, r harness.Request) (session.Message, error) {
		if fails {
			return session.Message{}, overloaded
		}
		return s.model(ctx, r)
	}})
	_, err := a.Ask(t.Context(), "go")
	require.ErrorIs(t, err, overloaded)
	fails = false
	for range 2 { // the second time, there is nothing left to answer
		answer, err := a.Continue(t.Context())
		require.NoError(t, err)
		assert.Equal(t, "done", answer)
	}
	assert.Len(t, s.requests, 1)
	assert.Equal(t, []string{"ended 1 failed", "ended 2 done"}, story(t, log, session.Ended))
}

// A model that panics does so in Ask. The agent can go on.
func TestModelPanics(t *testing.T) {
	var s *script
	a, log, s := newAgent(t, harness.Config{Model: func(ctx context.Context, r harness.Request) (session.Message, error) {
		if len(r.Messages) == 1 && len(r.Messages[0].Content) == 1 {
			panic("first")
		}
		return s.model(ctx, r)
	}})
	assert.PanicsWithValue(t, "first", func() { _, _ = a.Ask(t.Context(), "go") })
	answer, err := a.Ask(t.Context(), "again")
	require.NoError(t, err)
	assert.Equal(t, "done", answer)
	assert.Equal(t, []string{"ended 1 failed", "ended 2 done"}, story(t, log, session.Ended))
}

// Providers refuse texts without a visible character, and results without content. Every later request would have them too.
func TestBlankTextsAreNotSent(t *testing.T) {
	m := calls("quiet")
	m.Content = tool.Text("\n\n").Content
	quiet := free(t, "quiet", func(context.Context) (string, error) { return "", nil })
	a, _, s := newAgent(t, harness.Config{Tools: newSet(t, quiet)}, m, says(" "))
	for _, text := range []string{"go", "and now?"} {
		_, err := a.Ask(t.Context(), text)
		require.NoError(t, err)
	}
	for _, m := range s.requests[2].Messages {
		for _, b := range m.Content {
			assert.NotEmpty(t, strings.TrimSpace(b.Text), "%s", m.Role)
		}
		for _, r := range m.Results {
			assert.Equal(t, "(no output)", tool.Result{Content: r.Content}.Text())
		}
	}
	_, err := a.Ask(t.Context(), " ")
	assert.ErrorContains(t, err, "is empty")
}

// The message of an Ask that waits is for a turn of its own.
func TestContinueWhileAnAskWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model := func(ctx context.Context, r harness.Request) (session.Message, error) {
			assert.Equal(t, session.RoleUser, r.Messages[len(r.Messages)-1].Role, "%q", conversation(r.Messages))
			return says("done"), sleep(ctx, time.Minute)
		}
		a, _, _ := newAgent(t, harness.Config{Model: model})
		var users sync.WaitGroup
		for _, use := range []func() (string, error){
			func() (string, error) { return a.Ask(t.Context(), "one") },
			func() (string, error) { return a.Continue(t.Context()) },
			func() (string, error) { return a.Ask(t.Context(), "two") },
		} {
			users.Go(func() {
				answer, err := use()
				assert.NoError(t, err)
				assert.Equal(t, "done", answer)
			})
			synctest.Wait()
		}
		users.Wait()
	})
}

// If the log fails, no body starts, and the next process finds a log that it can go on with.
func TestH10NoCallWithoutALog(t *testing.T) {
	full := errors.New("disk is full")
	store := new(records)
	ran := 0
	tools := newSet(t, free(t, "work", func(context.Context) (string, error) { ran++; return "done", nil }))
	s := &script{messages: []session.Message{calls("work")}}
	a, err := harness.New(t.Context(), openLog(t, store), harness.Config{Tools: tools, Model: func(ctx context.Context, r harness.Request) (session.Message, error) {
		store.fail = func(string) error { return full }
		return s.model(ctx, r)
	}})
	require.NoError(t, err)
	_, err = a.Ask(t.Context(), "go")
	require.ErrorIs(t, err, full)
	assert.Zero(t, ran)

	store.fail = nil
	a, err = harness.New(t.Context(), openLog(t, store), harness.Config{Tools: tools, Model: s.model})
	require.NoError(t, err)
	answer, err := a.Continue(t.Context())
	require.NoError(t, err)
	assert.Equal(t, "done", answer)
}

// The observer of a host can stop a message. Its calls have results all the same.
func TestObserverThatFails(t *testing.T) {
	wrong := errors.New("wrong")
	p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Settled && e.Call.Index == 0 {
			return wrong
		}
		return nil
	}}
	a, log, _ := newAgent(t, harness.Config{Pipeline: p, Limit: 1, Tools: newSet(t, free(t, "work", takes(0)))}, calls("work", "work"))
	_, err := a.Ask(t.Context(), "go")
	require.ErrorIs(t, err, wrong)
	assert.Equal(t, []string{"1.1.1", "1.1.2 NOT_RUN"}, codes(log))
	_, err = a.Continue(t.Context())
	assert.NoError(t, err)
}

// What a body reports is in the log, between its start and its result.
func TestReports(t *testing.T) {
	build := free(t, "build", func(ctx context.Context) (string, error) { tool.Report(ctx, "1 of 2"); return "done", nil })
	a, log, _ := newAgent(t, harness.Config{Tools: newSet(t, build)}, calls("build"))
	_, err := a.Ask(t.Context(), "go")
	require.NoError(t, err)
	assert.Equal(t, []string{"started 1.1.1", "progressed 1.1.1", "settled 1.1.1"}, story(t, log, session.Started, session.Progressed, session.Settled))
	log.View(func(v *session.View) { assert.Equal(t, "1 of 2", v.Call("1.1.1").Progress) })
}

// New copies the pipeline of the host, so a new field must be copied as well.
func TestPipelineHasNoOtherFields(t *testing.T) {
	var names []string
	for _, f := range reflect.VisibleFields(reflect.TypeFor[tool.Pipeline]()) {
		if f.IsExported() {
			names = append(names, f.Name)
		}
	}
	assert.Equal(t, []string{"Policy", "Approve", "Session", "AskWhen", "SkipDependents", "RepairArguments", "Middleware", "Review", "Budget", "Observe"}, names)
}

func TestConfigMustBeComplete(t *testing.T) {
	_, err := harness.New(t.Context(), session.OpenMemory(), harness.Config{})
	assert.ErrorContains(t, err, "it needs a log and a model")
	a, _, _ := newAgent(t, harness.Config{})
	_, err = a.Ask(t.Context(), "")
	assert.ErrorContains(t, err, "empty")
}
