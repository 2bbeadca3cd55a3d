package tool_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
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

// A chore is the argument of the tools "change" and "look".
type chore struct {
	Key     string `json:"key"`
	Seconds int    `json:"seconds,omitempty"`
	Fails   bool   `json:"fails,omitempty"`
}

func choreTools(t require.TestingT) *tool.Set {
	work := func(ctx context.Context, in chore) (string, error) {
		text, err := takes(time.Duration(in.Seconds) * time.Second)(ctx)
		if in.Fails {
			return "", errors.New("it broke")
		}
		return text, err
	}
	change := func(in chore) (plan.Call, error) { return plan.Writes(in.Key), nil }
	look := func(in chore) (plan.Call, error) { return plan.Reads(in.Key), nil }
	return newSet(t,
		newTool(t, tool.Spec[chore, string]{Name: "change", Classify: change, Run: work}),
		newTool(t, tool.Spec[chore, string]{Name: "look", Classify: look, Run: work}),
		newTool(t, tool.Spec[none, string]{Name: "undeclared", Run: func(ctx context.Context, _ none) (string, error) {
			return done(ctx)
		}}))
}

func changing(id, key string, seconds int) tool.Call {
	return tool.Call{ID: id, Name: "change", Arguments: fmt.Sprintf(`{"key":%q,"seconds":%d}`, key, seconds)}
}

func breaking(id, key string, seconds int) tool.Call {
	c := changing(id, key, seconds)
	c.Arguments = `{"fails":true,` + c.Arguments[1:]
	return c
}

// A talk is an Async in a bubble, which describes results as "5s id" or "5s id CODE".
type talk struct {
	*tool.Async
	t      *testing.T
	tools  *tool.Set
	cancel context.CancelFunc
	began  time.Time
}

func inTalk(t *testing.T, p *tool.Pipeline, test func(*testing.T, talk), opts ...exec.Option) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		tools := choreTools(t)
		running, err := p.OpenAsync(ctx, tools, opts...)
		require.NoError(t, err)
		defer running.Close()
		defer cancel()
		test(t, talk{running, t, tools, cancel, time.Now()})
	})
}

func (c talk) start(calls ...tool.Call) { require.NoError(c.t, c.Start(calls)) }

func (c talk) describe(finished []tool.Finished) (lines []string) {
	for _, f := range finished {
		line := fmt.Sprint(time.Since(c.began), " ", f.Call.ID, " ", f.Result.Code)
		lines = append(lines, strings.TrimSpace(line))
	}
	return lines
}

func (c talk) wait(calls ...tool.Call) []string { return c.describe(c.Wait(c.t.Context(), calls...)) }

// drain takes each result as it comes.
func (c talk) drain() (lines []string) {
	for c.Len() > 0 {
		lines = append(lines, c.wait()...)
	}
	return lines
}

func TestT18OnlyConflictingCallsWaitAcrossMessages(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		c.start(changing("build", "app", 300))
		c.start(changing("test", "app", 60), tool.Call{ID: "typo", Name: "change", Arguments: `{"kye":"app"}`})
		c.start(changing("deploy", "app", 1), tool.Call{ID: "unknown", Name: "wait"}, changing("other", "b", 2))
		assert.Equal(t, 6, c.Len())
		assert.Equal(t, []string{
			"0s typo INVALID_ARGUMENTS", "0s unknown UNKNOWN_TOOL", "2s other", "5m0s build", "6m0s test", "6m1s deploy",
		}, c.drain())
	})
}

func TestAnUndeclaredAsyncCallHoldsUpAllLaterOnes(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		c.start(changing("build", "app", 300), tool.Call{ID: "alone", Name: "undeclared"})
		c.start(changing("other", "b", 1))
		assert.Equal(t, []string{"5m0s build", "5m0s alone", "5m1s other"}, c.drain())
	})
}

func TestWaitEndsWithItsCallsOrItsContext(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		assert.Empty(t, c.wait(), "no call is open")
		a, b := changing("a", "a", 1), changing("b", "b", 5)
		c.start(a, b, changing("c", "c", 9), changing("d", "d", 20))
		assert.Equal(t, []string{"5s a", "5s b"}, c.wait(b))
		assert.Equal(t, []string{"9s c"}, c.wait(a, b), "it waits for a result that is new")

		patience, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		assert.Empty(t, c.Wait(patience))
		rest, err := c.Close()
		require.NoError(t, err)
		assert.Equal(t, []string{"20s d"}, c.describe(rest))
		assert.ErrorIs(t, c.Start([]tool.Call{a}), exec.ErrClosed)
		assert.Zero(t, c.Len())
	})
}

func TestTwoWaitsShareOneResult(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		c.start(changing("a", "a", 1))
		var first, second []string
		var waits sync.WaitGroup
		waits.Go(func() { first = c.wait() })
		waits.Go(func() { second = c.wait() })
		waits.Wait()
		assert.Equal(t, []string{"1s a"}, append(first, second...))
	})
}

func TestT19AnAsyncResultIsReviewedAndShortenedBeforeTheNextCall(t *testing.T) {
	var stages []string
	p := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			stages = append(stages, "policy "+c.Call.ID)
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Review: func(_ context.Context, c *tool.Invocation, _ tool.Result) (tool.Result, error) {
			stages = append(stages, "review "+c.Call.ID)
			return tool.Text(strings.Repeat("x", 5000)), nil
		},
		Budget: tool.Budget{Result: 1000},
	}
	inTalk(t, p, func(t *testing.T, c talk) {
		c.start(changing("slow", "a", 9), changing("first", "b", 1), changing("second", "b", 1))
		finished, err := c.Close()
		require.NoError(t, err)
		assert.Contains(t, finished[0].Result.Text(), "of its 5000 bytes are shown")
		want := "policy slow, policy first, review first, policy second, review second, review slow"
		assert.Equal(t, want, strings.Join(stages, ", "))
	})
}

func TestT19CallsAfterACancelGetResults(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		c.start(changing("runs", "a", 9), changing("queued", "a", 1))
		time.Sleep(time.Second)
		c.cancel()
		c.start(changing("late", "b", 1))
		rest, err := c.Close()
		assert.ErrorIs(t, err, context.Canceled)
		assert.ElementsMatch(t, []string{"1s runs CANCELLED", "1s queued NOT_RUN", "1s late NOT_RUN"}, c.describe(rest))
	})
}

func TestT19CallsGetResultsWhenObserveFails(t *testing.T) {
	errDisk := errors.New("the disk is full")
	for stage, want := range map[tool.Stage]string{
		tool.Started: "NOT_RUN", tool.Settled: "WITHHELD", tool.Committed: "WITHHELD",
	} {
		p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
			if e.Stage == stage && e.Call.Call.ID == "a" {
				return errDisk
			}
			return nil
		}}
		inTalk(t, p, func(t *testing.T, c talk) {
			c.start(changing("a", "a", 0), changing("queued", "a", 1))
			assert.ElementsMatch(t, []string{"0s a " + want, "0s queued NOT_RUN"}, c.drain())
			assert.ErrorIs(t, c.Start([]tool.Call{changing("late", "b", 1)}), errDisk)
			assert.Equal(t, []string{"0s late NOT_RUN"}, c.drain())
			_, err := c.Close()
			assert.ErrorIs(t, err, errDisk)
		})
	}
}

func TestStartReportsAnAbandonedBody(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		deaf := func(context.Context, none) (string, error) { return takes(time.Minute)(t.Context()) }
		hang := newTool(t, tool.Spec[none, string]{Name: "hang", Run: deaf, RunTimeout: time.Second})
		require.NoError(t, c.tools.Swap(nil, hang))
		c.start(tool.Call{ID: "a", Name: "hang"})
		assert.Equal(t, []string{"2s a ABANDONED"}, c.drain())
		assert.IsType(t, new(exec.AbandonedError), c.Start([]tool.Call{changing("late", "b", 1)}))
		assert.Equal(t, []string{"2s late NOT_RUN"}, c.drain())
	}, exec.GracePeriod(time.Second))
}

func TestT20AFailureSkipsWhatWasAskedForBeforeItWasRead(t *testing.T) {
	inTalk(t, &tool.Pipeline{SkipDependents: true}, func(t *testing.T, c talk) {
		c.start(breaking("test", "app", 10), changing("other", "b", 1))
		assert.Equal(t, []string{"1s other"}, c.wait())
		c.start(changing("early", "app", 1), tool.Call{ID: "look", Name: "look", Arguments: `{"key":"app"}`})
		time.Sleep(time.Minute)
		unread := changing("unread", "app", 1) // the failure is there, but Wait has not returned it
		c.start(unread)
		finished := c.Wait(t.Context(), unread)
		assert.Equal(t, []string{"1m1s test", "1m1s early NOT_RUN", "1m1s look", "1m1s unread NOT_RUN"}, c.describe(finished))
		assert.Contains(t, finished[3].Result.Text(), "it may depend on call test, change, which did not succeed")

		c.start(changing("informed", "app", 1))
		assert.Equal(t, []string{"1m2s informed"}, c.drain())
	})
}

// The model has read the failure by the time another one is noted, but had not when it made the call.
func TestT20AFailureIsKeptForACallThatStillWaits(t *testing.T) {
	inTalk(t, &tool.Pipeline{SkipDependents: true}, func(t *testing.T, c talk) {
		both := newTool(t, tool.Spec[none, string]{
			Name:     "both",
			Classify: func(none) (plan.Call, error) { return plan.Writes("a", "b"), nil },
			Run:      func(ctx context.Context, _ none) (string, error) { return done(ctx) },
		})
		require.NoError(t, c.tools.Swap(nil, both))
		c.start(changing("slow", "a", 9), breaking("first", "b", 1), tool.Call{ID: "both", Name: "both"}, breaking("second", "c", 2))
		assert.Equal(t, []string{"1s first", "2s second", "9s slow", "9s both NOT_RUN"}, c.drain())

		c.start(changing("slow", "a", 9), breaking("first", "b", 1), tool.Call{ID: "both", Name: "both"})
		assert.Equal(t, []string{"10s first"}, c.wait())
		c.start(breaking("informed", "c", 1))
		assert.Equal(t, []string{"11s informed", "18s slow", "18s both NOT_RUN"}, c.drain())
	})
}

func TestT20ASkippedChangeIsAFailureOfItsOwn(t *testing.T) {
	inTalk(t, &tool.Pipeline{SkipDependents: true}, func(t *testing.T, c talk) {
		c.start(changing("build", "app", 300))
		c.start(tool.Call{ID: "typo", Name: "change"}, changing("first", "app", 1))
		assert.Equal(t, []string{"0s typo INVALID_ARGUMENTS"}, c.wait())
		c.start(changing("second", "app", 1))
		finished, _ := c.Close()
		assert.Equal(t, []string{"5m0s build", "5m0s first NOT_RUN", "5m0s second NOT_RUN"}, c.describe(finished))
		assert.Contains(t, finished[2].Result.Text(), "call first, change")
	})
}

func TestT20FailuresCountInTheModelsOrder(t *testing.T) {
	inTalk(t, &tool.Pipeline{SkipDependents: true}, func(t *testing.T, c talk) {
		c.start(breaking("slow", "a", 9), changing("next", "a", 1), breaking("b", "b", 1), breaking("c", "c", 2))
		assert.Equal(t, []string{"1s b", "2s c", "9s slow", "9s next NOT_RUN"}, c.drain())
	})
}

func TestT20AnUnrelatedResultDoesNotRenewAFailure(t *testing.T) {
	inTalk(t, &tool.Pipeline{SkipDependents: true}, func(t *testing.T, c talk) {
		c.start(breaking("test", "app", 1), changing("first", "b", 2), changing("second", "b", 5))
		assert.Equal(t, []string{"1s test"}, c.wait())
		c.start(changing("mend", "app", 10), changing("deploy", "app", 1))
		assert.Equal(t, []string{"2s first", "7s second", "11s mend", "12s deploy"}, c.drain())
	})
}

func askAboutKeys(keys string) func(context.Context, *tool.Invocation) (tool.Verdict, error) {
	return func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if strings.Contains(keys, c.Class.Claims[0].Key) {
			return tool.Verdict{Action: tool.Ask}, nil
		}
		return tool.Verdict{Action: tool.Allow}, nil
	}
}

func TestAnAsyncQuestionDoesNotWaitForUnrelatedCalls(t *testing.T) {
	var asked []string
	p := &tool.Pipeline{SkipDependents: true, Policy: askAboutKeys("q r")}
	p.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
		asked = append(asked, q.Call.Call.ID)
		return tool.Answer{Allow: q.Call.Call.ID != "rejected", Session: true}, nil
	}
	inTalk(t, p, func(t *testing.T, c talk) {
		c.start(changing("build", "app", 300), changing("deploy", "app", 1), changing("always", "q", 1))
		c.start(changing("allowed", "q", 1))
		assert.Equal(t, []string{"1s always", "2s allowed", "5m0s build", "5m1s deploy"}, c.drain())
		assert.Equal(t, []string{"always"}, asked)

		// After a rejection, "always" does not cover a later call of that message.
		c.start(changing("busy", "r", 5))
		c.start(tool.Call{ID: "rejected", Name: "look", Arguments: `{"key":"q"}`}, changing("again", "r", 1))
		c.start(changing("next", "r", 1))
		c.drain()
		assert.Equal(t, []string{"always", "rejected", "again"}, asked)
	})
}

func TestAnAsyncQuestionCannotBePostponed(t *testing.T) {
	p := &tool.Pipeline{Policy: askAboutKeys("q")}
	p.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
		switch q.Call.Call.ID {
		case "postponed":
			return tool.Answer{}, tool.ErrPending
		case "wrong":
			return tool.Answer{Result: new(tool.Text("a result"))}, nil
		}
		return tool.Answer{Allow: true}, nil
	}
	inTalk(t, p, func(t *testing.T, c talk) {
		c.start(changing("postponed", "q", 0), changing("wrong", "q", 0), changing("later", "q", 0))
		finished, err := c.Close()
		require.NoError(t, err)
		want := []string{"0s postponed APPROVAL_UNAVAILABLE", "0s wrong APPROVAL_UNAVAILABLE", "0s later"}
		assert.Equal(t, want, c.describe(finished))
		assert.Contains(t, finished[0].Result.Text(), "cannot be postponed")
	})
}

func TestAPausedSubAgentStopsOnlyCallsThatHaveNotReadOfIt(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		inner := &tool.Pipeline{Policy: askAboutKeys("q")}
		inner.Approve = func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending }
		delegate := newTool(t, tool.Spec[none, string]{Name: "delegate", MakesCalls: true,
			Run: func(ctx context.Context, _ none) (string, error) {
				_, err := inner.Run(ctx, c.tools, []tool.Call{changing("inner", "q", 0)})
				return "", err
			}})
		require.NoError(t, c.tools.Swap(nil, delegate))
		c.start(tool.Call{ID: "sub", Name: "delegate"})
		c.start(changing("unread", "q", 0))
		finished := c.Wait(t.Context(), tool.Call{ID: "unread"})
		assert.Equal(t, []string{"0s sub", "0s unread NOT_RUN"}, c.describe(finished))
		assert.Contains(t, finished[1].Result.Text(), "must follow call sub, delegate")
		c.start(changing("informed", "q", 0))
		assert.Equal(t, []string{"0s informed"}, c.drain())
	})
}

func TestOpenAsyncRefusesWhatItCannotHonour(t *testing.T) {
	browser := newTool(t, tool.Spec[none, string]{Name: "print", External: true})
	keyed := func() plan.Admission { return plan.NewKeyed() }
	for _, c := range []struct {
		askWhen tool.AskWhen
		tools   []*tool.Tool
		opts    []exec.Option
		err     string
	}{
		{askWhen: tool.AskFirst, err: "use AskEach"},
		{askWhen: tool.AskInOrder, err: "use AskEach"},
		{tools: []*tool.Tool{browser}, err: "print: an external tool"},
		{opts: []exec.Option{exec.Admit(plan.NewWaves)}, err: "plan.NewKeyed"},
		{opts: []exec.Option{exec.Admit(plan.NewSerial)}, err: "plan.NewKeyed"},
		{opts: []exec.Option{exec.Flush(func(context.Context) error { return nil })}, err: "exec.Flush"},
		{opts: []exec.Option{exec.Limit(0)}, err: "limit 0"},
		{opts: []exec.Option{exec.Admit(keyed)}},
		{opts: []exec.Option{exec.Limit(1)}},
	} {
		p := &tool.Pipeline{AskWhen: c.askWhen}
		running, err := p.OpenAsync(t.Context(), newSet(t, c.tools...), c.opts...)
		if c.err != "" {
			assert.ErrorContains(t, err, c.err)
			continue
		}
		require.NoError(t, err)
		_, err = running.Close()
		assert.NoError(t, err)
	}

	p := &tool.Pipeline{Approve: func(context.Context, tool.Question) (tool.Answer, error) {
		return tool.Answer{Result: new(tool.Text("printed"))}, nil
	}}
	inTalk(t, p, func(t *testing.T, c talk) {
		require.NoError(t, c.tools.Swap(nil, browser))
		c.start(tool.Call{ID: "a", Name: "print"})
		assert.Equal(t, []string{"0s a NOT_RUN"}, c.drain())
	})
}

func TestStartRefusesIDsThatCannotBeToldApart(t *testing.T) {
	inTalk(t, new(tool.Pipeline), func(t *testing.T, c talk) {
		c.start(changing("open", "a", 1))
		for id, want := range map[string]string{"": "call 2 has no ID", "new": `call 2 has the ID "new"`, "open": `"open"`} {
			assert.ErrorContains(t, c.Start([]tool.Call{changing("new", "b", 0), changing(id, "b", 0)}), want)
		}
		assert.Equal(t, []string{"1s open"}, c.drain())
		c.start(changing("open", "a", 1)) // that call is forgotten
	})
}

func TestT21MemoryDoesNotGrowWithTheConversation(t *testing.T) {
	// The runtime fills caches for each processor, which would look like growth on a large machine.
	processors := runtime.GOMAXPROCS(1)
	defer runtime.GOMAXPROCS(processors)

	p := &tool.Pipeline{SkipDependents: true, Policy: askAboutKeys("q")}
	p.Approve = func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, nil }
	p.Observe = func(context.Context, tool.Event) error { return nil }
	inTalk(t, p, func(t *testing.T, c talk) {
		sent := 0
		sendMessage := func() {
			sent++
			key := fmt.Sprint("key", sent)
			c.start(breaking("a", key, 1), changing("b", key, 1), changing("c", "q", 1), changing("d", key+"d", 1))
			c.drain()
			synctest.Wait()
		}
		// A plan.Queue forgets its calls in batches, so the heap rises and falls every few messages.
		lowestHeap := func() int {
			lowest := math.MaxInt
			for range 40 {
				sendMessage()
				runtime.GC()
				var stats runtime.MemStats
				runtime.ReadMemStats(&stats)
				lowest = min(lowest, int(stats.HeapAlloc))
			}
			return lowest
		}

		const messages = 3000
		early := lowestHeap()
		for range messages {
			sendMessage()
		}
		growth := lowestHeap() - early
		assert.Less(t, growth, 30*messages, "bytes")
	}, exec.In(exec.NewDomain()))
}
