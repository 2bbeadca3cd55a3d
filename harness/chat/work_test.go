package chat_test

import (
	"context"
	"iter"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/chat"
	"github.com/keywave-go/keywave/harness/session"
)

// background starts work that makes a request after a minute, whether or not it is cancelled.
func (h *host) background(send func(context.Context, string, chat.Message) (chat.Reply, error), text string) <-chan error {
	done := make(chan error, 1)
	require.NoError(h.t, h.Go(h.t.Context(), id, func(ctx context.Context) {
		time.Sleep(time.Minute)
		_, err := send(ctx, id, chat.Message{ID: text, Text: text})
		done <- err
	}))
	return done
}

func TestWorkAndItsRequestsShareAStop(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		webhook, report := h.background(h.Ask, "work:a"), h.background(h.Note, "work:b")
		require.NoError(t, h.Go(t.Context(), id, func(ctx context.Context) {
			<-ctx.Done()
			assert.ErrorIs(t, h.Go(context.WithoutCancel(ctx), id, nil), harness.ErrStopped)
		}))
		assert.NoError(t, h.stop()().err)
		assert.Empty(t, report, "a stop does not wait for the work")
		assert.ErrorIs(t, <-webhook, harness.ErrStopped)
		assert.NoError(t, <-report)
		assert.ErrorIs(t, h.ask("work:a")().err, harness.ErrStopped)
		assert.Empty(t, h.ran())
		assert.Contains(t, h.told(), "work:b\n[note] The user has pressed stop.")
	})
}

func TestTheRequestsOfWorkPassShutdownAndALongWait(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.replica().do(func(ctx context.Context, _ *harness.Agent) (string, error) { return "", sleep(ctx, 5*time.Minute) })
		h.Timeout = time.Minute
		webhook := h.background(h.Ask, "work:a")
		assert.NoError(t, h.Shutdown(t.Context()))
		assert.Equal(t, "a", h.ran())
		assert.NoError(t, <-webhook)
		assert.ErrorIs(t, h.Go(t.Context(), id, nil), chat.ErrShutdown)
	})
}

func TestALateReportIsStoredAtShutdownUnlessItsLogIsInUse(t *testing.T) {
	for inUse, want := range map[time.Duration]string{0: "[note] work:a", 5 * time.Minute: ""} {
		inBubble(t, func(t *testing.T, h *host) {
			other := h.replica().do(func(ctx context.Context, _ *harness.Agent) (string, error) { return "", sleep(ctx, inUse) })
			report := h.background(h.Note, "work:a")
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			assert.Error(t, h.Shutdown(ctx))
			assert.ErrorIs(t, <-report, chat.ErrShutdown)
			assert.Equal(t, want, h.told())
			assert.Empty(t, h.ran())
			other()
		})
	}
}

func TestAReportOutlastsAnErrorOfConfigButNotItsSession(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.ask("hi")()
		h.configErr = errDown
		assert.ErrorIs(t, h.note("its sender can repeat this")().err, errDown)
		assert.ErrorIs(t, <-h.background(h.Note, "paid"), errDown)
		h.configErr = session.ErrRemoved
		assert.ErrorIs(t, <-h.background(h.Note, "too late"), session.ErrRemoved)
		assert.Equal(t, "hi\n[note] paid", h.told())

		h.configErr = errDown
		require.NoError(t, os.Remove(h.dir.Path(id)))
		assert.ErrorIs(t, <-h.background(h.Note, "paid"), errDown)
		assert.NoFileExists(t, h.dir.Path(id))
		h.Logs = failingReads{h.Logs}
		assert.ErrorIs(t, <-h.background(h.Note, "paid"), errDown)
		assert.Empty(t, h.told())
	})
}

func TestAPanicOfWorkIsLoggedAndToldToTheModel(t *testing.T) {
	var logged strings.Builder
	log.SetOutput(&logged)
	defer log.SetOutput(os.Stderr)
	inBubble(t, func(t *testing.T, h *host) {
		h.Config = func(ctx context.Context, _ string) (harness.Config, error) {
			return h.config, sleep(ctx, time.Second) // so the panic comes before there is a log
		}
		h.ask("hi")
		require.NoError(t, h.Go(t.Context(), id, func(context.Context) { panic("SECRET") }))
		assert.NoError(t, h.Shutdown(t.Context()))
		assert.Equal(t, "hi\n[note] Work in the background has crashed. It may have had an effect.", h.told())
		assert.Contains(t, logged.String(), "panic=SECRET")
	})
}

type failingReads struct{ chat.Logs }

func (failingReads) Read(context.Context, string) iter.Seq2[session.Event, error] {
	return func(yield func(session.Event, error) bool) { yield(session.Event{}, errDown) }
}

func TestAnOutageLosesNeitherAReportNorAStop(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.replica().ask("refund:a")()
		h.Logs = failingReads{h.Logs}
		h.Config = func(ctx context.Context, _ string) (harness.Config, error) {
			<-ctx.Done()
			return harness.Config{}, errDown
		}
		assert.ErrorIs(t, <-h.background(h.Note, "paid"), errDown)
		assert.Contains(t, h.told(), "paid")
		assert.ErrorIs(t, h.stop()().err, chat.ErrNotStopped)
		assert.Equal(t, "refund:a|refund notRun|stopped", h.replica().shown())
	})
}

func TestWorkHasNoTimeoutButItsNumberIsBounded(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		var started atomic.Int32
		var work func(context.Context)
		work = func(ctx context.Context) {
			if started.Add(1) < 40 {
				_ = h.Go(ctx, id, work)
			}
			assert.NoError(t, sleep(ctx, time.Hour))
		}
		require.NoError(t, h.Go(t.Context(), id, work))
		synctest.Wait()
		assert.NoError(t, h.Shutdown(t.Context()))
		assert.EqualValues(t, 32, started.Load())
	})
}

func TestAnActionThatWaitsForItsOwnSessionGetsErrBusy(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		assert.ErrorIs(t, h.do(func(ctx context.Context, _ *harness.Agent) (string, error) {
			_, err := h.Ask(ctx, id, chat.Message{Text: "hi"})
			return "", err
		})().err, chat.ErrBusy)
	})
}
