package tool_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestT13ACallWhoseLookupFailsDoesNotRun(t *testing.T) {
	for failing, want := range []string{"done", "the database is down", "the database is down", "done"} {
		queries := 0
		tools := newSet(t, newTool(t, tool.Spec[none, string]{Name: "cancel",
			ClassifyContext: func(ctx context.Context, _ none) (plan.Call, error) {
				queries++
				if queries == failing {
					return plan.Free(), errors.New("the database is down")
				}
				return plan.Writes(ctx.Value(userKey{}).(string)), nil
			},
			Run: func(ctx context.Context, _ none) (string, error) {
				return "done", exec.CheckClaims(ctx, plan.Writes("customer"))
			}}))
		ctx := context.WithValue(t.Context(), userKey{}, "customer")
		message := []tool.Call{{Name: "cancel"}, {Name: "cancel", Arguments: "["}, {Name: "cancel", CutOff: true}}
		results, err := tool.Run(ctx, tools, message, exec.In(exec.NewDomain()))
		require.NoError(t, err)
		assert.Contains(t, results[0].Text(), want)
		assert.Equal(t, want == "done", results[0].Code.MayHaveRun())
		assert.Equal(t, []tool.Code{tool.InvalidArguments, tool.CutOff}, codes(results[1:]))
		assert.LessOrEqual(t, queries, 2)

		queries = 10
		classes, _ := new(tool.Pipeline).ClassifyContext(ctx, tools, message[:1])
		assert.Equal(t, []plan.Call{plan.Writes("customer")}, classes)
	}
}

func TestTimeoutEndsALookup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hangs := newTool(t, tool.Spec[none, string]{Name: "hangs", Timeout: time.Second,
			ClassifyContext: func(ctx context.Context, _ none) (plan.Call, error) {
				<-ctx.Done()
				return plan.Call{}, ctx.Err()
			},
			Run: func(ctx context.Context, _ none) (string, error) { return done(ctx) }})
		results := run(t, new(tool.Pipeline), newSet(t, hangs, free(t, "other", done)), calls("hangs", "other")...)
		assert.Equal(t, []tool.Code{tool.NotRun, ""}, codes(results))
	})
}

func TestHooksAreNotCheckedForClaims(t *testing.T) {
	useStore := func(ctx context.Context, hook string) {
		assert.NoError(t, exec.CheckClaims(ctx, plan.Writes("audit")), hook)
	}
	p := &tool.Pipeline{
		AskWhen: tool.AskFirst,
		Policy: func(ctx context.Context, _ *tool.Invocation) (tool.Verdict, error) {
			useStore(ctx, "policy")
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Observe: func(ctx context.Context, e tool.Event) error {
			useStore(ctx, string(e.Stage))
			return nil
		},
	}
	outer := free(t, "outer", func(ctx context.Context) (string, error) {
		tool.Report(ctx, "begun")
		_, err := tool.Run(ctx, newSet(t, free(t, "inner", done)), calls("inner", "inner"), exec.Limit(1))
		return "", err
	})
	run(t, p, newSet(t, outer), call("outer", ""))
}

// Questions, reviews and a slow policy keep the lane busy, so that calls with a look-up give up their
// claims again and again.
func TestT11NoClaimIsHeldDuringQuestionsAndReviews(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		duration := rapid.SampledFrom([]time.Duration{time.Millisecond, 150 * time.Millisecond, time.Second})
		lookupTakes, policyTakes := duration.Draw(t, "look-up"), duration.Draw(t, "policy")
		bodyTakes := duration.Draw(t, "body")
		action := rapid.SampledFrom([]tool.Action{tool.Allow, tool.Ask}).Draw(t, "action")
		rapid.SyncTest(t, func(t *rapid.T) {
			pay := newTool(t, tool.Spec[file, string]{
				Name: "pay",
				ClassifyContext: func(_ context.Context, in file) (plan.Call, error) {
					time.Sleep(lookupTakes)
					return plan.Writes(in.Path), nil
				},
				Run: func(ctx context.Context, _ file) (string, error) {
					time.Sleep(bodyTakes)
					return done(ctx)
				},
			})
			var message []tool.Call
			for i := range 8 {
				message = append(message, call("pay", fmt.Sprintf(`{"path":"%d"}`, i)))
			}
			tools, domain := newSet(t, pay), exec.In(exec.NewDomain())
			takeLong := func() {
				time.Sleep(time.Minute)
				otherSession, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				_, err := tool.Run(otherSession, tools, message, domain)
				assert.NoError(t, err)
			}
			p := &tool.Pipeline{
				AskWhen: tool.AskInOrder,
				Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
					time.Sleep(policyTakes)
					return tool.Verdict{Action: action}, nil
				},
				Approve: func(context.Context, tool.Question) (tool.Answer, error) {
					takeLong()
					return tool.Answer{Allow: true}, nil
				},
				Review: func(_ context.Context, _ *tool.Invocation, r tool.Result) (tool.Result, error) {
					takeLong()
					return r, nil
				},
			}
			results, err := p.Run(t.Context(), tools, message, domain)
			require.NoError(t, err)
			assert.Equal(t, slices.Repeat([]string{"done"}, len(message)), texts(results))
		})
	})
}

func TestHooksSeeTheLatestClassification(t *testing.T) {
	for _, c := range []struct {
		before, after plan.Call
		err           error // of the first look-up
	}{
		{before: plan.Writes("old"), after: plan.Writes("new")},
		{before: plan.Free(), after: plan.Call{ConcurrencySafe: true, MakesCalls: true}},
		{before: plan.Free()},
		{err: errors.New("no such order")},
	} {
		class, err := c.before, c.err
		move := newTool(t, tool.Spec[none, string]{Name: "move", Run: func(ctx context.Context, _ none) (string, error) {
			class, err = c.after, nil
			return done(ctx)
		}})
		write := newTool(t, tool.Spec[none, string]{Name: "write",
			ClassifyContext: func(context.Context, none) (plan.Call, error) { return class, err },
			Run:             func(ctx context.Context, _ none) (string, error) { return done(ctx) }})
		var judged, reviewed plan.Call
		p := &tool.Pipeline{
			Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
				judged = c.Class
				return tool.Verdict{Action: tool.Allow}, nil
			},
			Review: func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
				reviewed = c.Class
				return r, nil
			},
		}
		assert.Equal(t, []string{"done", "done"}, texts(run(t, p, newSet(t, move, write), calls("move", "write")...)))
		assert.Equal(t, c.after, judged)
		assert.Equal(t, c.after, reviewed)
	}
}
