package kwgenkit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/firebase/genkit/go/ai"

	"github.com/keywave-go/keywave/tool/adapter"
)

// A message holds the calls of one response of the model, and their results.
type message struct {
	order      *adapter.Order
	calls      []*call
	notOffered []string // the names of called tools that the request does not have

	// givenUp says that Genkit returns without waiting for the calls. Nobody gets their results, and
	// the host may begin a retry.
	givenUp atomic.Bool
}

type call struct {
	adapter.Call
	request *ai.ToolRequest // Genkit fills in an empty Ref after the middleware
	taken   atomic.Bool
	output  json.RawMessage
}

func newMessage(guard *adapter.Guard, tools []*ai.ToolDefinition, requests []*ai.ToolRequest) (*message, error) {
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
		if slices.ContainsFunc(tools, func(t *ai.ToolDefinition) bool { return t.Name == r.Name }) {
			m.order.Expect(c.Call)
		} else {
			m.notOffered = append(m.notOffered, r.Name)
		}
	}
	return m, nil
}

// encode returns an input as the tool will get it. Genkit copies it through JSON on the way.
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
func (m *message) take(name, arguments string) *call {
	for _, c := range m.calls {
		if c.Name == name && c.Arguments == arguments && !c.taken.Swap(true) {
			return c
		}
	}
	return &call{Call: adapter.Call{Name: name, Arguments: arguments}}
}

// sortResults gives each call its own result in the request that follows the message.
func (m *message) sortResults(req *ai.ModelRequest) {
	if len(req.Messages) == 0 {
		return
	}
	results := req.Messages[len(req.Messages)-1]
	if results.Role != ai.RoleTool || len(results.Content) != len(m.calls) {
		return
	}
	parts := make([]*ai.Part, len(m.calls))
	for i, c := range m.calls {
		// Results with other refs belong to another run that was given the same registry.
		answers := func(p *ai.Part) bool { return p.IsToolResponse() && p.ToolResponse.Ref == c.request.Ref }
		var r ai.MultipartToolResponse
		if !slices.ContainsFunc(results.Content, answers) || json.Unmarshal(c.output, &r) != nil {
			return
		}
		parts[i] = ai.NewToolResponsePart(&ai.ToolResponse{Name: c.Name, Ref: c.request.Ref, Output: r.Output, Content: r.Content})
	}
	results.Content = parts
}

// sortByRefs puts the last results of a request in the order of their calls. After a resume,
// Genkit lists them as they finish, and no message of this run knows the calls.
func sortByRefs(req *ai.ModelRequest) {
	n := len(req.Messages)
	if n < 2 || req.Messages[n-1].Role != ai.RoleTool {
		return
	}
	calls, results := req.Messages[n-2], req.Messages[n-1]
	var sorted []*ai.Part
	rest := slices.Clone(results.Content)
	for _, c := range calls.Content {
		i := slices.IndexFunc(rest, func(r *ai.Part) bool {
			return c.IsToolRequest() && r.IsToolResponse() &&
				r.ToolResponse.Ref == c.ToolRequest.Ref && r.ToolResponse.Name == c.ToolRequest.Name
		})
		if i >= 0 {
			sorted = append(sorted, rest[i])
			rest = slices.Delete(rest, i, i+1)
		}
	}
	sorted = append(sorted, rest...)
	if !slices.Equal(sorted, results.Content) { // the message can be one that the host shares
		results.Content = sorted
	}
}
