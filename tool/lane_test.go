package tool_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// program returns a tool whose body makes calls one after another.
func program(t require.TestingT, p *tool.Pipeline, tools tool.Tools, calls ...tool.Call) *tool.Tool {
	return newTool(t, tool.Spec[none, string]{Name: "program", MakesCalls: true, Run: func(ctx context.Context, _ none) (string, error) {
		var all []string
		for _, c := range calls {
			results, err := p.Run(ctx, tools, []tool.Call{c})
			if err != nil {
				return "", err
			}
			all = append(all, texts(results)...)
		}
		return strings.Join(all, "; "), nil
	}})
}

func TestCallsOfABody(t *testing.T) {
	big := strings.Repeat("x", 2000)
	tools := newSet(t, free(t, "big", func(context.Context) (string, error) { return big, nil }), free(t, "secret", done))
	var events []string
	p := &tool.Pipeline{
		Budget: tool.Budget{Result: 1000},
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Call.Name == "secret" {
				return tool.Verdict{}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Observe: func(_ context.Context, e tool.Event) error {
			if e.Stage == tool.Started || e.Stage == tool.Committed {
				parent := ""
				if e.Call.Parent != nil {
					parent = fmt.Sprintf(" of %s %d", e.Call.Parent.Call.Name, e.Call.Parent.Index)
				}
				events = append(events, fmt.Sprintf("%s %d%s %s", e.Call.Call.Name, e.Call.Index, parent, e.Stage))
			}
			return nil
		},
	}
	require.NoError(t, tools.Swap(nil, program(t, new(tool.Pipeline), tools, calls("big", "secret")...)))
	results, err := p.Run(t.Context(), tools, calls("program"), exec.In(exec.NewDomain()))
	require.NoError(t, err)
	assert.Equal(t, []string{
		"program 0 started",
		"big 0 of program 0 started", "big 0 of program 0 committed",
		"secret 1 of program 0 committed",
		"program 0 committed",
	}, events)
	assert.Contains(t, results[0].Text(), "of its 2058 bytes are shown", "the program has read all of the big result")
	assert.Contains(t, string(results[0].Value), "secret was not run: it is not allowed.")
}

// A body can make calls in several lanes. What a call waits for is numbered like the calls themselves.
func TestWaitsOfTheCallsOfABody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := newSet(t, edit(t, newJournal()))
		var waits []string
		p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
			if e.Stage == tool.Waiting && e.Wait.For == exec.WaitCall {
				waits = append(waits, fmt.Sprintf("call %d waits for %v", e.Call.Index+1, e.Wait))
			}
			return nil
		}}
		outer := newTool(t, tool.Spec[none, string]{Name: "outer", Run: func(ctx context.Context, _ none) (string, error) {
			for range 2 {
				if _, err := tool.Run(ctx, tools, edits("a", "a")); err != nil {
					return "", err
				}
			}
			return "", nil
		}})
		run(t, p, newSet(t, outer), calls("outer")...)
		assert.Equal(t, []string{"call 2 waits for call 1 (write a)", "call 4 waits for call 3 (write a)"}, waits)
	})
}

// A sub-agent has a pipeline of its own.
func TestCallsOfASubAgent(t *testing.T) {
	tools := newSet(t, free(t, "read", done))
	own := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		assert.Nil(t, e.Call.Parent)
		return nil
	}}
	outer := &tool.Pipeline{Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		assert.Equal(t, "program", c.Call.Name)
		return tool.Verdict{Action: tool.Allow}, nil
	}}
	require.NoError(t, tools.Swap(nil, program(t, own, tools, calls("read")...)))
	assert.Equal(t, []string{"done"}, texts(run(t, outer, tools, calls("program")...)))
}

func TestAnySettingButThoseForQuestionsReplacesTheOuterPipeline(t *testing.T) {
	masks := func(context.Context, *tool.Invocation, tool.Result) (tool.Result, error) {
		return tool.Text("masked"), nil
	}
	outer := &tool.Pipeline{Review: func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
		if c.Call.Name == "read" {
			return tool.Text("outer"), nil
		}
		return r, nil
	}}
	for inner, want := range map[*tool.Pipeline]string{
		{Review: masks}: "masked",
		{Middleware: []tool.Middleware{Timeout(time.Hour)}}: "done",
		{Budget: tool.Budget{Files: 1}}:                     "done",
		{SkipDependents: true}:                              "done",
		{RepairArguments: true}:                             "done",
		{Approve: later, AskWhen: tool.AskFirst}:            "outer",
	} {
		subAgent := program(t, inner, newSet(t, free(t, "read", done)), calls("read")...)
		assert.Equal(t, want, run(t, outer, newSet(t, subAgent), calls("program")...)[0].Text(), "%+v", inner)
	}
}

func TestApprovalTimeCountsOnlyTheWaitsForAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tools := newSet(t, actTool(t), external(t, "print", plan.Free()))
		approved := acts(act{Alone: true, Answer: "yes", Takes: time.Hour})
		require.NoError(t, tools.Swap(nil, program(t, new(tool.Pipeline), tools, approved...)))
		p := postponing()
		p.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
			time.Sleep(time.Second)
			return tool.Answer{Allow: !q.External}, nil
		}
		l, err := p.Open(t.Context(), tools)
		require.NoError(t, err)
		_, err = l.Submit(append(calls("print", "print", "program"), approved...), nil)
		require.NoError(t, err)
		require.NoError(t, l.Close())
		assert.Equal(t, 3*time.Second, l.ApprovalTime(), "the two prints wait together")
	})
}

func TestCallsShareASubmissionUntilAResultIsSeen(t *testing.T) {
	which := free(t, "which", func(ctx context.Context) (string, error) { return fmt.Sprint(tool.InvocationOf(ctx).Submission), nil })
	calledWith := map[string][]int{}
	for range 2 {
		l, err := new(tool.Pipeline).Open(t.Context(), newSet(t, which))
		require.NoError(t, err)
		for _, seen := range []int{0, 0, 1} {
			_, err = l.SubmitAfter(seen, calls("which"), func(i int, r tool.Result) { calledWith[r.Text()] = append(calledWith[r.Text()], i) })
			require.NoError(t, err)
		}
		require.NoError(t, l.Close())
	}
	assert.ElementsMatch(t, [][]int{{0, 1}, {2}, {0, 1}, {2}}, slices.Collect(maps.Values(calledWith)))
}

// Calls that come while others run get their results in order.
func TestLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		l, err := new(tool.Pipeline).Open(t.Context(), newSet(t, free(t, "slow", takes(2*time.Second)), free(t, "quick", done)), exec.Admit(plan.NewKeyed))
		require.NoError(t, err)
		result := func(i int, r tool.Result) { j.add("%d %s", i, r.Text()) }
		first, err := l.Submit(calls("slow", "slow"), func(i int, r tool.Result) {
			result(i, r)
			if i == 0 {
				_, err := l.Submit(calls("quick"), result)
				assert.NoError(t, err)
			}
		})
		require.NoError(t, err)
		assert.Equal(t, 0, first)
		time.Sleep(time.Second)
		first, err = l.Submit(calls("quick"), result)
		require.NoError(t, err)
		assert.Equal(t, 2, first)
		l.Cancel(1, errors.New("the program does not need it"))
		time.Sleep(10 * time.Second)
		require.NoError(t, l.Close())
		assert.Equal(t, []string{
			"2s 0 done",
			"2s 1 slow was cancelled while it ran (the program does not need it). It may have had an effect: check before you try again.",
			"2s 2 done", "2s 3 done",
		}, j.lines)
		_, err = l.Submit(calls("quick"), nil)
		require.ErrorIs(t, err, exec.ErrClosed)
	})
}

func TestRunWithAnInvalidOption(t *testing.T) {
	results, err := tool.Run(t.Context(), newSet(t), calls("t"), exec.Limit(0))
	require.ErrorIs(t, err, exec.ErrOption)
	assert.Nil(t, results)
}

// The process was killed after the first result was committed and the second had settled.
func TestFinish(t *testing.T) {
	var seen []string
	p := &tool.Pipeline{
		Budget: tool.Budget{Message: 4000},
		Observe: func(_ context.Context, e tool.Event) error {
			seen = append(seen, fmt.Sprint(e.Call.Index, " ", e.Stage))
			return nil
		},
		Review: func(_ context.Context, _ *tool.Invocation, r tool.Result) (tool.Result, error) {
			r.Meta = []byte(`"reviewed"`)
			return r, nil
		},
	}
	big := tool.Text(strings.Repeat("x", 1500))
	results, err := p.Finish(t.Context(), newSet(t), calls("a", "b", "c", "d", "e"),
		[]tool.Result{big, big, big, {Code: tool.Interrupted}, {Code: tool.NotRun}}, 1)
	require.NoError(t, err)
	assert.Equal(t, []string{"1 committed", "2 committed", "3 committed", "4 committed"}, seen)
	assert.Equal(t, []string{
		"d was interrupted while it ran. It may have had an effect: check before you try again.",
		"e was not run. Nothing was done.",
	}, texts(results[3:]))
	assert.Equal(t, big, results[0])
	assert.Equal(t, `"reviewed"`, string(results[1].Meta))
	total := 0
	for _, r := range results {
		total += len(r.Text())
	}
	assert.Less(t, total, 4000)

	p.Observe = func(context.Context, tool.Event) error { return errors.New("disk full") }
	_, err = p.Finish(t.Context(), newSet(t), calls("a"), []tool.Result{big}, 0)
	require.ErrorContains(t, err, "disk full")
	_, err = p.Finish(t.Context(), newSet(t), calls("a", "b"), []tool.Result{big}, 0)
	require.Error(t, err)
}

func TestFinishChecksItsInputAndLeavesItAlone(t *testing.T) {
	for _, c := range []struct {
		results, committed int
		fits               bool
	}{{1, 0, true}, {1, 1, true}, {1, -1, false}, {1, 2, false}, {2, 0, false}} {
		given := slices.Repeat([]tool.Result{{Code: tool.NotRun}}, c.results)
		_, err := new(tool.Pipeline).Finish(t.Context(), newSet(t), calls("a"), given, c.committed)
		assert.Equal(t, c.fits, err == nil, c)
		assert.Equal(t, tool.Result{Code: tool.NotRun}, given[0])
	}
}

func TestFinishReviewsTheTextsOfToolsAndMiddlewareButNoRefusal(t *testing.T) {
	p := &tool.Pipeline{Review: func(context.Context, *tool.Invocation, tool.Result) (tool.Result, error) {
		return tool.Text("reviewed"), nil
	}}
	finish := func(r tool.Result) tool.Result {
		results, err := p.Finish(t.Context(), newSet(t), calls("a"), []tool.Result{r}, 0)
		require.NoError(t, err)
		return results[0]
	}
	for _, code := range []tool.Code{tool.ApprovalRejected, tool.Denied, tool.NotRun} {
		refusal := finish(tool.Result{Code: code})
		assert.Equal(t, code, refusal.Code)
		assert.Equal(t, refusal, finish(refusal))
		assert.Equal(t, "reviewed", finish(tool.Text(refusal.Text())).Text(), "from a tool")
		assert.Equal(t, "reviewed", finish(tool.Result{Code: code, Content: tool.Text("secret").Content}).Text())
	}

	own := finish(tool.Result{Code: tool.Denied})
	secret := tool.Text("secret").Content
	for _, r := range []tool.Result{
		tool.Text("a was not run: secret"),
		tool.Text("a was not run: secret. Nothing was done."),
		tool.Text("a was not run: it is not allowed (secret)"),
		tool.Text("a was not run (secret). Nothing was done."),
		tool.Text(own.Text() + " secret"),
		{Notes: []tool.Note{{Content: secret}}},
		{Content: own.Content, Notes: []tool.Note{{Content: secret}}},
		{Content: own.Content, Value: []byte(`"secret"`)},
		{Content: own.Content, Meta: []byte(`"secret"`)},
	} {
		r.Code = tool.Denied
		assert.Equal(t, "reviewed", finish(r).Text(), "%+v", r)
	}
	external := tool.Text("a was not run (it was rejected). Nothing was done.")
	external.Code = tool.ApprovalRejected
	assert.Equal(t, external.Text(), finish(external).Text())
	assert.Equal(t, "reviewed", finish(tool.Result{Code: tool.Withheld, Content: tool.Text("a has run, but its result is withheld. Nothing was done.").Content}).Text())
	unknown := finish(tool.Result{Code: tool.UnknownTool})
	unknown.Content = append(unknown.Content, secret...)
	assert.Equal(t, "reviewed", finish(unknown).Text(), "with a second block")
	assert.Equal(t, "reviewed", finish(tool.Result{Code: tool.InvalidArguments, Content: secret}).Text())
	assert.Equal(t, "reviewed", finish(tool.Result{}).Text(), "a tool's empty result")
}

func TestFinishKnowsTheRefusalsOfARun(t *testing.T) {
	body := func(context.Context, file) (string, error) { return "done", nil }
	tools := newSet(t, newTool(t, tool.Spec[file, string]{Name: "a", Run: body}))
	p := &tool.Pipeline{
		Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Deny, Reason: "No (never). Nothing was done.\nReally"}, nil
		},
		Review: func(context.Context, *tool.Invocation, tool.Result) (tool.Result, error) {
			return tool.Text("reviewed"), nil
		},
	}
	message := []tool.Call{
		{Name: "a", Arguments: `{"path":"x"}`}, {Name: "a", Arguments: `{"path":1}`}, {Name: "b"}, {Name: "a", CutOff: true},
	}
	refusals, err := p.Run(t.Context(), tools, message)
	require.NoError(t, err)
	finished, err := p.Finish(t.Context(), tools, message, refusals, 0)
	require.NoError(t, err)
	for i, code := range []tool.Code{tool.Denied, tool.InvalidArguments, tool.UnknownTool, tool.CutOff} {
		assert.Equal(t, code, finished[i].Code)
	}
	assert.Equal(t, refusals, finished)
}

// A call keeps the claims that it has waited for.
func TestClaimsThatAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, domain := time.Now(), exec.NewDomain()
		link := newTool(t, tool.Spec[file, string]{Name: "edit",
			Classify: func(in file) (plan.Call, error) {
				if time.Since(start) > 0 { // the link leads elsewhere now
					return plan.Writes(in.Path, "b"), nil
				}
				return plan.Writes(in.Path), nil
			},
			Run: func(context.Context, file) (string, error) { time.Sleep(time.Second); return "edited", nil }})
		lane := func() *tool.Lane {
			l, err := new(tool.Pipeline).Open(t.Context(), newSet(t, link), exec.In(domain))
			require.NoError(t, err)
			return l
		}
		var edited, refused string
		first, second := lane(), lane()
		_, err := first.Submit(edits("a"), func(_ int, r tool.Result) { edited = r.Text() })
		require.NoError(t, err)
		synctest.Wait()
		_, err = second.Submit(edits("a"), func(_ int, r tool.Result) { refused = r.Text() })
		require.NoError(t, err)
		require.NoError(t, first.Close())
		require.NoError(t, second.Close())
		assert.Equal(t, "edited", edited)
		assert.Equal(t, "edit was not run: it is not allowed (classification has changed: the call needs write b now; call it again). Nothing was done.", refused)
	})

	outer := newTool(t, tool.Spec[none, string]{Name: "outer",
		Classify: func(none) (plan.Call, error) { return plan.Writes("a"), nil },
		Run: func(ctx context.Context, _ none) (string, error) {
			results, err := tool.Run(ctx, newSet(t, edit(t, newJournal())), append(edits("b"), call("edit", "{}")))
			assert.Equal(t, tool.InvalidArguments, results[1].Code, "this call only lacks an argument")
			return results[0].Text(), err
		}})
	results, err := tool.Run(t.Context(), newSet(t, outer), calls("outer"), exec.In(exec.NewDomain()))
	require.NoError(t, err)
	assert.Contains(t, results[0].Text(), "edit was not run: it is not allowed (claim is not covered")
}

func TestEventsIdentifyTheirMessage(t *testing.T) {
	indexes := map[uint64][]int{}
	p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Committed {
			indexes[e.Message] = append(indexes[e.Message], e.Call.Index)
		}
		assert.WithinRange(t, e.Submitted, e.Time.Add(-time.Hour), e.Time)
		return nil
	}}
	twice := program(t, new(tool.Pipeline), newSet(t, free(t, "a", done)), calls("a", "a")...)
	run(t, p, newSet(t, twice), calls("program", "program")...)
	assert.Len(t, indexes, 3)
	for _, got := range indexes {
		assert.Equal(t, []int{0, 1}, got)
	}
}
