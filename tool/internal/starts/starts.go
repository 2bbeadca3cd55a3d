// Package starts lets the bodies of a lane send their requests in the order in which the lane has
// started them. Each body has its own goroutine, so they would otherwise overtake each other.
package starts

import (
	"context"
	"slices"
	"sync"
	"time"
)

// maxWait ends the wait for calls that middleware holds up. It could be holding them for the very
// call that waits, as a mutex does.
const maxWait = time.Second

// An Order has the calls of a lane that have started and are not done. Its zero value is ready.
type Order struct {
	mu    sync.Mutex
	calls []*Call
}

// A Call is the place of a call in an Order.
type Call struct {
	order *Order
	tool  string
	done  chan struct{} // nil until a later call waits for this one
}

// Add gives a call the next place.
func (o *Order) Add(tool string) *Call {
	c := &Call{order: o, tool: tool}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.calls = append(o.calls, c)
	return c
}

// Done lets later calls go on. It can be called more than once, and on nil.
func (c *Call) Done() {
	if c == nil {
		return
	}
	o := c.order
	o.mu.Lock()
	defer o.mu.Unlock()
	i := slices.Index(o.calls, c)
	if i < 0 {
		return
	}
	o.calls = slices.Delete(o.calls, i, i+1)
	if c.done != nil {
		close(c.done)
	}
}

type callKey struct{}

// With returns the context for the body of a call.
func With(ctx context.Context, c *Call) context.Context { return context.WithValue(ctx, callKey{}, c) }

// Wait waits until the earlier calls of the matching tools are done. The body that was given ctx
// then sends its request, and calls sent. matches must not block.
func Wait(ctx context.Context, matches func(tool string) bool) (sent func()) {
	c, _ := ctx.Value(callKey{}).(*Call)
	if c == nil {
		return func() {}
	}
	patience, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	for earlier := c.previous(matches); earlier != nil; earlier = c.previous(matches) {
		select {
		case <-earlier.done:
		case <-patience.Done():
			if ctx.Err() != nil {
				return c.Done
			}
			earlier.Done() // so that it does not delay each later call as well
		}
	}
	return c.Done
}

// previous returns the last matching call before c, or nil.
func (c *Call) previous(matches func(tool string) bool) *Call {
	o := c.order
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := slices.Index(o.calls, c) - 1; i >= 0; i-- {
		earlier := o.calls[i]
		if !matches(earlier.tool) {
			continue
		}
		if earlier.done == nil {
			earlier.done = make(chan struct{})
		}
		return earlier
	}
	return nil
}
