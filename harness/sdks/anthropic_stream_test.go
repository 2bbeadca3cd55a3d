package sdks

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

func TestMalformedArgumentsDoNotRunAndRefusedBlocksAreNotKept(t *testing.T) {
	streams := []string{eventStream([]string{
		messageStart,
		`{"type":"content_block_start","index":0,"content_block":{"type":"thinking","thinking":"Hm","signature":""}}`,
		`{"type":"content_block_start","index":1,"content_block":{"type":"text","text":" "}}`,
		`{"type":"content_block_start","index":2,"content_block":{"type":"tool_use","id":"a","name":"clear","input":{}}}`,
		`{"type":"content_block_delta","index":2,"delta":{"type":"input_json_delta","partial_json":"{\"id\": abc}"}}`,
		`{"type":"content_block_stop","index":2}`,
		`{"type":"message_delta","delta":{"stop_reason":"tool_use"}}`,
		`{"type":"message_stop"}`,
	}), eventStream(providers["anthropic"].answer)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		io.WriteString(w, streams[0])
		streams = streams[1:]
	}))
	defer server.Close()
	clearAll, err := tool.New(tool.Spec[struct{}, string]{
		Name: "clear",
		Run:  func(context.Context, struct{}) (string, error) { return "cleared", nil },
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(clearAll)
	require.NoError(t, err)
	request, err := anthropicRequest(tools, "m", "Go.")
	require.NoError(t, err)

	_, err = converseAnthropicStream(t.Context(), anthropicClient(server.URL), tools, &request, func(string) {})
	require.NoError(t, err)
	reply, _ := json.Marshal(request.Messages[1].Content)
	assert.JSONEq(t, `[{"type":"tool_use","id":"a","name":"clear","input":{}}]`, string(reply))
	results, _ := json.Marshal(request.Messages[2])
	assert.Contains(t, string(results), "arguments are invalid")
}
