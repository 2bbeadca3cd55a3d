package kwgenkit

import (
	"context"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
)

// A hook can keep a call from its tool. A later call that waits for it is then turned away, and the
// model will make it again. The order forgets such a call, so this file keeps others from passing it.

// followsTurnedAway reports whether c, which has its turn, must follow a call that was turned away.
func (m *message) followsTurnedAway(ctx context.Context, guard *adapter.Guard, c *call) bool {
	followsAbsent := false
	for _, earlier := range m.callsBefore(c) {
		switch {
		case earlier.turnedAway.Load():
			return true
		case !earlier.taken.Load():
			followsAbsent = true
		case followsAbsent && !earlier.hadTurn.Load() && wouldWaitFor(ctx, guard, c, earlier):
			// A call loses its place before it can set turnedAway, so c can get its turn in between.
			return true
		}
	}
	return false
}

// callsBefore returns the calls that are certain to be earlier than c.
func (m *message) callsBefore(c *call) []*call {
	at := slices.Index(m.calls, c)
	if at < 0 { // a hook has changed it, so it can be any call of its tool that has not come
		mayBeOriginal := func(other *call) bool { return other.Name == c.Name && !other.taken.Load() }
		at = slices.IndexFunc(m.calls, mayBeOriginal)
	}
	if at < 0 {
		return nil
	}
	return m.calls[:at]
}

// wouldWaitFor reports whether c cannot have its turn while an earlier call has its place.
func wouldWaitFor(ctx context.Context, guard *adapter.Guard, c, earlier *call) bool {
	ctx = exec.WithoutChecks(ctx)
	// With an error, the result is still what the guard claims.
	own, _ := guard.ClassifyContext(ctx, c.Call)
	other, _ := guard.ClassifyContext(ctx, earlier.Call)
	mayBeImmediate := !own.Exclusive() && len(own.Claims) == 0 // and so wait for no call
	return !mayBeImmediate && plan.Conflict(own, other)
}
