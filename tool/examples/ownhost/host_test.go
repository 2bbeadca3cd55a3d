package main

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
)

func Example() {
	main()
	// Unordered output:
	// [shop] Allow edit("list", ", oat milk")? "bread" becomes "bread, oat milk"
	// [shop] Allow edit("list", ", tea")? "bread, oat milk" becomes "bread, oat milk, tea"
	// [shop] ended: edit("list", ", oat milk")
	// [shop] ended: edit("list", ", tea")
	// [shop] ended: read("list", "")
	// [shop] ended: review("", "check")
	// [shop] answer: bread, oat milk, tea
	// [chat] Are you there?
	// [chat] ended: ask_user("", "Are you there?")
	// [chat] answer: yes
	// [shop] hook: list has changed
	// [shop] hook: list has changed
	// [treat] not run: edit("list", ", candy")
	// [treat] answer: The call did not run: a hook forbids candy
}

var (
	read         = script["check"][0]
	edit         = script["shop"][0]
	question     = script["chat"][0]
	askingReview = Call{"review", Args{Text: "chat"}}
)

func newWorkspace(t *testing.T) Workspace {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	require.NoError(t, root.WriteFile("list", []byte("bread"), 0o666))
	return Workspace{root: root, domain: exec.NewDomain()}
}

// join returns a conversation whose user takes so long for each yes.
func join(w Workspace, hesitation time.Duration) *Conversation {
	ask := func(ctx context.Context, _ string) (string, error) {
		select {
		case <-time.After(hesitation):
			return "yes", nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	return newConversation(w, scriptedModel, User{Ask: ask, Show: func(string) {}})
}

// slowDown makes a tool wait before its work, and run with a new context.
func (c *Conversation) slowDown(name string, by time.Duration) {
	tool := c.tools[name]
	run := tool.Run
	tool.Run = func(_ context.Context, in Args) (string, error) {
		time.Sleep(by)
		return run(context.Background(), in)
	}
	c.tools[name] = tool
}

func (c *Conversation) declare(name string, claims plan.Call) {
	tool := c.tools[name]
	tool.Claims = func(Args) plan.Call { return claims }
	c.tools[name] = tool
}

func texts(results []Result) (all []string) {
	for _, r := range results {
		all = append(all, r.Text)
	}
	return all
}

func (c *Conversation) send(t *testing.T, calls ...Call) (results []string, took time.Duration) {
	start := time.Now()
	got, err := c.dispatch(t.Context(), calls)
	assert.NoError(t, err)
	return texts(got), time.Since(start)
}

func TestWaitingForAPersonDelaysNoOtherConversation(t *testing.T) {
	for _, waiting := range []Call{question, edit, askingReview} {
		synctest.Test(t, func(t *testing.T) {
			w, waited := newWorkspace(t), make(chan time.Duration)
			go func() {
				_, took := join(w, 10*time.Minute).send(t, waiting, read)
				waited <- took
			}()
			synctest.Wait()
			results, took := join(w, 0).send(t, edit, read)
			assert.Equal(t, []string{"edited", "bread, milk"}, results)
			assert.Zero(t, took, waiting)
			assert.Equal(t, 10*time.Minute, <-waited)
		})
	}
}

// This is also the control for the test above.
func TestAnExclusiveCallHoldsUpOnlyItsWorkspace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorkspace(t)
		asking := join(w, 10*time.Minute)
		asking.declare("ask_user", plan.Call{})
		go asking.send(t, question)
		synctest.Wait()
		_, elsewhere := join(newWorkspace(t), 0).send(t, read)
		_, here := join(w, 0).send(t, read)
		assert.Zero(t, elsewhere)
		assert.Equal(t, 10*time.Minute, here)
		synctest.Wait()
	})
}

func TestAReviewerWithANewContextSeesTheEarlierEdits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := join(newWorkspace(t), 0)
		c.slowDown("edit", time.Minute)
		c.slowDown("review", time.Second)
		c.declare("read", plan.Call{}) // it would wait for a parent that holds anything
		answer, err := c.work(t.Context(), "shop")
		require.NoError(t, err)
		assert.Equal(t, "bread, milk, tea", answer)
	})
}

func TestACancelCanBePassedOnToANewContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, start := join(newWorkspace(t), time.Hour), time.Now()
		review := c.tools["review"]
		run := review.Run
		review.Run = func(ctx context.Context, in Args) (string, error) {
			own, cancel := context.WithCancel(context.Background())
			defer cancel()
			stop := context.AfterFunc(ctx, cancel)
			defer stop()
			return run(own, in)
		}
		c.tools["review"] = review
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		results, _ := c.dispatch(ctx, []Call{read, askingReview})
		assert.Equal(t, []string{"bread", "context canceled"}, texts(results))
		assert.Equal(t, time.Minute, time.Since(start))
	})
}

func TestReadersNeedTheirKeysBeforeWriters(t *testing.T) {
	for withoutKeys, want := range map[string]string{"edit": "bread, milk", "read": "bread"} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 0)
			c.slowDown("edit", time.Second)
			c.declare(withoutKeys, plan.Call{ConcurrencySafe: withoutKeys == "read"})
			results, _ := c.send(t, edit, read)
			assert.Equal(t, want, results[1])
		})
	}
}

func TestResultsAreKeptAfterACancel(t *testing.T) {
	const (
		notRun    = "The call did not run: context canceled"
		abandoned = "The call did not stop in time, and may still have an effect."
	)
	for after, want := range map[time.Duration][]string{
		time.Second:      {notRun, notRun, notRun}, // during the first approval
		90 * time.Second: {"edited", abandoned, notRun},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 2*time.Second)
			c.slowDown("edit", time.Minute)
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(after, cancel)
			_, err := c.work(ctx, "shop")
			assert.ErrorIs(t, err, context.Canceled)
			assert.Equal(t, want, texts(c.history))
			time.Sleep(time.Hour)
		})
	}
}

func TestProgressIsShownAsSoonAsACallEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, shown, start := join(newWorkspace(t), 10*time.Minute), make(chan string, 3), time.Now()
		c.user.Show = func(text string) { shown <- time.Since(start).String() + " " + text }
		c.send(t, askingReview, read)
		assert.Equal(t, `0s ended: read("list", "")`, <-shown)
	})
}

func TestTheEndOfARefusedCallIsShownToo(t *testing.T) {
	c := join(newWorkspace(t), 0)
	var shown []string
	c.user.Show = func(text string) { shown = append(shown, text) }
	c.send(t, Call{Name: "nope"})
	assert.Equal(t, []string{`not run: nope("", "")`}, shown)
}

func TestSubAgentsAskOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, took := join(newWorkspace(t), time.Minute).send(t, askingReview, askingReview)
		assert.Equal(t, 2*time.Minute, took)
	})
}

func TestARefusedCallFailsAndChangesNothing(t *testing.T) {
	for want, askErr := range map[string]error{"rejected": nil, "hung up": errors.New("hung up")} {
		c := join(newWorkspace(t), 0)
		c.user.Ask = func(context.Context, string) (string, error) { return "no", askErr }
		results, _ := c.send(t, edit, Call{Name: "nope"}, Call{"read", Args{Path: "../list"}}, read)
		assert.Contains(t, results[0], want)
		assert.Equal(t, `The call did not run: there is no tool "nope"`, results[1])
		assert.Contains(t, results[2], "escapes")
		assert.Equal(t, "bread", results[3])
	}
}

func TestAReviewerThatLoopsOrSaysNothingFails(t *testing.T) {
	for want, calls := range map[string][]Call{"after 100 steps": {read}, "without an answer": nil} {
		c := join(newWorkspace(t), 0)
		c.model = func(context.Context, string, []Result) ([]Call, string, error) { return calls, " ", nil }
		results, _ := c.send(t, askingReview)
		assert.Contains(t, results[0], want)
	}
}

func TestAnUnknownToolDelaysNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := join(newWorkspace(t), 0)
		c.slowDown("read", time.Minute)
		_, took := c.send(t, read, Call{Name: "nope"}, read)
		assert.Equal(t, time.Minute, took)
	})
}
