package chat_test

import (
	"context"
	"errors"
	"iter"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/chat"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestAStopReachesEarlierRequestsAndNoLaterOne(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.onCall = func(_, _ string) { time.Sleep(time.Second) } // it is slow to stop
		running, waiting, action, note := h.ask("work:a1 work:a2"), h.ask("work:b"), h.do(nil), h.note("work:b")
		click, doubleClick, later := h.stop(), h.stop(), h.ask("hi")
		assert.NoError(t, errors.Join(click().err, doubleClick().err, note().err, later().err))
		for _, request := range []func() outcome{running, waiting, action, h.replica().ask("work:b"), h.ask("work:a1 work:a2")} {
			assert.ErrorIs(t, request().err, harness.ErrStopped)
		}
		assert.Equal(t, "a1", h.ran())
		assert.Equal(t, "work:a1 work:a2|work interrupted|work notRun|stopped|hi|one twö|done", h.shown())
		assert.Contains(t, h.told(), "[note] work:b\n[note] The user has pressed stop.")
	})
}

func TestAStopEndsAPausedTurnEvenIfConfigFails(t *testing.T) {
	for _, configErr := range []error{nil, errDown} {
		inBubble(t, func(t *testing.T, h *host) {
			q := h.replica().ask("refund:a print:b")().Questions[0]
			h.configErr = configErr
			assert.NoError(t, h.stop()().err)
			assert.Equal(t, "refund:a print:b|refund notRun|print interrupted|stopped", h.shown())
			assert.Equal(t, configErr != nil, h.snapshot().Items[3].Time.IsZero(), "only an agent ends the turn")
			assert.ErrorIs(t, h.replica().answer(q, true)().err, tool.ErrNoQuestion)
		})
	}
}

func TestAStopReachesAnActionThatIgnoresItsContext(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		running := h.do(func(ctx context.Context, a *harness.Agent) (string, error) {
			return a.Ask(context.WithoutCancel(ctx), "work:a1 work:a2")
		})
		assert.NoError(t, h.stop()().err)
		assert.ErrorIs(t, running().err, harness.ErrStopped)
		assert.Equal(t, "a1", h.ran())
	})
}

func TestAStopReachesAShieldedTurnBeforeItBegins(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.ask("fail")()
		h.config.Model = func(context.Context, harness.Request) (session.Message, error) {
			t.Error("the model is asked after the stop")
			return session.Message{}, nil
		}
		retry := h.do(func(ctx context.Context, a *harness.Agent) (string, error) {
			time.Sleep(time.Second)
			for range 50 { // the first request of each turn races with the stop
				_, _ = a.Continue(context.WithoutCancel(ctx))
			}
			return a.Continue(context.WithoutCancel(ctx))
		})
		assert.NoError(t, h.stop()().err)
		assert.ErrorIs(t, retry().err, harness.ErrStopped)
	})
}

func TestOnlyAStopEndsAShieldedTurn(t *testing.T) {
	for _, first := range []string{"timeout", "shutdown"} {
		for stops, want := range map[bool]string{
			false: "|refund done|work done|refund waiting?",
			true:  "|refund interrupted|work notRun|refund notRun|stopped",
		} {
			inBubble(t, func(t *testing.T, h *host) {
				const task = "refund:a1 work:a2 refund:b"
				q := h.ask(task)().Questions[0]
				if first == "timeout" {
					h.Timeout = time.Second
				}
				answering := h.do(func(ctx context.Context, a *harness.Agent) (string, error) {
					return a.Answer(context.WithoutCancel(ctx), q.ID, tool.Answer{Allow: true})
				})
				if first == "shutdown" {
					defer start(func(overdue context.Context) (chat.Reply, error) { return chat.Reply{}, h.Shutdown(overdue) })()
				}
				time.Sleep(2 * time.Second)
				if stops {
					assert.NoError(t, h.stop()().err)
				}
				assert.Equal(t, stops, errors.Is(answering().err, harness.ErrStopped), first)
				assert.Equal(t, task+want, h.shown(), first)
			})
		}
	}
}

func TestObserveKnowsTheUserIfAStopOvertakesAnApproval(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		q := h.ask("refund:a")().Questions[0]
		var users []any
		h.config.Pipeline.Observe = func(ctx context.Context, _ tool.Event) error {
			users = append(users, ctx.Value(userKey{}))
			return nil
		}
		ctx := context.WithValue(t.Context(), userKey{}, user{})
		answering := start(func(context.Context) (chat.Reply, error) {
			return h.Do(ctx, id, func(ctx context.Context, a *harness.Agent, _ *session.Log) (string, error) {
				time.Sleep(time.Second)
				return a.Answer(ctx, q.ID, tool.Answer{Allow: true})
			})
		})
		assert.NoError(t, h.Stop(ctx, id))
		assert.Empty(t, answering().Questions)
		assert.NotEmpty(t, users)
		assert.NotContains(t, users, nil)
		assert.Equal(t, "refund:a|refund notRun|stopped", h.shown())
	})
}

// answerLate approves a question a minute after it has got the log.
func (h *host) answerLate(q session.Question) func() outcome {
	return h.do(func(ctx context.Context, a *harness.Agent) (string, error) {
		time.Sleep(time.Minute)
		return a.Answer(ctx, q.ID, tool.Answer{Allow: true})
	})
}

func TestConfigGetsALiveContextIfAStopOvertakesAnApproval(t *testing.T) {
	for timeout, want := range map[time.Duration]error{0: nil, 10 * time.Second: chat.ErrNotStopped} {
		inBubble(t, func(t *testing.T, h *host) {
			h.Timeout = timeout
			h.Config = func(ctx context.Context, _ string) (harness.Config, error) {
				assert.NoError(t, ctx.Err())
				return h.config, ctx.Err()
			}
			answering := h.answerLate(h.ask("refund:a")().Questions[0])
			assert.ErrorIs(t, h.stop()().err, want)
			assert.ErrorIs(t, answering().err, harness.ErrStopped)
			assert.Equal(t, "refund:a|refund notRun|stopped", h.shown())
			assert.NotZero(t, h.snapshot().Items[2].Time, "the turn has ended")
		})
	}
}

func TestAConfigThatHangsAfterAnOvertakenApprovalIsCancelled(t *testing.T) {
	for shutsDown, want := range map[bool]time.Duration{
		false: time.Minute + 10*time.Minute,   // the action, and the timeout
		true:  2*time.Minute + 10*time.Second, // the shutdown, and its last wait
	} {
		inBubble(t, func(t *testing.T, h *host) {
			answering, began := h.answerLate(h.ask("refund:a")().Questions[0]), time.Now()
			h.Config = func(ctx context.Context, _ string) (harness.Config, error) {
				return h.config, sleep(ctx, time.Hour)
			}
			stopping := h.stop()
			if shutsDown {
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
				defer cancel()
				assert.ErrorIs(t, h.Shutdown(ctx), context.DeadlineExceeded)
			}
			assert.Empty(t, answering().Questions)
			assert.Equal(t, want, time.Since(began).Round(time.Second))
			_ = stopping() // it may have given up, but Do has stored the stop
			assert.Equal(t, "refund:a|refund notRun|stopped", h.shown())
		})
	}
}

func TestADroppedMessageDoesNotWaitForTheConfigOfTheStop(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.ask("refund:a")()
		h.Admit = func(ctx context.Context, _ string, _ chat.Message) error { return sleep(ctx, time.Minute) }
		dropped, began := h.ask("hi"), time.Now()
		h.Config = func(ctx context.Context, _ string) (harness.Config, error) { return h.config, sleep(ctx, time.Minute) }
		stopping := h.stop()
		assert.ErrorIs(t, dropped().err, harness.ErrStopped)
		assert.Less(t, time.Since(began), time.Minute)
		assert.NoError(t, stopping().err)
	})
}

// A stalling context holds up whoever has just cancelled a child of it, as a busy machine can.
type stalling struct {
	context.Context
	never, until chan struct{}
}

func (s stalling) Done() <-chan struct{}        { return s.never }
func (s stalling) AfterFunc(func()) func() bool { return func() bool { <-s.until; return true } }

type stallingLogs struct {
	chat.Logs
	until chan struct{}
}

func (l stallingLogs) Lead(ctx context.Context, id string, f func(context.Context, *session.Log) error) error {
	return l.Logs.Lead(ctx, id, func(ctx context.Context, log *session.Log) error {
		return f(stalling{ctx, make(chan struct{}), l.until}, log)
	})
}

// This test has no bubble, because the stalled stop holds a mutex.
func TestAnActionThatHasSeenTheStopCannotApproveACall(t *testing.T) {
	h := newHost(t, chat.Dir(t.TempDir()))
	h.config.MaxSteps = 1 // streaming an answer would need that mutex
	paused, err := h.Ask(t.Context(), id, chat.Message{Text: "refund:a"})
	require.NoError(t, err)
	answered, stopped := make(chan struct{}), make(chan error)
	h.Logs = stallingLogs{h.Logs, answered}
	_, err = h.Do(t.Context(), id, func(ctx context.Context, a *harness.Agent, _ *session.Log) (string, error) {
		defer close(answered)
		go func() { stopped <- h.Stop(t.Context(), id) }()
		<-ctx.Done()
		return a.Answer(context.WithoutCancel(ctx), paused.Questions[0].ID, tool.Answer{Allow: true})
	})
	assert.ErrorIs(t, err, harness.ErrStopped)
	assert.NoError(t, <-stopped)
	assert.Empty(t, h.ran())
}

func TestAStopDuringAdmitDropsTheMessage(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.Admit = func(ctx context.Context, _ string, _ chat.Message) error { return sleep(ctx, time.Minute) }
		h.ask("hi")
		assert.NoError(t, h.stop()().err)
		assert.Equal(t, outcome{chat.Reply{Repeated: true}, harness.ErrStopped}, h.ask("hi")())
	})
}

func TestAStopAdmitsThatATurnHasContinuedElsewhere(t *testing.T) {
	for _, text := range []string{"work:a", "work:a refund:b"} {
		inBubble(t, func(t *testing.T, h *host) {
			there, note := h.replica().ask(text), h.note("paid")
			impatient := h.replica()
			impatient.Timeout = time.Second
			for _, stop := range []func() outcome{h.stop(), h.stop(), impatient.stop()} {
				assert.ErrorIs(t, stop().err, chat.ErrNotStopped)
			}
			assert.NoError(t, errors.Join(there().err, note().err))
			assert.Empty(t, h.snapshot().Questions)
			assert.NoError(t, h.stop()().err)
		})
	}
}

type slowReads struct{ chat.Logs }

func (l slowReads) Read(ctx context.Context, id string) iter.Seq2[session.Event, error] {
	time.Sleep(time.Minute)
	return l.Logs.Read(ctx, id)
}

func TestAStopNoticesATurnThatEndsWhileItReads(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.Logs = slowReads{h.Logs}
		h.replica().ask("work:a")
		assert.ErrorIs(t, h.stop()().err, chat.ErrNotStopped)
	})
}

func TestAMessageStaysStoppedIfItsConfigFailsOrItsWaitWouldEnd(t *testing.T) {
	for _, configErr := range []error{nil, errDown} {
		inBubble(t, func(t *testing.T, h *host) {
			h.Timeout = 3 * time.Second
			h.onCall = func(_, _ string) { time.Sleep(4 * time.Second) }
			h.ask("work:a")
			h.configErr = configErr
			waiting := h.ask("work:b")
			time.Sleep(2 * time.Second)
			assert.NoError(t, h.stop()().err)
			assert.ErrorIs(t, waiting().err, harness.ErrStopped)
			assert.ErrorIs(t, h.replica().ask("work:b")().err, harness.ErrStopped)
		})
	}
}

func TestWhatAStopSaysOfAnotherWritersLastEvents(t *testing.T) {
	timeout := session.Event{Type: session.Cancelled, At: "1"}
	stop := session.Event{Type: session.Cancelled, At: "1", Stopped: true}
	end := session.Event{Type: session.Ended, At: "1", Time: time.Unix(1, 0)} // by a clock that is behind
	for name, tt := range map[string]struct {
		before, after []session.Event
		want          error
	}{
		"it is stopped there too":  {nil, []session.Event{stop, end}, nil},
		"it was cancelled already": {[]session.Event{timeout}, []session.Event{end}, nil},
		"only a note comes":        {[]session.Event{end}, []session.Event{{Type: session.Told, Message: new(session.Message)}}, nil},
		"it times out":             {nil, []session.Event{timeout, end}, chat.ErrNotStopped},
		"one call was cancelled":   {[]session.Event{{Type: session.Cancelled, At: "1.1.1"}}, []session.Event{end}, chat.ErrNotStopped},
	} {
		inBubble(t, func(t *testing.T, h *host) {
			var stopping func() outcome
			require.NoError(t, h.dir.Lead(t.Context(), id, func(_ context.Context, log *session.Log) error {
				write := func(events ...session.Event) {
					for _, e := range events {
						_, err := log.Append(e)
						require.NoError(t, errors.Join(err, log.Sync()))
					}
				}
				write(session.Event{Type: session.Requested, At: "1.1"})
				write(tt.before...)
				stopping = h.stop()
				write(tt.after...)
				return nil
			}))
			assert.Equal(t, tt.want, stopping().err, name)
		})
	}
}
