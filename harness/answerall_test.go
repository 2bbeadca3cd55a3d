package harness_test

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

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// TestT17RandomMessagesGiveTheSerialResults also answers random groups of questions.

type answers = map[string]tool.Answer

var tooMuch = tool.Answer{Text: "too much"}

// tenSeconds fails as some clients do, with an error that does not wrap that of the context.
func tenSeconds(ctx context.Context) error {
	select {
	case <-time.After(10 * time.Second):
		return nil
	case <-ctx.Done():
		return errors.New("the request was aborted")
	}
}

func (s *shop) slowDown() {
	s.pipeline.Middleware = []tool.Middleware{func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			if err := tenSeconds(ctx); err != nil {
				return tool.Result{}, err
			}
			return next(ctx, c)
		}
	}}
}

// pausedAt runs a message, and returns its questions.
func pausedAt(t *testing.T, c host, message string) []string {
	require.ErrorIs(t, c.run(north, shopCalls(message)), tool.ErrPending)
	return c.questions()
}

func TestCallsThatAreApprovedTogetherOverlap(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		s.slowDown()
		c, start := begin(), time.Now()
		q := pausedAt(t, c, "refund 1, refund 2, refund 3, refund 4, refund 5, refund 6")
		five := answers{q[1]: yes, q[2]: yes, q[3]: yes, q[4]: yes, q[5]: yes}
		require.ErrorIs(t, c.answerAll(north, five), tool.ErrPending)
		assert.Equal(t, 10*time.Second, time.Since(start))
		assert.ErrorIs(t, c.answerAll(north, five), tool.ErrNoQuestion, "a double click")
		assert.Len(t, s.ran, 5)
		assert.Equal(t, q[:1], c.questions())
	})
}

func TestARefusalCountsBesideAlways(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		c := begin()
		q := pausedAt(t, c, "refund 1, refund 2, print 3")
		require.NoError(t, c.answerAll(north, answers{q[0]: always, q[1]: tooMuch, q[2]: done}))
		assert.Equal(t, []string{"north: print 3", "north: refund 1"}, s.ran)
		assert.Contains(t, c.end()[1].Text(), "too much")
	})
}

func TestAlwaysAllowsALaterCallThatHasNoAnswer(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		c := begin()
		q := pausedAt(t, c, "refund 1, refund 2")
		require.NoError(t, c.answerAll(north, answers{q[0]: always}))
		assert.Len(t, s.ran, 2)
	})
}

func TestEarlierCallsMustBeRefusedNoLaterThanAlways(t *testing.T) {
	for name, tt := range map[string]struct {
		requests [][]int // the questions that each one answers
		ran      []string
	}{
		"before":   {[][]int{{0}, {1}, {2}}, []string{"north: refund 3"}},
		"together": {[][]int{{0, 1, 2}}, []string{"north: refund 3"}},
		"too late": {[][]int{{2}, {0}, {1}}, []string{"north: refund 3", "north: refund 2"}},
	} {
		forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
			c, replies := begin(), []tool.Answer{tooMuch, tooMuch, always}
			q := pausedAt(t, c, "refund 1, refund 2, refund 3")
			for _, request := range tt.requests {
				given := answers{}
				for _, i := range request {
					given[q[i]] = replies[i]
				}
				_ = c.answerAll(north, given)
			}
			assert.Equal(t, tt.ran, s.ran, name)
			assert.Empty(t, c.questions(), name)
		})
	}
}

func TestWhatTheModelReadsAfterACrashWhileTheLimitHoldsBackAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, store := newShop(t), new(records)
		s.slowDown()
		s.options = append(s.options, exec.Limit(1))
		c := &logged{shop: s, log: openLog(t, store)}
		q := pausedAt(t, c, "refund 1, print 2, refund 3")
		atCrash := make(chan *records, 1)
		time.AfterFunc(time.Second, func() {
			store.mu.Lock()
			defer store.mu.Unlock()
			atCrash <- &records{all: slices.Clone(store.all)}
		})
		require.NoError(t, c.answerAll(north, answers{q[0]: yes, q[1]: done, q[2]: tooMuch}))

		restarted := &logged{shop: s, log: openLog(t, <-atCrash)}
		results := restarted.end()
		assert.Equal(t, tool.Interrupted, results[1].Code)
		assert.Equal(t, tool.NotRun, results[2].Code)
		restarted.log.View(func(v *session.View) {
			messages := v.Messages()
			assert.Contains(t, messages[len(messages)-1].Text(), "too much")
		})
	})
}

func TestAPanicAfterAnAnswerIsNotLoggedAsACancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t)
		c := hosts["Agent"](t, s).(*logged)
		q := pausedAt(t, c, "refund 1")
		broken := func(context.Context, harness.Request) (session.Message, error) { panic("broken") }
		agent, err := harness.New(north, c.log, harness.Config{Model: broken, Tools: s.tools, Pipeline: s.pipeline, Options: s.options})
		require.NoError(t, err)
		assert.Panics(t, func() { _, _ = agent.Answer(north, q[0], yes) })
		synctest.Wait()
		c.log.View(func(v *session.View) { assert.Zero(t, v.Turns[0].Cancelled) })
	})
}

func TestH12OneBadAnswerChangesNothing(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		c := begin()
		q := pausedAt(t, c, "refund 1, refund 2, print 3")
		if _, needsNoAnswer := c.(*resumed); !needsNoAnswer {
			assert.ErrorIs(t, c.answerAll(north, nil), tool.ErrNoQuestion)
		}
		assert.ErrorIs(t, c.answerAll(north, answers{q[0]: yes, "other": yes}), tool.ErrNoQuestion)
		assert.ErrorContains(t, c.answerAll(north, answers{q[0]: tooMuch, q[1]: done}), q[1])
		assert.ErrorContains(t, c.answerAll(north, answers{q[0]: always, q[2]: yes}), q[2])
		assert.Equal(t, []string{"north: print 3"}, s.ran)
		assert.Equal(t, q, c.questions())
	})
}

func TestADeadlineLosesNoResultAndNoReason(t *testing.T) {
	for name, delay := range map[string]func(*shop){
		"in a body":     func(*shop) {},
		"in a look-up":  func(s *shop) { s.inLookup = tenSeconds },
		"in the policy": func(s *shop) { s.inPolicy = tenSeconds },
	} {
		for _, limit := range []int{1, 8} {
			t.Run(fmt.Sprint(name, ", limit ", limit), func(t *testing.T) {
				forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
					s.slowDown()
					s.options = append(s.options, exec.Limit(limit))
					c := begin()
					q := pausedAt(t, c, "refund 1, refund 2, refund 3, refund 4, print 5, print 6")
					delay(s)
					ctx, cancel := context.WithTimeout(north, time.Second)
					defer cancel()
					err := c.answerAll(ctx, answers{q[0]: tooMuch, q[2]: yes, q[3]: tooMuch, q[4]: tooMuch, q[5]: done})
					assert.ErrorIs(t, err, context.DeadlineExceeded)
					results := c.end()
					for _, i := range []int{0, 3, 4} {
						assert.Contains(t, results[i].Text(), "too much", i)
					}
					assert.Equal(t, "done", results[5].Text())
				})
			})
		}
	}
}

func TestARefusalThatMeetsADeadlineSkipsOnlyItsDependents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVisit(t, setting{Way: "Service", Skip: true, Limit: 8})
		v.send("print 1, refund 2, close 2, refund 3", "print 1", "refund 2?")
		v.inLookup = tenSeconds
		ctx, cancel := context.WithTimeout(north, time.Second)
		defer cancel()
		require.ErrorIs(t, v.answer(ctx, v.open()["refund 2?"], tooMuch), context.DeadlineExceeded)
		v.inLookup = nil
		v.reply("print 1", done, "refund 3?")
		v.reply("refund 3?", yes)
		assert.Equal(t, "done, APPROVAL_REJECTED, NOT_RUN, ok", v.outcomes())
	})
}

func TestARefusalYieldsToADenialButNotToADeadline(t *testing.T) {
	for denied, want := range map[string]string{"refund": "DENIED", "": "APPROVAL_REJECTED"} {
		synctest.Test(t, func(t *testing.T) {
			v := newVisit(t, setting{Way: "Service", Skip: true, Limit: 8})
			v.send("refund 1", "refund 1?")
			v.denied, v.inPolicy = denied, tenSeconds
			ctx, cancel := context.WithTimeout(north, time.Second)
			defer cancel()
			_ = v.answer(ctx, v.open()["refund 1?"], tooMuch)
			assert.Equal(t, want, v.outcomes())
		})
	}
}

func TestAnswersThatACancelKeepsFromBeingTakenCanComeAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t)
		s.options[1] = exec.Tenant(func(context.Context) (string, error) {
			time.Sleep(time.Minute)
			return "north", nil
		})
		c := hosts["Agent"](t, s).(*logged)
		q := pausedAt(t, c, "print 1, print 2")
		agent := c.agent(north)
		ctx, cancel := context.WithTimeout(north, time.Second)
		defer cancel()
		_, err := agent.AnswerAll(ctx, answers{q[0]: done})
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorIs(t, c.answer(north, q[0], done), tool.ErrPending)

		time.AfterFunc(time.Second, func() { agent.Cancel(errStop) })
		_, err = agent.AnswerAll(north, answers{q[1]: done})
		assert.ErrorIs(t, err, errStop)
		assert.Empty(t, c.questions(), "Cancel ends the turn at any moment")
	})
}

func TestAnEarlyCancelOfAnAnswerReturnsItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t)
		s.options[1] = exec.Tenant(func(ctx context.Context) (string, error) { return "north", tenSeconds(ctx) })
		c := hosts["Agent"](t, s).(*logged)
		q := pausedAt(t, c, "refund 1")
		agent := c.agent(north)
		ctx, cancel := context.WithTimeoutCause(north, time.Second, errStop)
		defer cancel()
		_, err := agent.Answer(ctx, q[0], yes)
		assert.ErrorIs(t, err, errStop)
		assert.Equal(t, q, c.questions())
	})
}

func TestTheLogHasEachRefusalAndACancelBeforeTheCallsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShop(t)
		c := hosts["Agent"](t, s).(*logged)
		q := pausedAt(t, c, "refund 1, refund 2, refund 3, print 4, print 5")
		ctx, cancel := context.WithCancel(north)
		defer cancel()
		var refused []bool
		s.inPolicy = func(context.Context) error {
			cancel()
			synctest.Wait()
			c.log.View(func(v *session.View) {
				assert.NotZero(t, v.Turns[0].Cancelled)
				for _, call := range v.Turns[0].Steps[0].Calls {
					refused = append(refused, call.Refusal != nil)
				}
			})
			return nil
		}
		require.ErrorIs(t, c.answerAll(ctx, answers{q[0]: yes, q[2]: tooMuch, q[3]: done, q[4]: {}}), context.Canceled)
		assert.Equal(t, []bool{false, false, true, false, true}, refused)
	})
}

// This is the guide's advice. In the control, a manager answers under their own login.
func TestAnAnswerInTheAskersContextRunsNoOtherCall(t *testing.T) {
	type managerKey struct{}
	for ctx, unasked := range map[context.Context]int{north: 0, context.WithValue(north, managerKey{}, true): 1} {
		forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
			s.pipeline.Policy = func(ctx context.Context, _ *tool.Invocation) (tool.Verdict, error) {
				if ctx.Value(managerKey{}) != nil {
					return tool.Verdict{Action: tool.Allow}, nil
				}
				return tool.Verdict{Action: tool.Ask}, nil
			}
			c := begin()
			q := pausedAt(t, c, "refund 1, refund 2")
			_ = c.answer(ctx, q[0], tooMuch)
			assert.Len(t, s.ran, unasked)
			assert.Len(t, c.questions(), 1-unasked)
		})
	}
}

func TestWhichSettingsAskInTheModelsOrder(t *testing.T) {
	for with, want := range map[setting][]int{
		{When: tool.AskEach}: {0, 2, 1}, {When: tool.AskInOrder}: {0, 2, 1},
		{When: tool.AskFirst}: {0, 1, 2}, {Skip: true}: {0, 1, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			with.Way, with.Limit = "Resume", 8
			v := newVisit(t, with)
			v.slowDown()
			var asked []int
			v.pipeline.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
				asked = append(asked, q.Call.Index)
				return yes, nil
			}
			v.send("refund 1, refund 1, refund 2")
			assert.Equal(t, want, asked, with)
		})
	}
}
