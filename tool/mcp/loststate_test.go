package mcp_test

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
)

const newSession = "The server s has begun a new session."

func TestAnExpiredSessionIsToldOnce(t *testing.T) {
	server := sdk.NewServer(&sdk.Implementation{Name: "s"}, nil)
	get := &sdk.Tool{Name: "get", Annotations: &sdk.ToolAnnotations{ReadOnlyHint: true}}
	sdk.AddTool(server, get, func(context.Context, *sdk.CallToolRequest, struct{}) (*sdk.CallToolResult, any, error) {
		return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: "got"}}}, nil, nil
	})
	web := httptest.NewServer(sdk.NewStreamableHTTPHandler(func(*http.Request) *sdk.Server { return server }, nil))
	t.Cleanup(web.Close)
	tools, _, err := start(t, mcp.Server{Name: "s", URL: web.URL, TrustHints: true})
	require.NoError(t, err)

	// Before the first result, there is nothing to lose.
	for _, step := range []struct {
		expires bool
		notes   int
	}{{true, 0}, {false, 0}, {true, 1}, {false, 0}, {true, 1}} {
		if step.expires {
			for session := range server.Sessions() {
				require.NoError(t, session.Close())
			}
		}
		results, err := tool.Run(t.Context(), tools, slices.Repeat([]tool.Call{{Name: "s__get"}}, 4))
		require.NoError(t, err)
		var notes []tool.Note
		for _, r := range results {
			assert.Equal(t, "got", r.Text())
			notes = append(notes, r.Notes...)
		}
		require.Len(t, notes, step.notes)
		for _, note := range notes {
			assert.Contains(t, note.Content[0].Text, newSession)
		}
	}
}

func TestARestartIsToldWithTheFirstUsableResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		responses := make(chan string, 1)
		s := &script{tools: []any{definition("get")}, call: func(c *scripted, id, _ json.RawMessage) {
			response := <-responses
			if response == "exit" {
				c.Close()
				return
			}
			c.send(`{"jsonrpc":"2.0","id":%s,%s}`, id, response)
		}}
		tools, client, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
		require.NoError(t, err)
		call := func(response string) string {
			responses <- response
			result, _ := client.Call(t.Context(), sdk.CallToolParams{Name: "s__get"}, nil)
			time.Sleep(time.Minute)
			return string(result)
		}
		for result, want := range map[string]string{
			`{"content":[{"type":"text","text":"a"}], "n":9007199254740993}`: `"a"},.*` + newSession + `.*"n":9007199254740993`,
			`{"isError":true}`: newSession + `.*"isError":true`,
		} {
			assert.Equal(t, result, call(`"result":`+result))
			call("exit")
			call(`"error":{"code":-32602,"message":"no"}`)
			for _, damaged := range []string{`{"content":"a"}`, `[]`, `null`} {
				assert.Equal(t, damaged, call(`"result":`+damaged))
			}
			responses <- `"result":{"content":"a"}`
			assert.Contains(t, run(t, tools, "s__get"), "cannot be read")

			assert.Regexp(t, want, call(`"result":`+result))
			assert.Equal(t, result, call(`"result":`+result))
		}
	})
}

func TestACancelledCallLeavesTheWarningForTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := new(script)
		s.list = func() any {
			time.Sleep(2 * time.Second)
			return []any{definition("get"), definition("exit")}
		}
		s.call = func(c *scripted, id, params json.RawMessage) {
			if bytes.Contains(params, []byte(`"exit"`)) {
				c.Close()
				return
			}
			// The result waits for the new list, which leaves time for a cancel.
			c.send(`{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}`)
			c.answer(id, "got")
		}
		tools, client, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
		require.NoError(t, err)
		run(t, tools, "s__get")
		run(t, tools, "s__exit")
		time.Sleep(time.Minute)

		cancelled, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		_, err = client.Call(cancelled, sdk.CallToolParams{Name: "s__get"}, nil)
		require.NoError(t, err)
		result, err := client.Call(t.Context(), sdk.CallToolParams{Name: "s__get"}, nil)
		require.NoError(t, err)
		assert.Contains(t, string(result), newSession)
	})
}

func TestAStructuredResultGetsTheWarningUnlessThatSpoilsIt(t *testing.T) {
	const (
		named  = `"properties":{"z":{"type":"integer"}}`
		record = `{"z":9007199254740993,"a":1}`
		member = `"keywaveWarning":"[` + newSession
	)
	for name, c := range map[string]struct{ schema, value, want string }{
		"a record":       {`{"type":"object",` + named + `}`, record, `{"z":9007199254740993,"a":1,` + member},
		"an empty one":   {`{` + named + `}`, `{ }`, `{` + member},
		"no schema":      {`null`, record, record},
		"no properties":  {`{"type":"object","properties":{}}`, record, record},
		"a map":          {`{` + named + `,"additionalProperties":true}`, record, record},
		"by patterns":    {`{` + named + `,"patternProperties":{"^x":{}}}`, record, record},
		"a flat map":     {`{` + named + `,"unevaluatedProperties":{}}`, record, record},
		"closed":         {`{` + named + `,"additionalProperties":false}`, `{"z":1}`, `{"z":1}`},
		"closed below":   {`{` + named + `,"allOf":[{"maxProperties":2}]}`, record, record},
		"unknown schema": {`{` + named + `,"$schema":"urn:unknown"}`, record, record},
		"a map below":    {`{` + named + `,"anyOf":[{"additionalProperties":{}}]}`, record, record},
		"by its keys":    {`{` + named + `,"propertyNames":{"type":"string"}}`, record, record},
		"referred to":    {`{` + named + `,"$ref":"#/x","x":{"additionalProperties":{}}}`, record, record},
		"declared":       {`{"properties":{"keywaveWarning":{"type":"integer"}}}`, record, record},
		"variants":       {`{` + named + `,"oneOf":[{"required":["a"]}]}`, record, `{"z":9007199254740993,"a":1,` + member},
		"a decimal":      {`{"properties":{"p":{"pattern":"^(?!x)"}},"$defs":{"D":{"pattern":"(?!x)"}}}`, `{"p":"1"}`, `{"p":"1",` + member},
		"no object":      {`{` + named + `}`, `[{}]`, `[{}]`},
		"name is taken":  {`{` + named + `}`, `{"keywaveWarning":"a"}`, `{"keywaveWarning":"a"}}`},
	} {
		synctest.Test(t, func(t *testing.T) {
			get := definition("get")
			get["outputSchema"] = json.RawMessage(c.schema)
			s := &script{tools: []any{get, definition("exit")}, call: func(conn *scripted, id, params json.RawMessage) {
				if bytes.Contains(params, []byte(`"exit"`)) {
					conn.Close()
					return
				}
				conn.send(`{"jsonrpc":"2.0","id":%s,"result":{"content":[],"structuredContent":%s}}`, id, c.value)
			}}
			tools, client, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
			require.NoError(t, err)
			restart := func() {
				run(t, tools, "s__exit")
				time.Sleep(time.Minute)
			}
			value := run(t, tools, "s__get")
			restart()
			result, err := client.Call(t.Context(), sdk.CallToolParams{Name: "s__get"}, nil)
			require.NoError(t, err)
			assert.Regexp(t, `^{"content":\[{"type":"text","text":"\[`+newSession, string(result), name)
			assert.Contains(t, string(result), `"structuredContent":`+c.want, name)

			restart()
			assert.Equal(t, value, run(t, tools, "s__get"), "%s: a tool of the Set has a note instead", name)
		})
	}
}
