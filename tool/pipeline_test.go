package tool_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A journal notes what happens, and when.
type journal struct {
	mu    sync.Mutex
	start time.Time
	lines []string
}

func newJournal() *journal { return &journal{start: time.Now()} }

func (j *journal) add(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, time.Since(j.start).String()+" "+fmt.Sprintf(format, args...))
}

// edit returns a tool that works for a second on a file.
func edit(t require.TestingT, j *journal) *tool.Tool {
	return newTool(t, tool.Spec[file, string]{Name: "edit",
		Classify: func(in file) (plan.Call, error) { return plan.Writes(in.Path), nil },
		Run: func(_ context.Context, in file) (string, error) {
			j.add("edit %s", in.Path)
			time.Sleep(time.Second)
			return "edited " + in.Path, nil
		}})
}

func edits(paths ...string) []tool.Call {
	all := make([]tool.Call, len(paths))
	for i, path := range paths {
		all[i] = call("edit", `{"path":"`+path+`"}`)
	}
	return all
}

// pathOf returns the path that a call of edit names.
func pathOf(c *tool.Invocation) string {
	return c.Call.Arguments[len(`{"path":"`) : len(c.Call.Arguments)-len(`"}`)]
}

// askAbout returns a pipeline that asks about some paths. Each answer takes 10 seconds.
func askAbout(j *journal, when tool.AskWhen, allow func(path string) tool.Answer, paths ...string) *tool.Pipeline {
	return &tool.Pipeline{
		AskWhen: when,
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			for _, path := range paths {
				if pathOf(c) == path {
					return tool.Verdict{Action: tool.Ask, Reason: "it is important", Scope: "files"}, nil
				}
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(ctx context.Context, q tool.Question) (tool.Answer, error) {
			j.add("ask %s", pathOf(q.Call))
			select {
			case <-time.After(10 * time.Second):
				return allow(pathOf(q.Call)), nil
			case <-ctx.Done():
				return tool.Answer{}, ctx.Err()
			}
		},
	}
}

func yes(string) tool.Answer { return tool.Answer{Allow: true} }

func TestPolicies(t *testing.T) {
	for text, policy := range map[string]func(context.Context, *tool.Invocation) (tool.Verdict, error){
		"edited a": func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Allow}, nil
		},
		"edit was not run: it is not allowed. Nothing was done.": func(context.Context, *tool.Invocation) (tool.Verdict, error) { return tool.Verdict{}, nil },
		"edit was not run: it is not allowed (a is generated). Nothing was done.": func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Reason: pathOf(c) + " is generated"}, nil
		},
		"edit was not run: it is not allowed (the policy failed: no rules). Nothing was done.": func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Allow}, errors.New("no rules")
		},
		"edit was not run: it is not allowed (the policy failed: panic: no rules). Nothing was done.": func(context.Context, *tool.Invocation) (tool.Verdict, error) { panic("no rules") },
		"edit was not run: it needs approval, and nobody has given it (nobody can be asked). Nothing was done.": func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Ask}, nil
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			assert.Equal(t, []string{text}, texts(run(t, &tool.Pipeline{Policy: policy}, newSet(t, edit(t, newJournal())), edits("a")...)))
		})
	}
}

func TestWhenQuestionsAreAsked(t *testing.T) {
	for when, want := range map[tool.AskWhen][]string{
		// The edit of b does not wait for an answer, but the second edit of a does.
		tool.AskEach: {"0s ask a", "0s edit b", "10s ask c", "10s edit a", "20s edit c", "20s ask a", "30s edit a"},
		// Nothing starts while a question is open.
		tool.AskInOrder: {"0s ask a", "10s edit a", "10s edit b", "10s ask c", "20s edit c", "20s ask a", "30s edit a"},
		tool.AskFirst:   {"0s ask a", "10s ask c", "20s ask a", "30s edit a", "30s edit b", "30s edit c", "31s edit a"},
	} {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			_, err := askAbout(j, when, yes, "a", "c").Run(t.Context(), newSet(t, edit(t, j)), edits("a", "b", "c", "a"), exec.Admit(plan.NewKeyed))
			require.NoError(t, err)
			assert.ElementsMatch(t, want, j.lines, "%v", when)
		})
	}
}

func TestAQuestionWaitsForAnUnrelatedCallOnlyIfItsOwnCallDoes(t *testing.T) {
	slow := newTool(t, tool.Spec[file, string]{Name: "slow",
		Classify: func(in file) (plan.Call, error) { return plan.Writes(in.Path), nil },
		Run:      func(context.Context, file) (string, error) { time.Sleep(time.Hour); return "done", nil },
	})
	calls := append([]tool.Call{call("slow", `{"path":"z"}`)}, edits("a", "a")...)
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder} {
		for want, options := range map[string][]exec.Option{
			"1h0m0s ask a":  nil,
			"11s ask a":     {exec.Admit(plan.NewKeyed)},
			"1h0m11s ask a": {exec.Admit(plan.NewKeyed), exec.Limit(1)},
		} {
			synctest.Test(t, func(t *testing.T) {
				j := newJournal()
				_, err := askAbout(j, when, yes, "a").Run(t.Context(), newSet(t, slow, edit(t, j)), calls, options...)
				require.NoError(t, err)
				assert.Equal(t, want, j.lines[2], "the second question, with %v", when)
			})
		}
	}
}

func TestAnswers(t *testing.T) {
	j := newJournal()
	p := askAbout(j, tool.AskEach, func(path string) tool.Answer { return tool.Answer{Allow: path != "b", Text: "not this one"} }, "a", "b")
	for range 2 { // a pipeline can be used in several bubbles
		synctest.Test(t, func(t *testing.T) {
			assert.Equal(t, []string{"edited a", "edit was not run: it needs approval, and was rejected (not this one). Nothing was done."},
				texts(run(t, p, newSet(t, edit(t, j)), edits("a", "b")...)))
		})
	}
}

// An answer for the session also answers the questions that wait, but not those about a tool that has replaced this one.
func TestAnswerForTheSession(t *testing.T) {
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			p := askAbout(j, when, func(string) tool.Answer { return tool.Answer{Allow: true, Session: true} }, "a", "b", "c")
			set := newSet(t, edit(t, j))
			run(t, p, set, edits("a", "b")...)
			run(t, p, set, edits("c")...)
			assert.ElementsMatch(t, []string{"0s ask a", "10s edit a", "10s edit b", "11s edit c"}, j.lines)
			require.NoError(t, set.Swap([]string{"edit"}, edit(t, j)))
			run(t, p, set, edits("c")...)
			assert.Contains(t, j.lines, "12s ask c")
		})
	}
}

func TestQuestionsWithoutAnAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		approve func(context.Context, tool.Question) (tool.Answer, error)
		code    tool.Code
		says    string
	}{
		"error": {func(context.Context, tool.Question) (tool.Answer, error) {
			return tool.Answer{Allow: true}, errors.New("no terminal")
		},
			tool.ApprovalUnavailable, "nobody has given it (no terminal). Nothing was done."},
		"panic": {func(context.Context, tool.Question) (tool.Answer, error) { panic("no terminal") }, tool.ApprovalUnavailable, "(panic: no terminal)"},
		"deadline": {func(ctx context.Context, _ tool.Question) (tool.Answer, error) {
			_, _ = takes(time.Hour)(ctx)
			return tool.Answer{Allow: true}, nil
		}, tool.ApprovalUnavailable, "(it timed out after 1m0s)"},
	} {
		for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
			synctest.Test(t, func(t *testing.T) {
				slow := newTool(t, tool.Spec[file, string]{Name: "edit", Timeout: time.Minute, Run: read})
				p := askAbout(newJournal(), when, yes, "a")
				p.Approve = c.approve
				for _, message := range [][]tool.Call{edits("a"), edits("a", "b")} {
					r := run(t, p, newSet(t, slow), message...)[0]
					assert.Equal(t, c.code, r.Code, "%s %v", name, when)
					assert.Contains(t, r.Text(), c.says, name)
				}
			})
		}
	}
}

func TestCancelWhileAQuestionIsOpen(t *testing.T) {
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			p := askAbout(j, when, yes, "a", "b")
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			results, err := p.Run(ctx, newSet(t, edit(t, j)), edits("a", "b"))
			require.ErrorIs(t, err, context.DeadlineExceeded)
			for _, r := range results {
				assert.False(t, r.Code.MayHaveRun(), r.Text())
			}
			assert.Equal(t, 5*time.Second, time.Since(j.start))
			run(t, p, newSet(t, edit(t, j)), edits("a")...)
			assert.Equal(t, []string{"0s ask a", "5s ask a", "15s edit a"}, j.lines, "the next question can be asked")
		})
	}
}

// A slowCancel stretches the moment in which a context is done, but those derived from it are not.
// They follow when spread is closed.
type slowCancel struct {
	context.Context
	spread chan struct{}
}

func (c slowCancel) Done() <-chan struct{} {
	if c.Err() != nil {
		return c.Context.Done()
	}
	return c.spread
}

func TestNobodyIsAskedWhileACancelSpreads(t *testing.T) {
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			p := askAbout(j, when, yes, "a", "b")
			approve := p.Approve
			p.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
				return approve(ctx, q) // so that the open question is the first to learn of the cancel
			}
			spread := make(chan struct{})
			time.AfterFunc(6*time.Second, func() { close(spread) })
			results, err := p.Run(slowCancel{ctx, spread}, newSet(t, edit(t, j)), edits("a", "b"))
			assert.Equal(t, []string{"0s ask a"}, j.lines, "%v", when)
			require.ErrorIs(t, err, context.DeadlineExceeded)
			assert.Equal(t, tool.NotRun, results[1].Code, "%v", when)
			assert.Contains(t, results[1].Text(), "deadline", "%v", when)
		})
	}
}

// A halfDetached is a host's own context.WithoutCancel, which still has the error of its parent.
type halfDetached struct{ context.Context }

func (halfDetached) Done() <-chan struct{} { return nil }

func TestQuestionsAreAskedIfTheContextIsNeverDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		p := askAbout(j, tool.AskEach, yes, "a")
		_, err := p.Run(halfDetached{ctx}, newSet(t, edit(t, j)), edits("a"))
		require.NoError(t, err)
		assert.Equal(t, []string{"0s ask a", "10s edit a"}, j.lines)
	})
}

// Only the question of the call ends. A call that was cancelled before is not asked about.
func TestCancelOfOneCallWhileItsQuestionIsOpen(t *testing.T) {
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			l, err := askAbout(j, when, yes, "a", "b", "c").Open(t.Context(), newSet(t, edit(t, j)))
			require.NoError(t, err)
			_, err = l.Submit(edits("a", "b", "c"), nil)
			require.NoError(t, err)
			time.Sleep(5 * time.Second)
			l.Cancel(1, errors.New("not needed"))
			l.Cancel(0, errors.New("not needed"))
			require.NoError(t, l.Close())
			assert.Equal(t, []string{"0s ask a", "5s ask c", "15s edit c"}, j.lines, "%v", when)
		})
	}
}

// What was true when a call was approved can have changed when it starts.
func TestPolicyIsAskedAgainAfterAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		p := askAbout(j, tool.AskEach, yes, "a")
		policy := p.Policy
		p.Policy = func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if time.Since(j.start) > 5*time.Second {
				return tool.Verdict{Reason: "the repository is frozen"}, nil
			}
			return policy(ctx, c)
		}
		assert.Equal(t, []string{"edit was not run: it is not allowed (the repository is frozen). Nothing was done."}, texts(run(t, p, newSet(t, edit(t, j)), edits("a")...)))
		assert.Equal(t, []string{"0s ask a"}, j.lines)
	})
}

// Nobody is asked while a call holds claims that others wait for.
func TestNoQuestionAfterAWaitForClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, domain := newJournal(), exec.NewDomain()
		p := askAbout(j, tool.AskEach, yes)
		set := newSet(t, edit(t, j))
		other := make(chan struct{})
		go func() {
			defer close(other)
			_, err := new(tool.Pipeline).Run(t.Context(), set, edits("a"), exec.In(domain))
			assert.NoError(t, err)
		}()
		synctest.Wait()
		p.Policy = func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			if time.Since(j.start) > 0 {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		}
		results, err := p.Run(t.Context(), set, edits("a"), exec.In(domain))
		require.NoError(t, err)
		assert.Equal(t, []string{"edit was not run: it is not allowed (it needs approval now; call it again). Nothing was done."}, texts(results))
		<-other
	})
}

func TestMiddleware(t *testing.T) {
	var made int
	say := func(what string) tool.Middleware {
		return func(next tool.Handler) tool.Handler {
			made++
			return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
				r, err := next(ctx, c)
				r.Content = append(r.Content, tool.Block{Text: what})
				return r, err
			}
		}
	}
	p := &tool.Pipeline{Middleware: []tool.Middleware{say("outer"), say("inner")}}
	assert.Equal(t, []string{"done\ninner\nouter", "done\ninner\nouter"}, texts(run(t, p, newSet(t, free(t, "t", done)), calls("t", "t")...)))
	assert.Equal(t, 2, made, "middleware can keep state for all calls")
}

func TestTimeoutAsMiddleware(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &tool.Pipeline{Middleware: []tool.Middleware{Timeout(time.Second)}}
		results := run(t, p, newSet(t, free(t, "hangs", takes(time.Hour)), free(t, "quick", done)), calls("hangs", "quick")...)
		assert.Equal(t, []string{"hangs did not finish in time. It may have had an effect: check before you try again.", "done"}, texts(results))
	})
}

func TestLogShowsNoSecrets(t *testing.T) {
	var out bytes.Buffer
	p := &tool.Pipeline{Middleware: []tool.Middleware{tool.Log(slog.New(slog.NewTextHandler(&out, nil)))}}
	fetch := newTool(t, tool.Spec[file, string]{Name: "fetch", Run: func(_ context.Context, in file) (string, error) {
		if in.Path == "panic" {
			panic("SECRET")
		}
		return "SECRET", fmt.Errorf("get http://host/?token=SECRET: refused")
	}})
	run(t, p, newSet(t, fetch), call("fetch", `{"path":"SECRET"}`), call("fetch", `{"path":"panic"}`))
	assert.Contains(t, out.String(), "tool=fetch")
	assert.Contains(t, out.String(), "code=PANICKED")
	assert.NotContains(t, out.String(), "SECRET")
}

// A review sees the results in the model's order, whichever came first.
func TestReview(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen []string
		p := &tool.Pipeline{Review: func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
			seen = append(seen, c.Call.Name)
			switch c.Call.Name {
			case "quick":
				r.Notes = append(r.Notes, tool.Note{Source: "policy", Content: []tool.Block{{Text: "mind the style guide"}}})
				return r, nil
			case "secret":
				return r, errors.New("it has a password in it")
			}
			panic("no rule")
		}}
		results := run(t, p, newSet(t, free(t, "slow", takes(time.Second)), free(t, "quick", done), free(t, "secret", done)), calls("slow", "quick", "secret", "unknown")...)
		assert.Equal(t, []string{"slow", "quick", "secret"}, seen)
		assert.Equal(t, []tool.Code{tool.Withheld, "", tool.Withheld, tool.UnknownTool}, codes(results))
		assert.Equal(t, "mind the style guide", results[1].Notes[0].Content[0].Text)
		assert.Equal(t, "secret has run, but its result is withheld (it has a password in it). It may have had an effect: check before you try again.", results[2].Text())
		assert.Empty(t, results[2].Value)
	})
}

// Programs read the value of a result. It must not have what a review has removed for the model.
func TestReviewThatChangesTheContent(t *testing.T) {
	for path, want := range map[string]string{"keep": `"done"`, "redact": "", "both": `"redacted"`} {
		p := &tool.Pipeline{Review: func(_ context.Context, _ *tool.Invocation, r tool.Result) (tool.Result, error) {
			if path != "keep" {
				r.Content = tool.Text("redacted").Content
			}
			if path == "both" {
				r.Value = []byte(`"redacted"`)
			}
			return r, nil
		}}
		assert.Equal(t, want, string(run(t, p, newSet(t, free(t, "read", done)), calls("read")...)[0].Value), path)
	}
}

func TestT6AReviewCanNeitherDenyARunNorSpoilTheLog(t *testing.T) {
	for _, reviewed := range []tool.Result{
		{Code: tool.Denied},
		{Code: tool.Denied, Content: tool.Text(" ").Content},
		{Code: tool.Pending, Pending: &tool.PendingCall{Question: "q"}},
		{Meta: []byte("{")},
	} {
		p := &tool.Pipeline{Review: func(context.Context, *tool.Invocation, tool.Result) (tool.Result, error) { return reviewed, nil }}
		r := stored(t, run(t, p, newSet(t, free(t, "pay", done)), calls("pay")...))[0]
		assert.Equal(t, tool.Withheld, r.Code)
		assert.True(t, r.IsError)
		assert.Nil(t, r.Pending)
		assert.Contains(t, r.Text(), "pay has run")
	}
}

func TestObserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := []*journal{newJournal(), newJournal(), newJournal()}
		p := askAbout(newJournal(), tool.AskEach, yes, "b")
		p.Observe = func(_ context.Context, e tool.Event) error {
			what := string(e.Stage)
			if e.Stage == tool.Waiting {
				what += " for " + e.Wait.String()
			}
			j[e.Call.Index].add("%s", what)
			return nil
		}
		_, err := p.Run(t.Context(), newSet(t, edit(t, newJournal())), edits("a", "a", "b"), exec.Admit(plan.NewKeyed))
		require.NoError(t, err)
		assert.Equal(t, []string{"0s started", "1s settled", "1s committed"}, j[0].lines)
		assert.Equal(t, []string{"0s waiting for call 1 (write a)", "1s waiting for a permit", "1s started", "2s settled", "2s committed"}, j[1].lines)
		assert.Equal(t, []string{"0s waiting for its approval", "0s asked", "10s answered", "10s waiting for a permit", "10s started", "11s settled", "11s committed"}, j[2].lines)
	})
}

// Without a log, no other body starts. What has run says so.
func TestObserverThatFails(t *testing.T) {
	full := errors.New("disk full")
	for _, stage := range []tool.Stage{tool.Waiting, tool.Asked, tool.Answered, tool.Started, tool.Settled, tool.Committed} {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			p := askAbout(newJournal(), tool.AskEach, yes, "b")
			p.Observe = func(_ context.Context, e tool.Event) error {
				if e.Stage == stage {
					return full
				}
				return nil
			}
			results, err := p.Run(t.Context(), newSet(t, edit(t, j)), edits("a", "b", "a", "c"))
			require.ErrorIs(t, err, full, stage)
			ran := 0
			for _, r := range results {
				if r.Code.MayHaveRun() {
					ran++
				}
			}
			assert.Len(t, j.lines, ran, stage)
			if stage != tool.Answered { // the answer comes after 10s, when the others have run
				assert.NotContains(t, j.lines, "1s edit a", stage)
			}
		})
	}
}

func TestAWaitThatCannotBeRecordedStopsItsMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
			if e.Stage == tool.Waiting {
				return assert.AnError
			}
			return nil
		}}
		results, err := p.Run(t.Context(), newSet(t, edit(t, newJournal())), edits("a", "a"))
		assert.ErrorIs(t, err, assert.AnError)
		assert.Equal(t, tool.NotRun, results[1].Code)
	})
}
