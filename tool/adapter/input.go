package adapter

import (
	"slices"
	"time"

	"github.com/keywave-go/keywave/tool/internal/canonical"
)

// inputTimeout is how long an MCP call that has asked for input keeps its place. The protocol does
// not tell a server that a client has given up such a call.
const inputTimeout = 2 * time.Minute

// An inputRequest is a call that waits to be repeated with the input that it has asked for.
type inputRequest struct {
	place *place
	timer *time.Timer
}

// holdForInput ends a call but keeps its place, so that only later calls of this Order wait for it.
func (o *Order) holdForInput(p *place) {
	p.Hold()
	o.mu.Lock()
	defer o.mu.Unlock()
	request := &inputRequest{place: p}
	request.timer = time.AfterFunc(inputTimeout, func() {
		expired := o.takeHeld(func(r *inputRequest) bool { return r == request })
		if expired != nil {
			expired.Skip()
		}
	})
	o.held = append(o.held, request)
}

// takeRepeated returns the place of the call that c repeats, or nil. A repeat has a new id.
func (o *Order) takeRepeated(c Call) *place {
	return o.takeHeld(func(r *inputRequest) bool {
		first := r.place.call.Load()
		return first.Name == c.Name && canonical.Equal(first.Arguments, c.Arguments)
	})
}

// takeHeld removes the first request that matches, and returns its place or nil.
func (o *Order) takeHeld(matches func(*inputRequest) bool) *place {
	o.mu.Lock()
	defer o.mu.Unlock()
	i := slices.IndexFunc(o.held, matches)
	if i < 0 {
		return nil
	}
	request := o.held[i]
	request.timer.Stop()
	o.held = slices.Delete(o.held, i, i+1)
	return request.place
}
