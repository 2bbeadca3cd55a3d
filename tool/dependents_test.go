package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"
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

// An act is a call that says in its arguments what it claims and how it goes.
type act struct {
	Reads, Writes string // each letter is a key
	Later         string // keys that it also writes once time has passed in the bubble
	Alone, Fails  bool
	Takes         time.Duration
	Scope         string
	Answer        string // yes, no or always; deny: the policy refuses it; empty: it is allowed
}

func (a act) class() (plan.Call, error) {
	c := plan.Call{ConcurrencySafe: !a.Alone}
	for _, key := range a.Reads {
		c.Claims = append(c.Claims, plan.Claim{Key: string(key), Access: plan.Read})
	}
	if time.Now().Nanosecond() > 0 {
		a.Writes += a.Later
	}
	for _, key := range a.Writes {
		c.Claims = append(c.Claims, plan.Claim{Key: string(key)})
	}
	return c, nil
}

func actTool(t *testing.T) *tool.Tool {
	return newTool(t, tool.Spec[act, string]{Name: "act", Classify: act.class,
		Run: func(_ context.Context, a act) (string, error) {
			time.Sleep(a.Takes)
			if a.Fails {
				return "", errors.New("failed")
			}
			return "done", nil
		}})
}

func acts(all ...act) (calls []tool.Call) {
	for _, a := range all {
		raw, _ := json.Marshal(a)
		calls = append(calls, call("act", string(raw)))
	}
	return calls
}

// careful returns a pipeline that skips dependents, and notes which calls it asks about.
func careful(asked *[]int) *tool.Pipeline {
	return &tool.Pipeline{
		SkipDependents: true,
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			var a act
			err := json.Unmarshal(c.Arguments, &a)
			action, decided := map[string]tool.Action{"": tool.Allow, "deny": tool.Deny}[a.Answer]
			if !decided {
				action = tool.Ask
			}
			return tool.Verdict{Action: action, Reason: a.Answer, Scope: a.Scope}, err
		},
		Approve: func(_ context.Context, q tool.Question) (tool.Answer, error) {
			*asked = append(*asked, q.Call.Index)
			time.Sleep(2 * time.Nanosecond)
			return tool.Answer{Allow: q.Reason != "no", Session: q.Reason == "always"}, nil
		},
	}
}

func TestT9DependentsAreSkipped(t *testing.T) {
	tools := newSet(t, actTool(t))
	const skipped = "act was not run (it may depend on call 1, act, which did not succeed). Nothing was done."
	later := acts(act{Reads: "a", Writes: "b", Answer: "yes"}, act{Writes: "b"}, act{Reads: "ab"}, act{Writes: "c"}, act{Alone: true})
	after := func(p *tool.Pipeline, first ...tool.Call) []string {
		return texts(run(t, p, tools, append(first, later...)...))[1:]
	}
	var asked []int
	for _, first := range acts(act{Writes: "a", Fails: true}, act{Writes: "a", Answer: "deny"}, act{Writes: "a", Answer: "no"}) {
		assert.Equal(t, []string{skipped, skipped, "done", "done", skipped}, after(careful(&asked), first))
		assert.NotContains(t, after(new(tool.Pipeline), first), skipped)
	}
	assert.Equal(t, []int{0}, asked, "nobody is asked about a call that is skipped")
	assert.Equal(t, []string{skipped, skipped, "done", skipped, skipped}, after(careful(&asked), call("act", `{"Writes":7}`)))
	assert.NotContains(t, after(careful(&asked), acts(act{Reads: "abc", Fails: true})...), skipped)
}

func TestT9ReadOnlyToolsChangeNothing(t *testing.T) {
	look := newTool(t, tool.Spec[none, string]{Name: "look", ReadOnly: true,
		Run: func(ctx context.Context, _ none) (string, error) { return done(ctx) }})
	results := run(t, &tool.Pipeline{SkipDependents: true}, newSet(t, actTool(t), look),
		call("look", `{"x":1}`), acts(act{Writes: "a", Fails: true})[0], call("look", ""))
	assert.Equal(t, []tool.Code{tool.InvalidArguments, "", ""}, codes(results))
}

func TestT9AFailureCountsForOneMessageOfALane(t *testing.T) {
	message := acts(act{Writes: "a", Fails: true}, act{Writes: "a"})
	results, err := runAll(t.Context(), careful(nil), newSet(t, actTool(t)), [][]tool.Call{message, message})
	require.NoError(t, err)
	assert.Equal(t, texts(results[:2]), texts(results[2:]))
}

func TestT9OutsideOfAMessageAFailedCallHasItsNumberInTheLane(t *testing.T) {
	tools, first, fails, depends := newSet(t, actTool(t)), acts(act{}), acts(act{Writes: "a", Fails: true}), acts(act{Writes: "a"})
	p := &tool.Pipeline{SkipDependents: true}
	l, err := p.Open(t.Context(), tools)
	require.NoError(t, err)
	var last tool.Result
	for _, message := range [][]tool.Call{first, fails, depends} {
		_, err = l.SubmitAfter(1, message, func(_ int, r tool.Result) { last = r })
		require.NoError(t, err)
	}
	require.NoError(t, l.Close())
	assert.Contains(t, last.Text(), "depend on call 2")

	script := newTool(t, tool.Spec[none, tool.Result]{Name: "script", MakesCalls: true,
		Run: func(ctx context.Context, _ none) (tool.Result, error) {
			results, err := runAll(ctx, new(tool.Pipeline), tools, [][]tool.Call{first, append(fails, depends...)})
			return results[2], err
		}})
	assert.Contains(t, run(t, p, newSet(t, script), calls("script")...)[0].Text(), "depend on call 2")
}

func TestT9NoAfterAlways(t *testing.T) {
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			var asked []int
			p, tools := careful(&asked), newSet(t, actTool(t))
			p.AskWhen = when
			run(t, p, tools, acts(act{Writes: "x", Answer: "always"})...)
			message := acts(
				act{Writes: "a", Takes: time.Hour, Answer: "no"},
				act{Writes: "a", Scope: "other", Answer: "no"}, // its question comes late
				act{Reads: "x", Answer: "no"},
				act{Writes: "b", Answer: "no"},
				act{Writes: "c", Answer: "always"},
				act{Writes: "d", Answer: "no"},
			)
			asked = nil
			assert.Equal(t, []tool.Code{"", tool.ApprovalRejected, "", tool.ApprovalRejected, "", ""}, codes(run(t, p, tools, message...)))
			assert.Equal(t, []int{1, 3, 4}, asked)

			asked = nil
			run(t, p, tools, message[3])
			assert.Empty(t, asked, "the rejection counts for its message only")

			require.NoError(t, tools.Swap(nil, program(t, new(tool.Pipeline), tools, message[1], message[3])))
			results := run(t, p, tools, call("program", ""), message[5])
			assert.Equal(t, []int{0, 1, 1}, asked, "a rejection in a program counts for it and for its message")
			assert.Equal(t, tool.ApprovalRejected, results[1].Code)
		})
	}
}

var anyAct = rapid.Custom(func(t *rapid.T) act {
	keys := rapid.SampledFrom([]string{"", "a", "b", "c", "d", "ab"})
	return act{
		Reads: keys.Draw(t, "reads"), Writes: keys.Draw(t, "writes"),
		Alone: rapid.IntRange(0, 9).Draw(t, "alone") == 5, Fails: rapid.IntRange(0, 5).Draw(t, "fails") == 3,
		Takes:  time.Duration(rapid.IntRange(0, 9).Draw(t, "takes")),
		Scope:  rapid.SampledFrom([]string{"x", "y"}).Draw(t, "scope"),
		Answer: rapid.SampledFrom([]string{"always", "", "no", "yes", "deny"}).Draw(t, "answer"),
	}
})

func TestT9EqualsALimitOf1(t *testing.T) {
	tools := newSet(t, actTool(t))
	rapid.Check(t, func(t *rapid.T) {
		message := acts(rapid.SliceOfN(anyAct, 3, 10).Draw(t, "message")...)
		when, limit := tool.AskWhen(rapid.IntRange(0, 2).Draw(t, "when")), rapid.IntRange(2, 8).Draw(t, "limit")
		rapid.SyncTest(t, func(t *rapid.T) {
			outcome := func(opts ...exec.Option) (o struct {
				asked []int
				texts []string
			}) {
				p := careful(&o.asked)
				p.AskWhen = when
				results, err := p.Run(context.Background(), tools, message, opts...)
				require.NoError(t, err)
				o.texts = texts(results)
				return o
			}
			want := outcome(exec.Limit(1))
			for _, admission := range []func() plan.Admission{plan.NewWaves, plan.NewKeyed, plan.NewRolling} {
				require.Equal(t, want, outcome(exec.Limit(limit), exec.Admit(admission), exec.In(exec.NewDomain())))
				require.Equal(t, want, outcome(exec.Admit(admission), exec.Group(semaphore.NewWeighted(1), "act")))
			}
			// First-fit changes the order of calls, but must not deadlock with that of the questions.
			require.NotContains(t, outcome(exec.Admit(plan.NewFirstFit)).texts, "")
		})
	})
}

func TestQuestionsDoNotDeadlockWhenClaimsChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, asked := time.Now(), []int{}
		moving := newTool(t, tool.Spec[none, string]{Name: "moving",
			Classify: func(none) (plan.Call, error) {
				if time.Since(start) > 0 {
					return plan.Writes("b"), nil
				}
				return plan.Writes("a"), nil
			},
			Run: func(ctx context.Context, _ none) (string, error) { return done(ctx) }})
		others := acts(act{Writes: "a", Takes: time.Second}, act{Writes: "b", Answer: "yes"})
		results := run(t, careful(&asked), newSet(t, actTool(t), moving), others[0], call("moving", ""), others[1])
		assert.Equal(t, []string{"done", "done", "done"}, texts(results))
	})
}

func TestT8NoCallPassesOneWithChangedClaims(t *testing.T) {
	for _, admission := range []func() plan.Admission{plan.NewWaves, plan.NewKeyed} {
		synctest.Test(t, func(t *testing.T) {
			var linked, written atomic.Bool
			link := newTool(t, tool.Spec[none, bool]{Name: "link",
				Run: func(context.Context, none) (bool, error) { return linked.Swap(true), nil }})
			write := newTool(t, tool.Spec[none, bool]{Name: "write",
				Classify: func(none) (plan.Call, error) {
					if linked.Load() {
						return plan.Writes("a", "target"), nil
					}
					return plan.Writes("a"), nil
				},
				Run: func(context.Context, none) (bool, error) { return written.Swap(true), nil }})
			read := newTool(t, tool.Spec[none, bool]{Name: "read",
				Classify: func(none) (plan.Call, error) { return plan.Reads("target"), nil },
				Run:      func(context.Context, none) (bool, error) { return written.Load(), nil }})
			message := calls("link", "", "write", "read")
			message[1] = acts(act{Writes: "a", Takes: time.Second})[0]
			results, err := tool.Run(t.Context(), newSet(t, link, write, read, actTool(t)), message, exec.Admit(admission))
			require.NoError(t, err)
			assert.Equal(t, "true", results[3].Text())
		})
	}
}

func TestSubAgentsCanOverlap(t *testing.T) {
	overlap := func(none) (plan.Call, error) { return plan.Free(), nil }
	both := func(none) (plan.Call, error) { return plan.Call{ConcurrencySafe: true, MakesCalls: true}, nil }
	reads, writes := act{Reads: "a", Takes: time.Minute}, act{Writes: "a", Takes: time.Minute}
	for _, c := range []struct {
		spec  tool.Spec[none, tool.Result]
		inner act
		want  time.Duration
	}{
		{tool.Spec[none, tool.Result]{MakesCalls: true}, reads, 3 * time.Minute},
		{tool.Spec[none, tool.Result]{MakesCalls: true, Classify: overlap}, reads, time.Minute},
		{tool.Spec[none, tool.Result]{MakesCalls: true, Classify: overlap}, writes, 3 * time.Minute},
		{tool.Spec[none, tool.Result]{Classify: both}, reads, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, inner := time.Now(), newSet(t, actTool(t))
			c.spec.Name, c.spec.Run = "sub", func(ctx context.Context, _ none) (tool.Result, error) {
				results, err := tool.Run(ctx, inner, acts(c.inner))
				return results[0], err
			}
			results, err := tool.Run(t.Context(), newSet(t, newTool(t, c.spec)), calls("sub", "sub", "sub"), exec.In(exec.NewDomain()))
			require.NoError(t, err)
			assert.Equal(t, []string{"done", "done", "done"}, texts(results))
			assert.Equal(t, c.want, time.Since(start))
		})
	}
}
