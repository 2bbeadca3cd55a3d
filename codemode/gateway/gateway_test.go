package gateway_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/keywave-go/keywave/codemode/gateway"
	"github.com/keywave-go/keywave/tool/mcp"
)

// addAll adds notes to one file through several clients, all at once, and returns how many are lost.
func (s *site) addAll(tool string, clients ...*sdk.ClientSession) (lost int) {
	const notes = 50
	var g errgroup.Group
	for i, c := range clients {
		for n := range notes {
			g.Go(func() error {
				_, err := c.CallTool(s.t.Context(), &sdk.CallToolParams{Name: tool, Arguments: note{"a", fmt.Sprintf("%d of %d", n, i)}})
				return err
			})
		}
	}
	require.NoError(s.t, g.Wait())
	return notes*len(clients) - strings.Count(s.read("a"), "\n")
}

func TestTwoClientsLoseNothing(t *testing.T) {
	s := newSite(t)
	s.config.Daemon = []string{"example", "daemon"}
	require.NoError(t, gateway.Serve(s.config.Dir))
	one, two := s.connect("one", nil), s.connect("two", nil)
	pid := program(`return await tools.notes__pid({file: "pid"})`)
	assert.NotEqual(t, s.call(one, "run_code", pid), s.call(two, "run_code", pid), "each has its own server")
	assert.Zero(t, s.addAll("notes__add", one, two))

	here, there := sdk.NewInMemoryTransports()
	direct, err := notesServer(s.notes).Connect(t.Context(), there, nil)
	require.NoError(t, err)
	defer direct.Close()
	client, err := sdk.NewClient(&sdk.Implementation{Name: "direct", Version: "1"}, nil).Connect(t.Context(), here, nil)
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, os.Remove(filepath.Join(s.notes, "a")))
	assert.Positive(t, s.addAll("add", client), "without the gateway, notes are lost")
}

// Clients with different configurations have servers of their own, but their calls are kept apart.
func TestOtherConfigurationLosesNothing(t *testing.T) {
	s := newSite(t)
	one := s.connect("one", nil)
	s.config.Allow = []string{"notes__add"}
	two := s.connect("two", nil)
	pid := program(`return await tools.notes__pid({})`)
	assert.NotEqual(t, s.call(one, "run_code", pid), s.call(two, "run_code", pid))
	var g errgroup.Group
	g.Go(func() error {
		s.call(two, "run_code", program(`
			const numbers = [...Array(50).keys()]
			await Promise.all(numbers.map(i => tools.notes__add({file: "a", text: "program " + i})))`))
		return nil
	})
	assert.NotPanics(t, func() { s.addAll("notes__add", one) })
	require.NoError(t, g.Wait())
	assert.Equal(t, 100, strings.Count(s.read("a"), "\n"))
}

// A tool without a rule holds up the clients that share its server, and no others.
func TestToolWithoutRuleRunsAlone(t *testing.T) {
	s := newSite(t)
	one := s.raw()
	messages := make(chan string, 100)
	two := s.connect("two", listen(messages))
	s.config.Servers = slices.Clone(s.config.Servers)
	s.config.Servers[0].Scope = mcp.ScopeClient
	other := s.connect("other", nil)
	require.NoError(t, one.call("1", "notes__alone", "b", ""))
	s.eventually(func() bool { return s.read("b.state") == "started" })
	assert.Equal(t, "added", s.call(other, "notes__add", note{File: "a"}))
	params := &sdk.CallToolParams{Name: "run_code", Arguments: program(`return await tools.notes__read({file: "a"})`)}
	params.SetProgressToken("1")
	ended := make(chan error)
	go func() {
		_, err := two.CallTool(context.Background(), params)
		ended <- err
	}()
	assert.Equal(t, `notes__read: waits for call 1 of raw (exclusive)`, <-messages)
	one.Close()
	require.NoError(t, <-ended)
}

// listen returns the options of a client that passes on what progress says.
func listen(messages chan<- string) *sdk.ClientOptions {
	return &sdk.ClientOptions{ProgressNotificationHandler: func(_ context.Context, r *sdk.ProgressNotificationClientRequest) {
		messages <- r.Params.Message
	}}
}

func program(code string) any { return map[string]string{"code": code, "description": "a test"} }

// Programs call what only reads. The client approves the rest by its own rules, because it sees a tool for each.
func TestProgramsCannotWrite(t *testing.T) {
	s := newSite(t)
	names := func(c *sdk.ClientSession) (all []string) {
		for tool, err := range c.Tools(t.Context(), nil) {
			require.NoError(t, err)
			all = append(all, tool.Name)
			if tool.Name == "run_code" {
				assert.True(t, tool.Annotations == nil || !tool.Annotations.ReadOnlyHint)
				assert.Contains(t, tool.Description, "notes__pid(args?: {", "the description declares the tools")
			}
		}
		return all
	}
	c := s.connect("careful", nil)
	assert.Equal(t, []string{"run_code", "notes__add", "notes__alone", "notes__grow", "notes__hang"}, names(c))
	assert.Contains(t, s.call(c, "run_code", program(`return await tools.notes__add({file: "a", text: "x"})`)), "there is no tool")
	assert.Contains(t, s.call(c, "notes__read", note{File: "a"}), "there is no such tool", "it is only for programs")
	assert.Empty(t, s.read("a"))

	s.config.Allow, s.config.Deny = []string{"notes__add"}, []string{"notes__read"}
	c = s.connect("other", nil)
	assert.Equal(t, []string{"run_code", "notes__alone", "notes__grow", "notes__hang", "notes__read"}, names(c))
	s.call(c, "run_code", program(`await tools.notes__add({file: "a", text: "x"})`))
	assert.Equal(t, "x\n", s.read("a"))
	assert.Equal(t, "x\n", s.call(c, "notes__read", note{File: "a"}))
}

func TestClientHearsWhichServersAreMissing(t *testing.T) {
	s := newSite(t)
	s.config.Servers = append(s.config.Servers, mcp.Server{Name: "broken", Command: "/no/such/command"})
	s.config.Warn = nil
	assert.Regexp(t, "Some tools are missing: .*broken.*/no/such/command", s.connect("client", nil).InitializeResult().Instructions)
}

// Claude Code shows the model 2,048 characters of a description, and the whole schema.
func TestDescriptionFitsClaudeCode(t *testing.T) {
	s := newSite(t)
	tools, err := s.connect("claude-code", nil).ListTools(t.Context(), nil)
	require.NoError(t, err)
	assert.LessOrEqual(t, len(tools.Tools[0].Description), 2048)
	assert.Contains(t, tools.Tools[0].Description, "notes__pid")
	assert.Contains(t, fmt.Sprint(tools.Tools[0].InputSchema), "notes__pid(args?: {")
}

// A client reads why a call waits, and what its server says about it. Its cancel reaches the server.
func TestProgressAndCancel(t *testing.T) {
	s := newSite(t)
	messages := make(chan string, 100)
	one, two := s.connect("one", listen(messages)), s.connect("two", listen(messages))
	call := func(ctx context.Context, c *sdk.ClientSession, tool, token string) <-chan error {
		params := &sdk.CallToolParams{Name: tool, Arguments: note{File: "a", Text: token}}
		params.SetProgressToken(token)
		ended := make(chan error, 1)
		go func() {
			_, err := c.CallTool(ctx, params)
			ended <- err
		}()
		return ended
	}
	ctx, cancel := context.WithCancel(t.Context())
	first := call(ctx, one, "notes__hang", "first")
	assert.Equal(t, "half way", <-messages)
	second := call(t.Context(), two, "notes__add", "second")
	assert.Equal(t, "waits for call 1 of one (write notes/a)", <-messages)
	cancel()
	require.ErrorIs(t, <-first, context.Canceled)
	require.NoError(t, <-second)
	assert.Equal(t, "cancelled", s.read("a.state"), "the second call has waited for the end of the first")
}

func TestChangedToolsReachTheClient(t *testing.T) {
	s := newSite(t)
	changed := make(chan struct{}, 10)
	c := s.connect("one", &sdk.ClientOptions{
		ToolListChangedHandler: func(context.Context, *sdk.ToolListChangedRequest) { changed <- struct{}{} },
	})
	assert.Equal(t, "grown", s.call(c, "notes__grow", note{}))
	s.eventually(func() bool {
		<-changed
		list, err := c.ListTools(t.Context(), nil)
		require.NoError(t, err)
		return len(list.Tools) == 6
	})
	assert.Equal(t, "new", s.call(c, "notes__new", note{}))
}
