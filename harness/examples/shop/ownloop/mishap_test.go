package main

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/examples/shop/internal/login"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/tool"
)

// askChat sends a history of results as chat completions, with a made-up call for each.
func askChat(client *http.Client, tools tool.Tools, seen []string, text string) ([]tool.Call, error) {
	type object = map[string]any
	var messages []object
	for i, result := range seen {
		id := fmt.Sprint(i)
		messages = append(messages,
			object{"role": "assistant", "tool_calls": []object{{"id": id}}},
			object{"role": "tool", "tool_call_id": id, "content": result})
	}
	messages = append(messages, object{"role": "user", "content": text})
	body, _ := json.Marshal(object{"messages": messages, "tools": tools.List()})
	response, err := client.Post(oddtools.URL, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	reply, _ := io.ReadAll(response.Body)
	return tool.ParseCalls(reply)
}

func TestTheLoopSurvivesMishaps(t *testing.T) {
	oddtools.Chat.TestMishaps(t, func(t *testing.T, client *http.Client, tools tool.Tools) oddtools.Say {
		db, err := sql.Open("sqlite", ":memory:")
		require.NoError(t, err)
		t.Cleanup(func() { db.Close() })
		db.SetMaxOpenConns(1)
		l, err := newLoop(t.Context(), db, tools, exec.NewDomain(), exec.NewDomain())
		require.NoError(t, err)
		var modelErr error
		l.model = func(seen []string, text string) (calls []tool.Call) {
			calls, modelErr = askChat(client, tools, seen, text)
			return calls
		}
		return func(ctx context.Context, text string) error {
			if _, err := l.ask(login.WithTenant(ctx, "north"), "chat", text); err != nil {
				return err
			}
			return modelErr
		}
	})
}
