package tool_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// runAll submits messages to one lane without a wait in between.
func runAll(ctx context.Context, p *tool.Pipeline, tools tool.Tools, messages [][]tool.Call, opts ...exec.Option) (results []tool.Result, err error) {
	lane, err := p.Open(ctx, tools, opts...)
	if err != nil {
		return nil, err
	}
	for _, m := range messages {
		_, _ = lane.Submit(m, func(_ int, r tool.Result) { results = append(results, r) })
	}
	err = lane.Close()
	return results, err
}

// Each message has a call that first-fit holds back for a call of the other message.
func TestQuestionsOfTwoMessagesDoNotDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results, err := runAll(t.Context(), careful(new([]int)), newSet(t, actTool(t)), [][]tool.Call{
			acts(act{Writes: "a", Takes: 1}, act{Writes: "ac"}, act{Writes: "b", Answer: "yes"}),
			acts(act{Writes: "b"}, act{Writes: "c", Answer: "yes"}),
		}, exec.Admit(plan.NewFirstFit))
		require.NoError(t, err)
		require.Equal(t, slices.Repeat([]string{"done"}, 5), texts(results))
	})
}

// Two sub-agents share a person, a domain and permits, and the claims of their calls can change.
// A deadlock fails the bubble.
func TestQuestionsDoNotDeadlock(t *testing.T) {
	tools := newSet(t, actTool(t))
	admissions := []func() plan.Admission{plan.NewFirstFit, plan.NewWaves, plan.NewKeyed, plan.NewRolling}
	anyCall := rapid.Custom(func(t *rapid.T) tool.Call {
		a := anyAct.Draw(t, "act")
		a.Later = rapid.SampledFrom([]string{"", "", "a", "bc", "d"}).Draw(t, "later")
		return acts(a)[0]
	})
	rapid.Check(t, func(t *rapid.T) {
		messages := rapid.SliceOfN(rapid.SliceOfN(anyCall, 1, 4), 2, 3).Draw(t, "messages")
		admission := rapid.SampledFrom(admissions).Draw(t, "admission")
		limits := rapid.SliceOfN(rapid.Int64Range(1, 4), 3, 3).Draw(t, "limits")
		p := careful(new([]int))
		p.AskWhen = tool.AskWhen(rapid.IntRange(0, 2).Draw(t, "when"))
		rapid.SyncTest(t, func(t *rapid.T) {
			group := exec.Group(semaphore.NewWeighted(limits[0]), "act")
			sub := newTool(t, tool.Spec[none, int]{Name: "sub", MakesCalls: true,
				Classify: func(none) (plan.Call, error) { return plan.Free(), nil },
				Run: func(ctx context.Context, _ none) (int, error) {
					results, err := runAll(ctx, new(tool.Pipeline), tools, messages,
						group, exec.Admit(admission), exec.Limit(int(limits[1])+1))
					return len(slices.Concat(messages...)) - len(results), err
				}})
			results, err := p.Run(context.Background(), newSet(t, sub), calls("sub", "sub"),
				exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(limits[2])))
			require.NoError(t, err)
			require.Equal(t, []string{"0", "0"}, texts(results), "calls without a result")
		})
	})
}

func TestT9ARejectionCountsForOneMessageOfALane(t *testing.T) {
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			var asked []int
			p := careful(&asked)
			p.AskWhen = when
			_, err := runAll(t.Context(), p, newSet(t, actTool(t)), [][]tool.Call{
				acts(act{Writes: "a", Answer: "always", Takes: 100}),
				acts(act{Writes: "a", Scope: "other", Answer: "no"}, act{Writes: "b", Answer: "no"}),
				acts(act{Writes: "c", Answer: "no"}),
			}, exec.Admit(plan.NewKeyed))
			require.NoError(t, err)
			require.Equal(t, []int{0, 1, 2}, asked)
		})
	}
}

// expectedQuestions returns the calls that a person is asked about, if no change depends on another.
func expectedQuestions(message []act, allowedBefore string) (asked []int) {
	allowed := map[string]bool{allowedBefore: true}
	for i, a := range message {
		if a.Answer == "" || allowed[a.Scope] {
			continue
		}
		asked = append(asked, i)
		if a.Answer == "no" {
			clear(allowed)
		}
		allowed[a.Scope] = a.Answer == "always"
	}
	return asked
}

func openQuestions(results []tool.Result) (open []int) {
	for i, r := range results {
		if r.Pending != nil && r.Pending.Question != "" {
			open = append(open, i)
		}
	}
	return open
}

func TestT9ARejectionEndsAlwaysForLaterCallsEvenAfterARestart(t *testing.T) {
	tools := newSet(t, actTool(t))
	rapid.Check(t, func(t *rapid.T) {
		var all []act
		for _, key := range "abcdefgh" {
			if rapid.Bool().Draw(t, "waits for a read") {
				all = append(all, act{Reads: string(key), Takes: time.Second})
			}
			all = append(all, act{
				Writes: string(key),
				Scope:  rapid.SampledFrom([]string{"x", "y"}).Draw(t, "scope"),
				Answer: rapid.SampledFrom([]string{"no", "yes", "always"}).Draw(t, "answer"),
			})
		}
		var asked []int
		p, session := careful(&asked), new(tool.Session)
		session.Allow(tools.Lookup("act"), "x")
		p.Session = func(context.Context) *tool.Session { return session }
		p.AskWhen = tool.AskWhen(rapid.IntRange(0, 2).Draw(t, "when"))
		if rapid.Bool().Draw(t, "late") {
			p.Approve = later
		}
		rapid.SyncTest(t, func(t *rapid.T) {
			message := acts(all...)
			results, err := p.Run(t.Context(), tools, message)
			for errors.Is(err, tool.ErrPending) {
				i := slices.Index(codes(results), tool.Pending)
				require.Equal(t, []int{i}, openQuestions(results))
				require.NotContains(t, asked, i)
				asked = append(asked, i)
				answer := tool.Answer{Allow: all[i].Answer != "no", Session: all[i].Answer == "always"}
				answers := map[string]tool.Answer{results[i].Pending.Question: answer}
				r := tool.Resumption{Calls: message, Results: stored(t, results), Answers: answers, Take: take}
				results, err = p.Resume(t.Context(), tools, r)
			}
			require.NoError(t, err)
			require.Equal(t, expectedQuestions(all, "x"), asked)
		})
	})
}

// The last call is pending before anybody is asked, because it follows the external one.
func TestT9LateQuestionsKeepTheirOrderBesideAnExternalCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, tools := careful(nil), newSet(t, actTool(t), external(t, "scan", plan.Writes("s")))
		p.Approve = later
		changes := acts(act{Reads: "a", Takes: time.Second}, act{Writes: "a", Answer: "yes"}, act{Writes: "b", Answer: "yes"}, act{Writes: "s"})
		results, err := p.Run(t.Context(), tools, append(calls("scan"), changes...), exec.Admit(plan.NewKeyed))
		require.ErrorIs(t, err, tool.ErrPending)
		assert.Equal(t, []int{0, 2}, openQuestions(results))
	})
}

func TestAQuestionWaitsForEarlierDecisionsButNotForTheirCalls(t *testing.T) {
	for answer, want := range map[string][]int{"": {1}, "yes": {0, 1}} {
		synctest.Test(t, func(t *testing.T) {
			tools := newSet(t, actTool(t))
			request, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			var asked []int
			message := acts(act{Writes: "a", Answer: answer}, act{Writes: "b", Answer: "yes"})
			results, _ := careful(&asked).Run(request, tools, message, busyDomain(t, "a"))
			assert.Equal(t, want, asked)
			assert.Equal(t, []tool.Code{tool.NotRun, ""}, codes(results))
		})
	}
}

// With the higher limit, the program runs while the write before it is undecided.
func TestT9AlwaysCountsForTheRestOfAProgram(t *testing.T) {
	for _, limit := range []int{1, 8} {
		synctest.Test(t, func(t *testing.T) {
			tools, change := newSet(t, actTool(t)), acts(act{Writes: "b", Answer: "always"})
			script := newTool(t, tool.Spec[none, []tool.Result]{Name: "script", MakesCalls: true,
				Classify: func(none) (plan.Call, error) { return plan.Writes("b"), nil },
				Run: func(ctx context.Context, _ none) ([]tool.Result, error) {
					return runAll(ctx, new(tool.Pipeline), tools, [][]tool.Call{change, change})
				}})
			require.NoError(t, tools.Swap(nil, script))
			var asked []int
			message := append(acts(act{Reads: "a", Takes: time.Hour}, act{Writes: "a"}), calls("script")...)
			_, err := careful(&asked).Run(t.Context(), tools, message, exec.Admit(plan.NewKeyed), exec.Limit(limit))
			require.NoError(t, err)
			assert.Equal(t, []int{0}, asked, "limit %d", limit)
		})
	}
}
