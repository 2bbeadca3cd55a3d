package kwgenkit

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/firebase/genkit/go/ai"
)

// markKey is the member of a result's metadata that has the ID of its call.
const markKey = "keywaveCall"

// markedOutput returns the output of a call, with a mark if the message has an equal call. Newer
// versions of Genkit pass metadata on, so the mark identifies a result even after a hook has
// changed it.
func (m *message) markedOutput(c *call) json.RawMessage {
	hasEqual := slices.ContainsFunc(m.calls, func(other *call) bool { return other != c && other.equals(c) })
	if !hasEqual || m.isPartial {
		return c.output
	}
	var output, metadata map[string]json.RawMessage
	if err := json.Unmarshal(c.output, &output); err != nil || output == nil {
		return c.output
	}
	_ = json.Unmarshal(output["metadata"], &metadata) // most outputs have none
	if metadata == nil {
		metadata = map[string]json.RawMessage{}
	}
	// None of these can fail: they have only a text, and what came from JSON.
	metadata[markKey], _ = json.Marshal(c.ID)
	output["metadata"], _ = json.Marshal(metadata)
	marked, _ := json.Marshal(output)
	return marked
}

// equals reports whether [message.take] cannot tell two calls apart.
func (c *call) equals(other *call) bool {
	return c.Name == other.Name && c.Arguments == other.Arguments
}

// lastStep returns the model's last message and its results, or nil. Middleware can have added
// messages of the user after them.
func lastStep(req *ai.ModelRequest) (calls, results *ai.Message) {
	i := len(req.Messages) - 1
	for i > 0 && req.Messages[i].Role == ai.RoleUser {
		i--
	}
	if i < 1 || req.Messages[i].Role != ai.RoleTool {
		return nil, nil
	}
	return req.Messages[i-1], req.Messages[i]
}

// sortResults gives each call its own result in the request that follows the message. It only moves
// what the request has. The output that a call has recorded serves to recognize its result, but
// must never replace it, because the host may have masked a secret since.
func (m *message) sortResults(req *ai.ModelRequest) {
	_, results := lastStep(req)
	if results == nil || m.isPartial || len(results.Content) != len(m.calls) {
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
	// The surest matches come first. The last round is for results that the host has changed.
	assign(func(c *call, p *ai.Part) bool { return p.Metadata[markKey] == c.ID && m.namesEqualCall(c, p) })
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

// namesEqualCall reports whether a part names c, or a call that equals it.
func (m *message) namesEqualCall(c *call, p *ai.Part) bool {
	return slices.ContainsFunc(m.calls, func(other *call) bool {
		return other.isNamedBy(p) && other.equals(c)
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

// withRef returns a copy without the mark. The host can have kept the original from a streamed
// chunk.
func withRef(result *ai.Part, ref string) *ai.Part {
	part, response := *result, *result.ToolResponse
	response.Ref = ref
	part.ToolResponse = &response
	part.Metadata = maps.Clone(part.Metadata)
	delete(part.Metadata, markKey)
	return &part
}

// sortByRefs puts the last results of a request in the order of their calls. After a resume,
// Genkit lists them as they finish, and no message of this run knows the calls.
func sortByRefs(req *ai.ModelRequest) {
	calls, results := lastStep(req)
	if results == nil {
		return
	}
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
