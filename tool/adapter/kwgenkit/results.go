package kwgenkit

import (
	"encoding/json"
	"reflect"
	"slices"

	"github.com/firebase/genkit/go/ai"
)

// sortResults gives each call its own result in the request that follows the message. It only moves
// what the request has. The output that a call has recorded serves to recognize its result, but must
// never replace it, because the host may have masked a secret since.
func (m *message) sortResults(req *ai.ModelRequest) {
	if len(req.Messages) == 0 {
		return
	}
	results := req.Messages[len(req.Messages)-1]
	if results.Role != ai.RoleTool || len(results.Content) != len(m.calls) {
		return
	}
	sorted, rest := make([]*ai.Part, len(m.calls)), slices.Clone(results.Content)
	assign := func(fits func(*call, *ai.Part) bool) {
		for i, c := range m.calls {
			if sorted[i] != nil {
				continue
			}
			at := slices.IndexFunc(rest, func(p *ai.Part) bool { return fits(c, p) })
			if at >= 0 {
				sorted[i] = withRef(rest[at], c.request.Ref)
				rest = slices.Delete(rest, at, at+1)
			}
		}
	}
	// The surest matches come first. What is left for the last round, the host has changed.
	assign(func(c *call, p *ai.Part) bool { return c.isNamedBy(p) && c.hasReturned(p) })
	assign(func(c *call, p *ai.Part) bool { return m.namesEqualCall(c, p) && c.hasReturned(p) })
	assign(m.namesEqualCall)

	// Results with other refs belong to another run that was given the same registry.
	if len(rest) == 0 {
		results.Content = sorted
	}
}

// isNamedBy reports whether Genkit takes a part for the result of the call.
func (c *call) isNamedBy(p *ai.Part) bool {
	return p.IsToolResponse() && p.ToolResponse.Name == c.Name && p.ToolResponse.Ref == c.request.Ref
}

// namesEqualCall reports whether a part names c, or a call that [message.take] cannot tell from c.
func (m *message) namesEqualCall(c *call, p *ai.Part) bool {
	return slices.ContainsFunc(m.calls, func(other *call) bool {
		return other.isNamedBy(p) && other.Name == c.Name && other.Arguments == c.Arguments
	})
}

// hasReturned reports whether a result is the unchanged output of the call.
func (c *call) hasReturned(result *ai.Part) bool {
	var own ai.MultipartToolResponse
	if err := json.Unmarshal(c.output, &own); err != nil {
		return false
	}
	got := result.ToolResponse
	return reflect.DeepEqual(got.Output, own.Output) && reflect.DeepEqual(got.Content, own.Content)
}

// withRef returns a copy, because the host can have kept the part from a streamed chunk.
func withRef(result *ai.Part, ref string) *ai.Part {
	part, response := *result, *result.ToolResponse
	response.Ref = ref
	part.ToolResponse = &response
	return &part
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
