package relay

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// A keptPlace belongs to a call that the server has answered with input_required. The client then
// repeats the call with a new id, and its later calls must not overtake that repeat.
//
// The callers of the methods in this file hold relay.mu.
type keptPlace struct {
	repeat    repeatKey
	requestID string
	ticket    *order.Ticket
	size      int
	expiry    *time.Timer
}

// A repeatKey is what a repeat has in common with the call and its answer.
type repeatKey struct {
	tool             string
	arguments, state [sha256.Size]byte
	hasInput         bool // tells the repeat from a new, equal call if there is no state
}

// keyOf reads the result of a call with its inputRequests, or the params of a repeat with its
// inputResponses.
func keyOf(c *call, object []byte, inputMember string) repeatKey {
	arguments := link.Canonical(c.arguments)
	if arguments.Kind() != '{' {
		arguments = []byte("{}")
	}
	state := link.Member[string](object, "requestState")
	input := link.Member[map[string]jsontext.Value](object, inputMember)
	return repeatKey{
		tool: c.name, arguments: sha256.Sum256(arguments), state: sha256.Sum256([]byte(state)),
		hasInput: state == "" && len(input) > 0,
	}
}

// keepPlace frees the claims, because the server does nothing until the repeat, and other clients
// should not wait for a person.
func (r *relay) keepPlace(q *request, result []byte) {
	c := q.call
	if r.ended || c.tool.Rule.Immediate {
		return
	}
	c.placeKept = true
	c.ticket.Release()
	place := &keptPlace{repeat: keyOf(c, result, "inputRequests"), requestID: q.id, ticket: c.ticket, size: len(c.arguments)}
	place.expiry = time.AfterFunc(repeatWait, func() {
		r.config.warn(fmt.Sprintf("call %d was not repeated within %v, so later calls go on", c.ticket.Index()+1, repeatWait))
		r.mu.Lock()
		defer r.mu.Unlock()
		r.giveUpPlaces(func(p *keptPlace) bool { return p == place })
	})
	r.kept = append(r.kept, place)
	r.waiting += place.size
}

// takeKeptPlace returns the ticket of the call that c repeats, if there is one.
func (r *relay) takeKeptPlace(c *call, params []byte) (*order.Ticket, bool) {
	if len(r.kept) == 0 {
		return nil, false
	}
	key := keyOf(c, params, "inputResponses")
	i := slices.IndexFunc(r.kept, func(p *keptPlace) bool { return p.repeat == key })
	if i < 0 {
		return nil, false
	}
	return r.removePlace(i), true
}

func (r *relay) giveUpPlaces(matches func(*keptPlace) bool) {
	for i := len(r.kept) - 1; i >= 0; i-- {
		if matches(r.kept[i]) {
			r.removePlace(i).Leave()
		}
	}
}

func (r *relay) removePlace(i int) *order.Ticket {
	place := r.kept[i]
	place.expiry.Stop()
	r.waiting -= place.size
	r.kept = slices.Delete(r.kept, i, i+1)
	return place.ticket
}
