// Package asynccall tells which results the model had read when it made a call of a tool.Async.
// The order of the messages does not tell, because results arrive late and in any order.
package asynccall

import (
	"context"
	"sync/atomic"
)

// A Call is a call of an Async. The calls that its body makes share it, unless the body opens an
// Async of its own.
type Call struct {
	Conversation uint64 // unique in the process
	Message      int    // the index of the first call in its message
	ResultsRead  int    // how many results the model had read when it made the call
	Outer        *Call  // the call whose body has opened its Async, or nil

	// The place of its result among all results, from 1, or 0 if it has none yet. It is atomic
	// because the bodies of other calls read it while this one ends.
	place atomic.Int64
}

// End notes that the call has got its result, after so many others.
func (c *Call) End(earlierResults int) { c.place.Store(int64(earlierResults) + 1) }

// HasResult reports whether End has been called.
func (c *Call) HasResult() bool { return c.place.Load() > 0 }

// IsAmongFirst reports whether the result of c is one of the first n results of its conversation.
func (c *Call) IsAmongFirst(n int) bool {
	place := c.place.Load()
	return place > 0 && place <= int64(n)
}

// UnreadBy reports whether the model made another call of the same conversation before it had read
// the result of c. The outer calls of both count too. A call that is not async is nil.
func (c *Call) UnreadBy(other *Call) bool {
	for ; c != nil; c = c.Outer {
		for o := other; o != nil; o = o.Outer {
			areSiblings := o != c && o.Conversation == c.Conversation
			if areSiblings && !c.IsAmongFirst(o.ResultsRead) {
				return true
			}
		}
	}
	return false
}

type callKey struct{}

// With returns the context for the policy, the question and the body of a call.
func With(ctx context.Context, c *Call) context.Context { return context.WithValue(ctx, callKey{}, c) }

// Of returns the call that ctx was made for, or nil.
func Of(ctx context.Context) *Call {
	c, _ := ctx.Value(callKey{}).(*Call)
	return c
}
