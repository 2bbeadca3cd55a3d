package harness_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

const (
	stopNote   = "[The user has stopped the task above. Do not continue it, unless the next message resumes or amends it.]"
	stopAnswer = "I have stopped that task."
)

func brief(messages []session.Message) string {
	text := strings.Join(conversation(messages), " | ")
	return strings.NewReplacer(stopNote, "NOTE", "assistant: "+stopAnswer, "STOPPED", "user: ", "", "assistant: ", "").Replace(text)
}

// A stopHost opens its log again for each request, as a service does.
type stopHost struct {
	*testing.T
	store  *records
	config harness.Config
	wrap   func(harness.Model) harness.Model

	during  func(*harness.Agent) // runs within the next request to the model
	replies []session.Message    // then the model says "ok"
	read    string               // the last request
}

func newStopHost(t *testing.T) *stopHost {
	pipeline := &tool.Pipeline{
		Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: tool.Ask}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending },
	}
	config := harness.Config{Tools: newSet(t, free(t, "pay", takes(0))), Pipeline: pipeline}
	return &stopHost{T: t, store: new(records), config: config}
}

func (h *stopHost) with(act func(*harness.Agent)) {
	log := openLog(h, h.store)
	defer log.Close()
	var agent *harness.Agent
	config := h.config
	config.Model = func(ctx context.Context, r harness.Request) (session.Message, error) {
		h.read = brief(r.Messages)
		if during := h.during; during != nil {
			h.during = nil
			during(agent)
		}
		reply := says("ok")
		if len(h.replies) > 0 {
			reply, h.replies = h.replies[0], h.replies[1:]
		}
		return reply, ctx.Err()
	}
	if h.wrap != nil {
		config.Model = h.wrap(config.Model)
	}
	agent, err := harness.New(h.Context(), log, config)
	require.NoError(h, err)
	act(agent)
}

func (h *stopHost) ask(text string) (err error) {
	h.with(func(a *harness.Agent) { _, err = a.Ask(h.Context(), text) })
	return err
}

func (h *stopHost) cancel(task string, cause error) {
	h.during = func(a *harness.Agent) { a.Cancel(cause) }
	require.ErrorIs(h, h.ask(task), cause)
}

func (h *stopHost) stop(task string) { h.cancel(task, harness.ErrStopped) }

func (h *stopHost) click() { h.with(func(a *harness.Agent) { a.Cancel(harness.ErrStopped) }) }

func (h *stopHost) note(text string) {
	h.with(func(a *harness.Agent) { require.NoError(h, a.Note(text)) })
}

func (h *stopHost) resume() {
	h.with(func(a *harness.Agent) {
		_, err := a.Continue(h.Context())
		require.NoError(h, err)
	})
}

func (h *stopHost) questions() (open []session.Question) {
	log := openLog(h, h.store)
	defer log.Close()
	log.View(func(v *session.View) { open = v.Questions() })
	return open
}

// saved returns what a crash would leave of the log.
func (h *stopHost) saved() *records {
	left := new(records)
	for record := range h.store.Records(0) {
		left.all = append(left.all, record)
	}
	return left
}

// beforeAnswersAreTaken calls f once, when Answer has found its question and asks for the tenant.
func (h *stopHost) beforeAnswersAreTaken(f func()) {
	once := sync.OnceFunc(f)
	h.config.Domain = exec.NewDomain()
	h.config.Options = []exec.Option{exec.Tenant(func(ctx context.Context) (string, error) {
		once()
		return "", ctx.Err()
	})}
}

func TestWhatTheModelReadsAfterAStop(t *testing.T) {
	steerAndStop := func(h *stopHost) {
		h.during = func(a *harness.Agent) {
			require.NoError(h, a.Steer("more"))
			a.Cancel(harness.ErrStopped)
		}
		require.ErrorIs(h, h.ask("A"), harness.ErrStopped)
	}
	for name, c := range map[string]struct {
		before func(h *stopHost)
		want   string
	}{
		"a stop":          {func(h *stopHost) { h.stop("A") }, "A NOTE | STOPPED | B"},
		"a wrapped cause": {func(h *stopHost) { h.cancel("A", fmt.Errorf("Esc: %w", harness.ErrStopped)) }, "A NOTE | STOPPED | B"},
		"a shutdown":      {func(h *stopHost) { h.cancel("A", context.Canceled) }, "A B"},
		"only its words":  {func(h *stopHost) { h.cancel("A", errors.New(harness.ErrStopped.Error())) }, "A B"},
		"two stops":       {func(h *stopHost) { h.stop("A"); h.stop("A2") }, "A NOTE | STOPPED | A2 NOTE | STOPPED | B"},
		"after the end":   {func(h *stopHost) { _ = h.ask("A"); h.click() }, "A | ok | B"},
		"resumed":         {func(h *stopHost) { h.stop("A"); h.resume() }, "A | ok | B"},
		"a job's reports": {func(h *stopHost) { h.stop("A"); h.note("1"); h.note("2"); h.resume() }, "A NOTE | STOPPED | 1 2 | ok | B"},
		"steered":         {func(h *stopHost) { steerAndStop(h); h.note("1") }, "A more NOTE | STOPPED | 1 B"},
		"the host's note": {func(h *stopHost) { h.stop("A"); h.note("1"); h.note(stopNote) }, "A 1 NOTE | STOPPED | B"},
		"its note alone":  {func(h *stopHost) { h.stop("A"); h.note(stopNote); h.resume() }, "A NOTE | ok | B"},
		"no mark":         {func(h *stopHost) { h.cancel("A", errStop); h.note(stopNote) }, "A NOTE B"},
		"a quote of it": {func(h *stopHost) {
			h.stop("A")
			h.with(func(a *harness.Agent) { _ = a.Note(stopNote, tool.Block{Text: "1"}) })
		}, "A NOTE | STOPPED | NOTE 1 B"},
		"a blank message": {func(h *stopHost) {
			h.stop("A")
			h.with(func(a *harness.Agent) { _, _ = a.Ask(h.Context(), "", tool.Block{Text: " "}) })
		}, "A | ok | B"},
		"a paused turn": {func(h *stopHost) {
			h.replies = []session.Message{calls("pay")}
			require.ErrorIs(h, h.ask("A"), tool.ErrPending)
			h.click()
			h.click()
		}, `A \| pay\(\) \| tool: [^|]+ \| NOTE | STOPPED | B`},
	} {
		t.Run(name, func(t *testing.T) {
			h := newStopHost(t)
			c.before(h)
			require.NoError(t, h.ask("B"))
			assert.Regexp(t, "^"+strings.ReplaceAll(c.want, " | ", ` \| `)+"$", h.read)
		})
	}
}

func TestATaskThatHasWaitedForTheStoppedOneIsNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newStopHost(t)
		h.with(func(a *harness.Agent) {
			var next sync.WaitGroup
			h.during = func(*harness.Agent) {
				require.NoError(t, a.Steer("more"))
				next.Go(func() { _, _ = a.Ask(t.Context(), "B") })
				synctest.Wait()
				a.Cancel(harness.ErrStopped)
			}
			_, err := a.Ask(t.Context(), "A")
			assert.ErrorIs(t, err, harness.ErrStopped)
			next.Wait()
		})
		assert.Equal(t, "A more NOTE | STOPPED | B", h.read)
	})
}

func TestWhatIsToldRightAfterAStopIsNotStopped(t *testing.T) {
	for range 50 { // the goroutine that records the cancel can come first or last
		h := newStopHost(t)
		ctx, stop := context.WithCancelCause(t.Context())
		h.during = func(a *harness.Agent) {
			stop(harness.ErrStopped)
			require.NoError(t, a.Note("1"))
		}
		h.with(func(a *harness.Agent) { _, _ = a.Ask(ctx, "A") })
		require.NoError(t, h.ask("B"))
		require.Equal(t, "A NOTE | STOPPED | 1 B", h.read)
	}
}

func TestAStopJustBeforeTheFirstRequestIsMarked(t *testing.T) {
	for range 1000 { // the goroutine that records the cancel can come before the request or after it
		h := newStopHost(t)
		h.replies = []session.Message{calls("pay")}
		require.ErrorIs(t, h.ask("First"), tool.ErrPending)
		ctx, stop := context.WithCancelCause(t.Context())
		h.config.Pipeline.Observe = func(context.Context, tool.Event) error { // while the paused turn is closed
			stop(harness.ErrStopped)
			return nil
		}
		h.with(func(a *harness.Agent) {
			_, err := a.Ask(ctx, "A")
			require.ErrorIs(t, err, harness.ErrStopped)
		})
		require.NoError(t, h.ask("B"))
		require.Contains(t, h.read, "A NOTE | STOPPED | B")
	}
}

func TestAStopOutlastsACrashRightAfterIt(t *testing.T) {
	for _, byContext := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, stop := context.WithCancelCause(t.Context())
			defer stop(nil)
			h, afterCrash := newStopHost(t), newStopHost(t)
			h.during = func(a *harness.Agent) {
				if byContext {
					stop(harness.ErrStopped)
					synctest.Wait()
				} else {
					a.Cancel(harness.ErrStopped)
				}
				afterCrash.store = h.saved()
			}
			h.with(func(a *harness.Agent) { _, _ = a.Ask(ctx, "A") })
			require.NoError(t, afterCrash.ask("B"))
			assert.Equal(t, "A NOTE | STOPPED | B", afterCrash.read)
		})
	}
}

// A slowDisk needs 10 ms for each write.
type slowDisk struct{ *records }

func (d slowDisk) Append(records [][]byte) error {
	time.Sleep(10 * time.Millisecond)
	return d.records.Append(records)
}

func TestAStopAtAnyMomentIsSavedWhenCancelAndAskHaveReturned(t *testing.T) {
	silent := func(ctx context.Context, _ harness.Request) (session.Message, error) {
		<-ctx.Done()
		return session.Message{}, ctx.Err()
	}
	for delay := time.Duration(0); delay < 50*time.Millisecond; delay += 5 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			h, afterCrash := newStopHost(t), newStopHost(t)
			log := openLog(t, slowDisk{h.store})
			defer log.Close()
			agent, err := harness.New(t.Context(), log, harness.Config{Model: silent})
			require.NoError(t, err)

			ctx, stop := context.WithCancelCause(t.Context())
			var asking sync.WaitGroup
			asking.Go(func() { _, _ = agent.Ask(ctx, "A") })
			time.Sleep(delay)
			stop(harness.ErrStopped)
			agent.Cancel(harness.ErrStopped)
			asking.Wait()

			afterCrash.store = h.saved()
			require.NoError(t, afterCrash.ask("B"))
			assert.Contains(t, []string{"B", "A NOTE | STOPPED | B"}, afterCrash.read, delay)
		})
	}
}

func TestAContinueThatHasWaitedDoesNotUndoAStop(t *testing.T) {
	for name, c := range map[string]struct {
		cause, want error
		report      string
		read        string
	}{
		"a stop":     {harness.ErrStopped, harness.ErrStopped, "", "A NOTE | STOPPED | B"},
		"a report":   {harness.ErrStopped, nil, "Built.", "A NOTE | STOPPED | Built. | ok | B"},
		"a shutdown": {context.Canceled, nil, "", "A | ok | B"},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := newStopHost(t)
			h.with(func(a *harness.Agent) {
				continued := make(chan error)
				h.during = func(*harness.Agent) {
					go func() {
						_ = a.Note(c.report) // it refuses an empty one
						_, err := a.Continue(t.Context())
						continued <- err
					}()
					synctest.Wait()
					a.Cancel(c.cause)
				}
				_, _ = a.Ask(t.Context(), "A")
				assert.Equal(t, c.want, <-continued, name)
			})
			require.NoError(t, h.ask("B"))
			assert.Equal(t, c.read, h.read, name)
		})
	}
}

func TestAStopOutlastsACut(t *testing.T) {
	h := newStopHost(t)
	h.config.Window = 2000
	h.replies = []session.Message{says(strings.Repeat("word ", 1000))}
	require.NoError(t, h.ask("First"))
	h.stop("A")
	h.replies = []session.Message{says(strings.Repeat("word ", 1000))}
	require.NoError(t, h.ask("B"))
	require.NoError(t, h.ask("C"))
	assert.Regexp(t, `^First \[1 of your steps are left out.*\] A NOTE \| STOPPED \| B .*C$`, h.read)
}

func TestASubAgentInheritsAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner, innerLog, innerModel := newAgent(t, harness.Config{Tools: newSet(t, free(t, "dig", takes(time.Hour)))}, calls("dig"))
		delegate := newTool(t, tool.Spec[none, string]{Name: "delegate", MakesCalls: true,
			Run: func(ctx context.Context, _ none) (string, error) { return inner.Ask(ctx, "Dig.") }})
		outer, _, outerModel := newAgent(t, harness.Config{Tools: newSet(t, delegate)}, calls("delegate"), calls("delegate"))
		time.AfterFunc(time.Second, func() { outer.Cancel(harness.ErrStopped) })
		_, err := outer.Ask(t.Context(), "A")
		require.ErrorIs(t, err, harness.ErrStopped)
		innerLog.View(func(v *session.View) { assert.True(t, v.Turns[0].Stopped) })

		_, err = outer.Ask(t.Context(), "B")
		require.NoError(t, err)
		assert.Regexp(t, `^A \| delegate\(\) \| tool: .+ \| NOTE \| STOPPED \| B$`, brief(outerModel.requests[1].Messages))
		assert.Regexp(t, `^Dig. \| dig\(\) \| tool: .+ \| NOTE \| STOPPED \| Dig.$`, brief(innerModel.requests[1].Messages))
	})
}

// UPGRADING advises this wrapper for as long as sessions with a host's own notes are in use.
func TestAWrapperForOlderNotesAddsNoSecondAnswer(t *testing.T) {
	h := newStopHost(t)
	h.wrap = stopnote.Answered
	h.cancel("A", errStop)
	h.note(stopNote)
	h.stop("A2")
	require.NoError(t, h.ask("B"))
	assert.Equal(t, "A NOTE | STOPPED | A2 NOTE | STOPPED | B", h.read)
}

func TestAStoredStopIsStillTold(t *testing.T) {
	log, _ := openCopy(t, stored(t, "v2-stopped"))
	assert.Equal(t, "Remove. All of it. NOTE | STOPPED | Built. go on", brief(goOn(t, log)))
}

func TestANoteClosesNoQuestionOfACancelledAnswer(t *testing.T) {
	h := newStopHost(t)
	h.replies = []session.Message{calls("pay")}
	require.ErrorIs(t, h.ask("A"), tool.ErrPending)
	question := h.questions()[0]

	ctx, stop := context.WithCancelCause(t.Context())
	var agent *harness.Agent
	h.beforeAnswersAreTaken(func() {
		stop(harness.ErrStopped)
		assert.NoError(t, agent.Note("Built."))
	})
	h.with(func(a *harness.Agent) {
		agent = a
		_, err := a.Answer(ctx, question.ID, tool.Answer{Allow: true})
		require.ErrorIs(t, err, harness.ErrStopped)
	})
	assert.Len(t, h.questions(), 1)
}

func TestAStopIsSavedWhileAnAnswerIsBeingTaken(t *testing.T) {
	h, afterCrash := newStopHost(t), newStopHost(t)
	h.replies = []session.Message{calls("pay")}
	require.ErrorIs(t, h.ask("A"), tool.ErrPending)
	question := h.questions()[0]

	var agent *harness.Agent
	h.beforeAnswersAreTaken(func() {
		agent.Cancel(harness.ErrStopped)
		afterCrash.store = h.saved()
	})
	h.with(func(a *harness.Agent) {
		agent = a
		_, err := a.Answer(t.Context(), question.ID, tool.Answer{Allow: true})
		require.ErrorIs(t, err, harness.ErrStopped)
	})
	for _, host := range []*stopHost{h, afterCrash} {
		assert.Empty(t, host.questions())
		require.NoError(t, host.ask("B"))
		assert.Regexp(t, `tool: pay was not run.* \| NOTE \| STOPPED \| B$`, host.read)
	}
}
