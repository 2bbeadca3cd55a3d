package kwgenkit

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/firebase/genkit/go/ai"
	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/adapter"
)

func TestResultsAreMovedButNeverReplaced(t *testing.T) {
	// The calls a and b are equal, and c has other arguments. A result is written as ref=output.
	for _, tt := range []struct{ returned, given, want string }{
		{"1 2 3", "a=2 b=1 c=3", "a=1 b=2 c=3"},
		{"1 2 secret", "a=2 b=1 c=***", "a=1 b=2 c=***"},
		{"secret 2 3", "a=2 b=*** c=3", "a=*** b=2 c=3"},
		{"secret secret secret", "a=*** b=secret c=secret", "a=*** b=secret c=secret"},
		{"1 2 3", "a=3 b=*** c=1", "a=3 b=*** c=1"},
		{"1 2 3", "a=2 b=1 other=3", "a=2 b=1 other=3"},
	} {
		m := new(message)
		for i, output := range strings.Fields(tt.returned) {
			m.calls = append(m.calls, &call{
				Call:    adapter.Call{Name: "read", Arguments: fmt.Sprint(i / 2)},
				request: &ai.ToolRequest{Ref: string("abc"[i])},
				output:  fmt.Appendf(nil, `{"output":%q}`, output),
			})
		}
		results := &ai.Message{Role: ai.RoleTool}
		for result := range strings.FieldsSeq(tt.given) {
			ref, output, _ := strings.Cut(result, "=")
			part := ai.NewToolResponsePart(&ai.ToolResponse{Name: "read", Ref: ref, Output: output})
			part.Metadata = map[string]any{"of": output}
			results.Content = append(results.Content, part)
		}
		m.sortResults(&ai.ModelRequest{Messages: []*ai.Message{{}, results, ai.NewUserTextMessage("from a hook")}})

		var got []string
		for _, p := range results.Content {
			got = append(got, fmt.Sprint(p.ToolResponse.Ref, "=", p.ToolResponse.Output))
			assert.Equal(t, p.ToolResponse.Output, p.Metadata["of"])
		}
		assert.Equal(t, strings.Fields(tt.want), got)
	}
}

// This does what Genkit 1.12 does with metadata. Version 1.4 ignores it, and has no hooks.
func TestMaskedResultsOfEqualCallsAreToldApart(t *testing.T) {
	m, results := new(message), &ai.Message{Role: ai.RoleTool}
	for _, id := range []string{"a", "b"} {
		output := fmt.Appendf(nil, `{"output":"%s secret","metadata":{"own":true}}`, id)
		c := &call{Call: adapter.Call{ID: id, Name: "read"}, request: &ai.ToolRequest{Ref: id}, output: output}
		m.calls = append(m.calls, c)
		assert.Equal(t, id == "b", strings.Contains(string(m.markedOutput(c)), markKey), "only with an equal call")
	}
	for i, c := range m.calls {
		var swapped struct {
			Output   string
			Metadata map[string]any
		}
		assert.NoError(t, json.Unmarshal(m.markedOutput(m.calls[1-i]), &swapped))
		part := ai.NewToolResponsePart(&ai.ToolResponse{Name: "read", Ref: c.ID, Output: swapped.Output[:1]})
		part.Metadata = swapped.Metadata
		results.Content = append(results.Content, part)
	}
	m.sortResults(&ai.ModelRequest{Messages: []*ai.Message{{}, results}})
	for _, p := range results.Content {
		assert.Equal(t, p.ToolResponse.Ref, p.ToolResponse.Output)
		assert.Equal(t, map[string]any{"own": true}, p.Metadata)
	}
}
