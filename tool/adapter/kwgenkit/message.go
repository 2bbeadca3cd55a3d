package kwgenkit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"sync/atomic"

	"github.com/firebase/genkit/go/ai"

	"github.com/keywave-go/keywave/tool/adapter"
)

// A message holds the calls of one response of the model, and their results.
type message struct {
	order *adapter.Order
	calls []*call

	// isPartial says that these are only the restarted calls of a response. Genkit's list of results
	// has the others too, so it is left as it is.
	isPartial bool

	// givenUp says that Genkit returns without waiting for the calls. Nobody gets their results, and
	// the host may begin a retry.
	givenUp atomic.Bool
}

type call struct {
	adapter.Call
	request *ai.ToolRequest // Genkit fills in an empty Ref after the middleware
	taken   atomic.Bool
	output  json.RawMessage

	hadTurn    atomic.Bool
	turnedAway atomic.Bool // it has waited in vain for an earlier call, and has lost its place
}

// requestsIn returns the calls in a message, which can be nil. Genkit's own method for that has
// another result type since version 1.10.
func requestsIn(m *ai.Message) (requests []*ai.ToolRequest) {
	if m == nil {
		return nil
	}
	for _, p := range m.Content {
		if p.IsToolRequest() {
			requests = append(requests, p.ToolRequest)
		}
	}
	return requests
}

func newMessage(guard *adapter.Guard, requests []*ai.ToolRequest, isKnown func(tool string) bool) (*message, error) {
	m, seen := &message{order: guard.NewOrder()}, map[string]bool{}
	for i, r := range requests {
		arguments, err := encode(r.Input)
		if err != nil {
			return nil, fmt.Errorf("input of tool %q: %w", r.Name, err)
		}
		c := &call{Call: adapter.Call{ID: cmp.Or(r.Ref, strconv.Itoa(i)), Name: r.Name, Arguments: arguments}, request: r}
		if seen[c.ID] { // the order must tell equal calls apart as take does
			c.ID += "#" + strconv.Itoa(i)
		}
		seen[c.ID] = true
		m.calls = append(m.calls, c)
		if isKnown(r.Name) {
			m.order.Expect(c.Call)
		} else {
			m.givenUp.Store(true)
		}
	}
	return m, nil
}

// encode returns one text for all spellings of an input. It rounds large numbers, as Genkit does
// before a tool gets them.
func encode(input any) (string, error) {
	data, err := json.Marshal(input)
	if err != nil {
		return "", err
	}
	var copied any
	if err := json.Unmarshal(data, &copied); err != nil {
		return "", err
	}
	data, err = json.Marshal(copied)
	return string(data), err
}

// take returns the first such call that has not begun, or else a new one.
func (m *message) take(name string, input json.RawMessage) *call {
	// Genkit passes the input of a restart as the host has spelled it, so the texts can differ.
	arguments, _ := encode(input) // after an error, it is empty and matches no call
	for _, c := range m.calls {
		if c.Name != name || c.Arguments != arguments {
			continue
		}
		wasTaken := c.taken.Swap(true) // an equal call can come at the same time
		if !wasTaken {
			return c
		}
	}
	return &call{Call: adapter.Call{Name: name, Arguments: string(input)}}
}
