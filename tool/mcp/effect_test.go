package mcp_test

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/rules"
)

// watchedTools learn of effects as those of a program do.
type watchedTools struct {
	tool.Tools
	hasEffect bool
}

func (w *watchedTools) NoteEffect(int) { w.hasEffect = true }

func TestAProgramLearnsWhichFailedCallsMayHaveHadAnEffect(t *testing.T) {
	for mishap, mayHaveRun := range map[string]bool{
		"silent": true, "dies": true, "unreadable": true, string(link.Ran): true,
		string(link.NotRun): false, "refuses": false, "fails": false,
	} {
		for name, changes := range map[string]bool{"pay": true, "mail": true, "read": false} {
			synctest.Test(t, func(t *testing.T) {
				s := &script{tools: []any{definition(name)}, call: func(c *scripted, id, _ json.RawMessage) {
					switch mishap {
					case "dies":
						c.Close()
					case "unreadable":
						c.send(`{"jsonrpc":"2.0","id":%s,"result":{"content":"a"}}`, id)
					case "refuses":
						c.send(`{"jsonrpc":"2.0","id":%s,"error":{"code":-32602,"message":"no"}}`, id)
					case "fails":
						c.send(`{"jsonrpc":"2.0","id":%s,"result":{"isError":true,"content":[]}}`, id)
					case string(link.Ran), string(link.NotRun):
						failure := link.Failure{Outcome: link.Outcome(mishap)}
						c.Write(failure.Line(string(id)))
					}
				}}
				tools, _, err := start(t, mcp.Server{
					Name: "s", Transport: s.transport,
					Rules: rules.Rules{"mail": {Free: true}, "read": {Reads: []rules.Use{{Key: "a"}}}},
				})
				require.NoError(t, err)
				watched := &watchedTools{Tools: tools}
				text := run(t, watched, "s__"+name)
				assert.Equal(t, mayHaveRun && changes, watched.hasEffect, "%s %s: %s", name, mishap, text)
			})
		}
	}
}
