package mcp_test

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

// Each call is cancelled after 1 second, and its server acts after 5.
func TestCancelWait(t *testing.T) {
	for name, want := range map[string]time.Duration{"answers": 5, "dies": 5, "silent": 31, "reads": 1} {
		synctest.Test(t, func(t *testing.T) {
			s := &script{tools: []any{definition(name)}, call: func(c *scripted, id, _ json.RawMessage) {
				switch time.Sleep(5 * time.Second); name {
				case "answers":
					c.answer(id, "late")
				case "dies":
					c.Close()
				}
			}}
			_, client, err := start(t, mcp.Server{
				Name: "s", Transport: s.transport, CancelWait: 30 * time.Second,
				Rules: rules.Rules{"reads": {Reads: []rules.Use{{Key: "a"}}}},
			})
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			began := time.Now()
			_, err = client.Call(ctx, sdk.CallToolParams{Name: "s__" + name}, nil)
			assert.ErrorIs(t, err, context.DeadlineExceeded, name)
			assert.Equal(t, want*time.Second, time.Since(began), name)
			time.Sleep(5 * time.Second)
			assert.Contains(t, s.methods(), "notifications/cancelled", name)
		})
	}
}

// Each call is cancelled after 2 seconds.
func TestAConfirmedCancelIsNoAnswer(t *testing.T) {
	const python = `{"code":0,"message":"Request cancelled"}`
	for name, c := range map[string]struct {
		failure    string
		sent, want time.Duration
	}{
		"python1":  {python, 3, 32},
		"python2":  {`{"code":-32800,"message":"Request cancelled"}`, 3, 32},
		"answers":  {python, 3, 4},
		"reads":    {python, 3, 2},
		"noCancel": {python, 1, 1},
		"go":       {`{"code":0,"message":"request cancelled by the peer"}`, 3, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &script{tools: []any{definition(name)}, call: func(conn *scripted, id, _ json.RawMessage) {
				time.Sleep(c.sent * time.Second)
				conn.send(`{"jsonrpc":"2.0","id":%s,"error":%s}`, id, c.failure)
				if name == "answers" {
					time.Sleep(time.Second)
					conn.answer(id, "late")
				}
			}}
			_, client, err := start(t, mcp.Server{
				Name: "s", Transport: s.transport, CancelWait: 30 * time.Second,
				Rules: rules.Rules{"reads": {Reads: []rules.Use{{Key: "a"}}}},
			})
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			began := time.Now()
			_, err = client.Call(ctx, sdk.CallToolParams{Name: "s__" + name}, nil)
			assert.Error(t, err, name)
			assert.Equal(t, c.want*time.Second, time.Since(began), name)
			time.Sleep(5 * time.Second)
		})
	}
}
