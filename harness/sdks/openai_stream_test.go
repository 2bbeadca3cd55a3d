package sdks

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/internal/oddtools"
)

func TestCallsThatTheLastEventLacksAreAnError(t *testing.T) {
	const (
		call    = `{"type":"function_call","call_id":"c","name":"draw","arguments":"{}"}`
		message = `{"type":"message","content":[{"type":"output_text","text":"Done."}]}`
	)
	for _, c := range []struct{ event, item, status, output, want string }{
		{"done", call, "completed", `[]`, "were not run"},
		{"done", call, "completed", `[{"type":"reasoning"}]`, "were not run"},
		{"added", call, "completed", `null`, "were not run"},
		{"done", call, "incomplete", `[]`, "were not run"},
		{"added", call, "incomplete", `[],"incomplete_details":{"reason":"content_filter"}`, "content_filter"},
		{"done", call, "failed", `[],"error":{"message":"overloaded"}`, "overloaded"},
		{"done", call, "completed", `[` + message + `]`, "Done.<nil>"},
		{"done", message, "completed", `[]`, "<nil>"},
	} {
		client := oddtools.Client(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/event-stream")
			for _, item := range []string{c.item, message} {
				fmt.Fprintf(w, `data: {"type":"response.output_item.%s","item":%s}`+"\n\n", c.event, item)
			}
			const last = `data: {"type":"response.%s","response":{"object":"response","status":%[1]q,"output":%s}}`
			fmt.Fprintf(w, last+"\n\n", c.status, c.output)
		}))
		tools, drawn := drawing(t)
		answer, err := StreamOpenAI(t.Context(), openAIOver(client), tools, "m", "Draw.", ignore)
		assert.Contains(t, fmt.Sprint(answer, err), c.want, c)
		assert.Empty(t, *drawn)
	}
}
