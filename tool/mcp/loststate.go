package mcp

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/internal/schema"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/unread"
)

// A server can keep state for a session, such as the selected project. In a new session, calls
// succeed without that state, so nothing else would show the model that it is gone.
const lostStateFormat = "[The server %s has begun a new session. What earlier calls had selected or " +
	"opened there may be gone, so check where its latest calls took effect.]"

// A stateWatch knows whether the model must be told of a new session.
type stateWatch struct {
	hasResult atomic.Bool // before its first result, the model relies on no state
	isDue     atomic.Bool
}

// beginSession must be called before any call is sent in the session, or its result could miss
// the warning.
func (w *stateWatch) beginSession() { w.isDue.Store(w.hasResult.Load()) }

// warnAgain passes a warning that has not reached the model on to the next result.
func (w *stateWatch) warnAgain() { w.isDue.Store(true) }

// takeWarning is called for each result. It returns a warning for the first one after a new
// session has begun, and "" for all others.
func (s *server) takeWarning(ctx context.Context) string {
	s.state.hasResult.Store(true)
	if ctx.Err() != nil {
		return "" // a client drops the result of a cancelled call, so the next one gets the warning
	}
	isDue := s.state.isDue.Swap(false) // in one step, or two results could both get it
	if !isDue {
		return ""
	}
	unread.OnDrop(ctx, s.state.warnAgain)
	return fmt.Sprintf(lostStateFormat, s.Name)
}

// withWarning adds the warning, if one is due, to a result of t that is passed on.
func (s *server) withWarning(ctx context.Context, t *sdk.Tool, result json.RawMessage) json.RawMessage {
	warning := s.takeWarning(ctx)
	if warning == "" {
		return result
	}
	extended, ok := addWarning(result, warning, t.OutputSchema)
	if !ok {
		s.state.warnAgain()
		return result
	}
	return extended
}

// addWarning makes a warning the last part of a result's content, because MCP has no notes. Some
// clients show only the structured content if there is any, so that gets it too if it can. It
// reports false for a damaged result.
func addWarning(result json.RawMessage, warning string, outputSchema any) (extended json.RawMessage, ok bool) {
	var members map[string]json.RawMessage
	err := json.Unmarshal(result, &members)
	if err != nil || members == nil {
		return nil, false
	}
	var content []json.RawMessage
	if sent := members["content"]; sent != nil {
		if err := json.Unmarshal(sent, &content); err != nil {
			return nil, false
		}
	}
	// A text and valid JSON can always be encoded.
	part, _ := json.Marshal(&sdk.TextContent{Text: warning})
	members["content"], _ = json.Marshal(append(content, part))
	if structured, fits := withWarningMember(members["structuredContent"], warning, outputSchema); fits {
		members["structuredContent"] = structured
	}
	extended, _ = json.Marshal(members)
	return extended, true
}

const warningMember = "keywaveWarning"

// withWarningMember returns a structured result with the warning as its last member. It reports
// false if a client could take that member for data, or reject the result because of it.
func withWarningMember(structured json.RawMessage, warning string, outputSchema any) (json.RawMessage, bool) {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(structured, &members) // it stays nil for anything but an object
	keywords, _ := outputSchema.(map[string]any)
	properties, _ := keywords["properties"].(map[string]any)
	if members == nil || len(properties) == 0 || mayDescribeMap(keywords) {
		return nil, false
	}
	// The other members keep their bytes, and so their order and their digits.
	withoutEnd := structured[:bytes.LastIndexByte(structured, '}')]
	separator := ","
	if len(members) == 0 {
		separator = ""
	}
	extended := fmt.Appendf(nil, "%s%s%q:%s}", withoutEnd, separator, warningMember, link.Quote(warning))
	// This also refuses an object that had the member already, because its name is then repeated.
	return extended, schema.Accepts(withoutMemberSchemas(keywords, properties), extended)
}

// mayDescribeMap reports whether a schema can say something about members that it does not name. A
// client may save such a map with the warning as an entry.
func mayDescribeMap(part any) bool {
	keywords, _ := part.(map[string]any)
	for name, value := range keywords {
		switch name {
		case "additionalProperties", "patternProperties", "unevaluatedProperties", "propertyNames", "$ref":
			return true
		case "allOf", "anyOf", "oneOf":
			parts, _ := value.([]any)
			if slices.ContainsFunc(parts, mayDescribeMap) {
				return true
			}
		}
	}
	return false
}

// withoutMemberSchemas returns a schema that allows any value for the server's own members. They do
// not decide about one more, and can have patterns that Go cannot compile, as pydantic's decimals
// do.
func withoutMemberSchemas(keywords, properties map[string]any) json.RawMessage {
	top := maps.Clone(keywords)
	delete(top, "$defs")
	delete(top, "definitions")
	delete(top, "properties")
	if declared, found := properties[warningMember]; found {
		top["properties"] = map[string]any{warningMember: declared}
	}
	encoded, _ := json.Marshal(top) // it was decoded from JSON
	return encoded
}
