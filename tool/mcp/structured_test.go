package mcp_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
)

func TestTheModelGetsStructuredDataOnce(t *testing.T) {
	const invoices = `{"invoices":[{"id":"INV-7","payee":"Zoë"}]}`
	long := strings.Repeat("word ", 30)
	for name, tt := range map[string]struct{ text, structured, want string }{
		"a summary":       {"Found 1 invoice.", invoices, "Found 1 invoice.\n" + invoices},
		"a long summary":  {long, `{"id":9007199254740993}`, long + "\n" + `{"id":9007199254740993}`},
		"an empty text":   {"", `{"invoices":[]}`, `{"invoices":[]}`},
		"a copy":          {invoices, invoices, invoices},
		"with escapes":    {`{"payee": "Zo\u00eb", "n": 1}`, `{"payee":"Zoë","n":1}`, `{"payee": "Zo\u00eb", "n": 1}`},
		"a wrapped text":  {"a\nb", `{"result":"a\nb"}`, "a\nb"},
		"a table":         {"Invoices: | INV-7 | Zoë |", invoices, "Invoices: | INV-7 | Zoë |"},
		"one number":      {"Checked 2.", `{"late":2}`, "Checked 2.\n" + `{"late":2}`},
		"an image":        {"Done.", `{"png":"` + strings.Repeat("A", 4000) + `"}`, "Done.\n" + `{"png":"AAAAAAAA… (4000 bytes)"}`},
		"equal by chance": {"Found 6.", `{"found":6,"late":6}`, "Found 6.\n" + `{"found":6,"late":6}`},
		"a part":          {long, `{"body":"` + long + `","lines":1}`, long + "\n" + `{"lines":1}`},
	} {
		text, err := json.Marshal(tt.text)
		require.NoError(t, err)
		s := &script{tools: []any{definition("t")}, call: func(c *scripted, id, _ json.RawMessage) {
			const format = `{"jsonrpc":"2.0","id":%s,"result":{"content":[{"type":"text","text":%s}],"structuredContent":%s}}`
			c.send(format, id, text, tt.structured)
		}}
		tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
		require.NoError(t, err)
		assert.Equal(t, tt.want, run(t, tools, "s__t"), name)
	}
}

func TestToolsThatACallAnnouncesAreThereWithItsResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var signedIn atomic.Bool
		s := &script{
			list: func() any {
				if !signedIn.Load() {
					return []any{definition("toggle")}
				}
				time.Sleep(time.Second)
				return []any{definition("toggle"), definition("unlocked")}
			},
			call: func(c *scripted, id, _ json.RawMessage) {
				signedIn.Store(!signedIn.Load())
				c.send(`{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}`)
				c.answer(id, "done")
			},
		}
		tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
		require.NoError(t, err)
		// Each round has two changes in a row. They must not add up to a list that changes without end.
		for range 30 {
			require.Equal(t, "done", run(t, tools, "s__toggle"))
			assert.Equal(t, []string{"s__toggle", "s__unlocked"}, names(tools))
			require.Equal(t, "done", run(t, tools, "s__toggle"))
			assert.Equal(t, []string{"s__toggle"}, names(tools))
			time.Sleep(time.Minute)
		}
	})
}

func TestASlowListOfToolsFailsNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var called atomic.Bool
		s := &script{tools: []any{definition("t")}}
		s.list = func() any {
			if called.Load() {
				time.Sleep(time.Minute / 2)
			}
			return s.tools
		}
		s.call = func(c *scripted, id, _ json.RawMessage) {
			called.Store(true)
			c.send(`{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}`)
			c.answer(id, "done")
		}
		tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		results, err := tool.Run(ctx, tools, []tool.Call{{Name: "s__t"}})
		require.NoError(t, err)
		assert.Equal(t, "done", results[0].Text())
		time.Sleep(time.Minute)
	})
}
