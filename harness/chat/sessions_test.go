package chat_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/chat"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestRequestsRunInOrderAndAFloodIsRefusedAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		var want []string
		for i := range 32 {
			want = append(want, fmt.Sprint(i))
			h.ask(want[i])
		}
		began := time.Now()
		assert.ErrorIs(t, h.ask("more")().err, chat.ErrBusy)
		assert.Zero(t, time.Since(began))
		_, err := h.Ask(t.Context(), "other", chat.Message{Text: "hi"})
		assert.NoError(t, err)
		assert.Equal(t, 2*time.Second, time.Since(began))
		assert.NoError(t, h.note("last")().err)
		assert.Equal(t, strings.Join(want, "\n")+"\n[note] last", h.told())
		assert.NoError(t, h.ask("more")().err, "there is room again")
	})
}

func TestTheTimeoutHoldsForTheWaitAndAgainForTheTurn(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.Timeout = 3500 * time.Millisecond
		first, second, third := h.ask("1"), h.ask("2"), h.ask("3")
		assert.NoError(t, errors.Join(first().err, second().err))
		assert.ErrorIs(t, third().err, chat.ErrBusy)
		slow := h.ask("work:a")().err
		assert.ErrorIs(t, slow, context.DeadlineExceeded)
		assert.NotErrorIs(t, slow, chat.ErrBusy)

		h.replica().ask("work:b")
		assert.ErrorIs(t, h.ask("3")().err, chat.ErrBusy, "behind another writer")
		assert.Equal(t, outcome{Reply: chat.Reply{Text: "one twö"}}, h.ask("3")())
	})
}

// lateLogs gives a log after its time, as a slow disk can.
type lateLogs struct{ chat.Logs }

func (l lateLogs) Lead(ctx context.Context, id string, f func(context.Context, *session.Log) error) error {
	<-ctx.Done()
	return l.Logs.Lead(context.WithoutCancel(ctx), id, f)
}

func TestARequestThatGetsItsLogTooLateDoesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		h.Logs = lateLogs{h.Logs}
		assert.ErrorIs(t, h.note("hi")().err, chat.ErrBusy)
		assert.Empty(t, h.told())
	})
}

func TestBadRequestsStoreNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		for _, m := range []chat.Message{{Text: " \n"}, {ID: "\xff", Text: "a"}, {ID: strings.Repeat("a", 129), Text: "a"}} {
			_, askErr := h.Ask(t.Context(), id, m)
			_, noteErr := h.Note(t.Context(), id, m)
			assert.ErrorIs(t, askErr, chat.ErrBadMessage)
			assert.ErrorIs(t, noteErr, chat.ErrBadMessage)
		}
		h.configErr = errDown
		for _, request := range []func() outcome{h.ask("a"), h.note("a"), h.do(nil)} {
			assert.ErrorIs(t, request().err, errDown)
		}
		assert.NoError(t, h.stop()().err)
		assert.ErrorContains(t, h.Stop(t.Context(), ""), "ID is empty")
		assert.ErrorContains(t, new(chat.Sessions).Stop(t.Context(), id), "needs Logs")
		h.Timeout = -1
		_, err := h.watch(0).received()
		assert.ErrorContains(t, err, "negative")
		assert.NoDirExists(t, string(h.dir))
	})
}

func TestAPanicLeavesTheSessionUsable(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		assert.Panics(t, func() { _, _ = h.Ask(t.Context(), id, chat.Message{Text: "panic"}) })
		h.ask("hi")()
		assert.Equal(t, "panic|interrupted|hi|one twö|done", h.shown())
	})
}

func TestShutdownWaitsAndThenCancels(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		first, second, third, note := h.ask("1"), h.ask("2"), h.ask("3"), h.note("4")
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()
		assert.ErrorIs(t, h.Shutdown(ctx), context.DeadlineExceeded)
		assert.Equal(t, "1|one twö|done|2|cancelled", h.shown())
		assert.Equal(t, "1\n2\n[note] 4", h.told())
		assert.NoError(t, first().err)
		for _, request := range []func() outcome{second, third, note, h.ask("5")} {
			assert.ErrorIs(t, request().err, chat.ErrShutdown)
		}
		assert.NoError(t, h.stop()().err)
		assert.NoError(t, h.replica().ask("3")().err)
	})
}

func TestOnlyAPauseIsNoError(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		q := h.ask("refund:a")().Questions[0]
		cancel := h.do(func(_ context.Context, a *harness.Agent) (string, error) { return "", a.CancelCall(q.At, nil) })
		assert.ErrorIs(t, cancel().err, tool.ErrPending)
	})
}
