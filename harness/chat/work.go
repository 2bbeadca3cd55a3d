package chat

import (
	"context"
	"log/slog"
	"runtime/debug"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/session"
)

// Go starts work that outlives its caller, such as a sub-agent in the background, with a context
// from [exec.Detach]. Stop cancels that context, and Shutdown waits for the work. A session can
// have 32 such functions at once. They run in no order and without a timeout, and a crash loses
// them. If ctx is done, Go starts nothing and returns the cause.
//
// Let the work report with [Sessions.Note], before it returns. Requests that it makes with its
// context, for the same session, share its fate: after a stop they begin no turn, they wait without
// a timeout, and Shutdown does not refuse them. If Config fails, such a note is still stored, unless
// the session has no log or is deleted.
//
// Stop does not wait for that report, which is stored only when the work's calls have returned. If
// the user writes before that, the model answers without knowing of the stop. To keep that time
// short, let your tools and questions obey their context. Even then, a handler that stops and sends
// a message at once usually overtakes the report.
//
// The work keeps the turn that has started it in memory. So let a recurring job loop inside one Go,
// instead of starting each round from the turn of its last report.
//
// If the work panics, package slog gets the stack, and the model learns of the crash with its next
// request.
//
// For work that must outlive a stop, start a goroutine with exec.Detach instead. Its report then
// runs calls even after a stop, Shutdown refuses that report, and a panic ends the process.
func (s *Sessions) Go(ctx context.Context, id string, work func(ctx context.Context)) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	r, err := s.join(exec.Detach(ctx), id, methodGo)
	if err != nil {
		return err
	}
	go func() {
		defer r.leave()
		defer r.recoverWork()
		work(r.ctx)
	}()
	return nil
}

// recoverWork must be deferred. It keeps one session's panic from ending all others.
func (r *request) recoverWork() {
	value := recover()
	if value == nil {
		return
	}
	logger := slog.With("session", r.id)
	logger.Error("chat: background work has panicked", "panic", value, "stack", string(debug.Stack()))
	if err := r.reportCrash(); err != nil {
		logger.Error("chat: the model cannot be told of the panic", "error", err)
	}
}

// reportCrash calls neither Config nor the model, because one of those may be what has panicked.
func (r *request) reportCrash() error {
	const text = noteMarker + "Work in the background has crashed. It may have had an effect."
	report, err := r.sessions.join(r.ctx, r.id, methodNote)
	if err != nil {
		return err
	}
	defer report.leave()
	if err := report.awaitEarlier(); err != nil { // one of them may still have to create the log
		return err
	}
	if !report.mayHaveLog() {
		return nil
	}
	_, err = report.lead(func(_ context.Context, _ *request, log *session.Log) (Reply, error) {
		return Reply{}, storeNote(log, Message{Text: text})
	})
	return err
}
