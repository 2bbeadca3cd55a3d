package harness_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestTheStopButtonWorksAtAnyMoment(t *testing.T) {
	for moment, want := range map[string]string{
		"before": `^B$`, "during": `^A NOTE \| STOPPED \| B$`, "paused": `not run.*NOTE \| STOPPED \| B$`,
	} {
		h := newStopHost(t)
		h.with(func(a *harness.Agent) {
			request, hangUp := context.WithCancel(t.Context())
			defer hangUp()
			ctx, stop := newStopButton(request, a)
			click := func(*harness.Agent) { hangUp(); stop() }
			wantErr := harness.ErrStopped
			switch moment {
			case "before":
				click(a)
			case "during":
				h.during = click
			case "paused":
				h.replies, wantErr = []session.Message{calls("pay")}, tool.ErrPending
				defer click(a)
			}
			_, err := a.Ask(ctx, "A")
			assert.ErrorIs(t, err, wantErr, moment)
		})
		assert.Empty(t, h.questions())
		require.NoError(t, h.ask("B"))
		assert.Regexp(t, want, h.read)
	}
}

func TestTheStopButtonAlsoStopsAnswerAndContinue(t *testing.T) {
	for _, isPaused := range []bool{true, false} {
		h := newStopHost(t)
		if isPaused {
			h.replies = []session.Message{calls("pay")}
			require.ErrorIs(t, h.ask("A"), tool.ErrPending)
		} else {
			h.cancel("A", context.Canceled)
		}
		open := h.questions()
		h.with(func(a *harness.Agent) {
			request, hangUp := context.WithCancel(t.Context())
			ctx, stop := newStopButton(request, a)
			h.during = func(*harness.Agent) { hangUp(); stop() }
			var err error
			if isPaused {
				_, err = a.Answer(ctx, open[0].ID, tool.Answer{Allow: true})
			} else {
				_, err = a.Continue(ctx)
			}
			assert.ErrorIs(t, err, harness.ErrStopped)
		})
		require.NoError(t, h.ask("B"))
		assert.Regexp(t, `NOTE \| STOPPED \| B$`, h.read)
	}
}

func TestAStopAfterAnotherCauseIsNotMarked(t *testing.T) {
	h := newStopHost(t)
	request, hangUp := context.WithCancel(t.Context())
	h.during = func(a *harness.Agent) { hangUp(); a.Cancel(harness.ErrStopped) }
	h.with(func(a *harness.Agent) { _, _ = a.Ask(request, "A") })
	require.NoError(t, h.ask("B"))
	assert.Equal(t, "A B", h.read)
}

func TestAHostThatChecksTheMarkResumesNoStoppedTask(t *testing.T) {
	steerAndStop := func(a *harness.Agent) { _ = a.Steer("more"); a.Cancel(harness.ErrStopped) }
	for _, c := range []struct {
		before func(*stopHost)
		want   string
	}{
		{func(h *stopHost) { h.stop("A") }, ""},
		{func(h *stopHost) { h.during = steerAndStop; _ = h.ask("A") }, ""},
		{func(h *stopHost) { h.cancel("A", context.Canceled) }, "A"},
		{func(h *stopHost) { h.note("told") }, "told"},
		{func(h *stopHost) { h.stop("A"); time.Sleep(time.Second); h.note("told") }, "A NOTE | STOPPED | told"},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := newStopHost(t)
			c.before(h)
			h.read = ""
			if !staysStopped(openLog(t, h.saved())) {
				h.resume()
			}
			assert.Equal(t, c.want, h.read)
		})
	}
}

func TestTheExampleDoesNotResumeAStoppedSubAgent(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	requests := 0
	model := func(context.Context, harness.Request) (session.Message, error) {
		requests++
		cancel(harness.ErrStopped)
		return session.Message{}, context.Canceled
	}
	host := subAgentHost{config: harness.Config{Model: model}, dir: t.TempDir()}
	delegated := session.Question{ID: "q", Call: tool.Call{Arguments: `{"Text":"Refund."}`}}
	for _, ctx := range []context.Context{ctx, t.Context()} {
		_, _, err := host.work(ctx, delegated, "", tool.Answer{})
		assert.ErrorIs(t, err, harness.ErrStopped)
	}
	assert.Equal(t, 1, requests)
}

// A lockedStore holds a lock of its host while it writes.
type lockedStore struct {
	records
	lock chan struct{}
}

func (s *lockedStore) Append(all [][]byte) error {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	return s.records.Append(all)
}

func TestAStopWaitsForTheLockOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &lockedStore{lock: make(chan struct{}, 1)}
		log := openLog(t, store)
		defer log.Close()
		slow := func(ctx context.Context, _ harness.Request) (session.Message, error) {
			return says("ok"), sleep(ctx, time.Hour)
		}
		agent, err := harness.New(t.Context(), log, harness.Config{Model: slow})
		require.NoError(t, err)
		go agent.Ask(t.Context(), "A")
		time.Sleep(time.Minute)

		store.lock <- struct{}{}
		returned := make(chan time.Time)
		go func() {
			agent.Cancel(harness.ErrStopped)
			returned <- time.Now()
		}()
		time.Sleep(time.Minute)
		<-store.lock
		assert.Equal(t, time.Now(), <-returned)
		synctest.Wait()
		assert.True(t, staysStopped(log))
	})
}

func TestTextBeforeAStopIsKeptOnlyByTheWrapper(t *testing.T) {
	for _, c := range []struct {
		keeps      bool
		cause      error
		text, want string
	}{
		{false, harness.ErrStopped, "half", "A NOTE | STOPPED | B"},
		{true, harness.ErrStopped, "half", "A | half | NOTE | STOPPED | B"},
		{true, harness.ErrStopped, "\n", "A NOTE | STOPPED | B"},
		{true, context.Canceled, "half", "A B"},
	} {
		h := newStopHost(t)
		h.wrap = func(model harness.Model) harness.Model {
			streaming := func(ctx context.Context, r harness.Request) (session.Message, error) {
				r.Stream(c.text)
				return model(ctx, r)
			}
			if c.keeps {
				return keepingText(streaming)
			}
			return streaming
		}
		h.cancel("A", c.cause)
		if c.want[:3] == "A |" {
			h.with(func(a *harness.Agent) {
				text, err := a.Continue(t.Context())
				assert.ErrorIs(t, err, harness.ErrCutOff)
				assert.Equal(t, c.text, text)
			})
		}
		require.NoError(t, h.ask("B"))
		assert.Equal(t, c.want, h.read)
	}
}
