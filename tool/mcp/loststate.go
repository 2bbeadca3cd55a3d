package mcp

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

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

// withWarning adds the warning, if one is due, to a result that is passed on. MCP has no notes, so
// it becomes the last part of the content.
func (s *server) withWarning(ctx context.Context, result json.RawMessage) json.RawMessage {
	warning := s.takeWarning(ctx)
	if warning == "" {
		return result
	}
	extended, ok := appendText(result, warning)
	if !ok {
		s.state.warnAgain()
		return result
	}
	return extended
}

// appendText adds a text to the content of a result. It reports false for a damaged result.
func appendText(result json.RawMessage, text string) (extended json.RawMessage, ok bool) {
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
	part, _ := json.Marshal(&sdk.TextContent{Text: text})
	members["content"], _ = json.Marshal(append(content, part))
	extended, _ = json.Marshal(members)
	return extended, true
}
