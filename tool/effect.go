package tool

import (
	"context"
	"strings"

	"github.com/keywave-go/keywave/tool/internal/effect"
)

// An effectWatcher is the [Tools] of a program's lane. A program can catch an error with a warning
// that was meant for the model, so package codemode must know which calls to report itself. A
// [Result] does not show that, and the two packages can share no internal one.
type effectWatcher interface {
	// NoteEffect is called with the index of each call that may have had an effect, before its
	// result is delivered.
	NoteEffect(index int)
}

// watchEffects returns the context in which a body can call [effect.Report].
func (j *job) watchEffects(ctx context.Context) context.Context {
	_, isWatched := j.lane.tools.(effectWatcher)
	if !isWatched {
		return ctx
	}
	return effect.Watch(ctx, &j.execution.effectReported)
}

// tellEffect tells the lane's watcher, if it has one, of a committed call that may have had an effect.
func (j *job) tellEffect() {
	watcher, isWatched := j.lane.tools.(effectWatcher)
	if isWatched && j.mayHaveHadEffect(j.ending.result) {
		watcher.NoteEffect(j.index)
	}
}

// mayHaveHadEffect judges a call by its final result. It is false for a tool's own error.
func (j *job) mayHaveHadEffect(r Result) bool {
	switch {
	case !r.Code.MayHaveRun() || j.call.Tool == nil:
		return false
	case r.Code == Withheld && !strings.Contains(r.Text(), mayHaveEffect):
		return false // the host has chosen not to warn, as after a rollback
	case j.execution.effectReported.Load():
		return true // an MCP tool that needs no claims counts as ReadOnly, even if it sends mail
	case j.onlyReads():
		return false
	}
	return r.Code != "" || j.execution.goodRuns.Load() > 0
}
