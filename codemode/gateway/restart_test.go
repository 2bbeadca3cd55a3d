package gateway_test

import (
	"context"
	"strings"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
)

func TestAProgramKeepsItsValueAndTellsOfARestart(t *testing.T) {
	s := newSite(t)
	client := s.connect("one", nil)
	run := func(code string) string {
		return s.call(client, "run_code", map[string]string{"code": code, "description": "test"})
	}
	const pid = `return typeof JSON.parse(await tools.notes__pid({}))`
	assert.Equal(t, "number", run(pid))
	run(`await tools.notes__die({})`)
	var first string
	s.eventually(func() bool {
		first = run(pid)
		return strings.HasPrefix(first, "number")
	})
	assert.Contains(t, first, "number\n[The server notes has begun a new session.")
	assert.Equal(t, "number", run(pid))
}

func TestACancelledProgramDoesNotHideARestart(t *testing.T) {
	s := newSite(t)
	s.config.Allow = []string{"notes__hang"}
	s.config.Servers[0].CancelWait = time.Millisecond
	client := s.connect("one", nil)
	const code = `await tools.notes__pid({});
		await tools.notes__die({}).catch(() => {});
		while (!await tools.notes__pid({}).catch(() => "")) await new Promise(f => setTimeout(f, 300));
		await tools.notes__hang({file: "a"})`
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go client.CallTool(ctx, &sdk.CallToolParams{Name: "run_code", Arguments: map[string]string{"code": code, "description": "test"}})
	s.eventually(func() bool { return s.read("a.state") == "started" })
	cancel()
	assert.Contains(t, s.call(client, "notes__add", note{File: "b"}), "has begun a new session")
}
