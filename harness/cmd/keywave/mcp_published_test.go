//go:build unix

//lint:file-ignore SA1019 Published servers still use roots and sampling.

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

// published returns the path of a program from npm.
func published(t testing.TB, name string) string {
	dir := os.Getenv("KEYWAVE_RELAY_NPM")
	if dir == "" {
		t.Skip("make relay installs the software that this needs")
	}
	t.Setenv("KEYWAVE_STATE_DIR", t.TempDir())
	return filepath.Join(dir, "node_modules", ".bin", name)
}

// bothWays returns two clients of a server's command: a direct one, and one with the relay.
func bothWays(t testing.TB, root string, server ...string) (direct, relayed *sdk.ClientSession) {
	return fullClient(t, root, exec.Command(server[0], server[1:]...)),
		fullClient(t, root, relayCommand(t, append([]string{"--"}, server...)...))
}

// fullClient returns a client that has a root, and answers the server's questions.
func fullClient(t testing.TB, root string, cmd *exec.Cmd) *sdk.ClientSession {
	client := sdk.NewClient(&sdk.Implementation{Name: "test", Version: "1"}, &sdk.ClientOptions{
		CreateMessageHandler: func(context.Context, *sdk.CreateMessageRequest) (*sdk.CreateMessageResult, error) {
			return &sdk.CreateMessageResult{Role: "assistant", Model: "m", Content: &sdk.TextContent{Text: "sampled"}}, nil
		},
		ElicitationHandler: func(context.Context, *sdk.ElicitRequest) (*sdk.ElicitResult, error) {
			return &sdk.ElicitResult{Action: "decline"}, nil
		},
	})
	client.AddRoots(&sdk.Root{URI: "file://" + root})
	session, err := client.Connect(t.Context(), &sdk.CommandTransport{Command: cmd, TerminateDuration: time.Second}, nil)
	require.NoError(t, err)
	t.Cleanup(func() { session.Close() })
	_, err = session.ListTools(t.Context(), nil)
	require.NoError(t, err)
	return session
}

func callWith(ctx context.Context, c *sdk.ClientSession, tool, arguments string) (*sdk.CallToolResult, error) {
	result, err := c.CallTool(ctx, &sdk.CallToolParams{Name: tool, Arguments: json.RawMessage(arguments)})
	if err == nil && result.IsError {
		err = fmt.Errorf("%s: %v", tool, result.Content[0])
	}
	return result, err
}

func TestPublishedServerGivesEqualAnswers(t *testing.T) {
	direct, relayed := bothWays(t, t.TempDir(), published(t, "mcp-server-everything"))
	clock := regexp.MustCompile(`\d+:\d\d:\d\d`)
	answers := func(c *sdk.ClientSession) (all []string) {
		add := func(result sdk.Result, err error) {
			require.NoError(t, err)
			text, err := json.Marshal(result)
			require.NoError(t, err)
			all = append(all, clock.ReplaceAllString(string(text), "time"))
		}
		ctx := t.Context()
		add(c.InitializeResult(), nil)
		add(c.ListResources(ctx, nil))
		add(c.ListResourceTemplates(ctx, nil))
		add(c.ListPrompts(ctx, nil))
		add(c.ListTools(ctx, nil))
		add(c.GetPrompt(ctx, &sdk.GetPromptParams{Name: "simple-prompt"}))
		add(c.ReadResource(ctx, &sdk.ReadResourceParams{URI: "demo://resource/dynamic/text/1"}))
		add(c.Complete(ctx, &sdk.CompleteParams{
			Ref:      &sdk.CompleteReference{Type: "ref/prompt", Name: "completable-prompt"},
			Argument: sdk.CompleteParamsArgument{Name: "department", Value: "E"},
		}))
		add(c.CallTool(ctx, &sdk.CallToolParams{Name: "get-sum"})) // its result is an error
		for _, call := range []string{
			`echo {"message": "<é>"}`, `get-sum {"a": 1, "b": 2}`, `get-tiny-image {}`, `get-roots-list {}`,
			`get-annotated-message {"messageType": "error", "includeImage": true}`,
			`get-resource-links {}`, `get-resource-reference {}`, `get-structured-content {"location": "Chicago"}`,
			`gzip-file-as-resource {"data": "data:text/plain,hello", "outputType": "resource"}`,
			`trigger-long-running-operation {"duration": 0.1}`,
			`trigger-sampling-request {"prompt": "Hi"}`, `trigger-elicitation-request {}`,
			`toggle-simulated-logging {}`, `toggle-simulated-logging {}`,
		} {
			tool, arguments, _ := strings.Cut(call, " ")
			add(callWith(ctx, c, tool, arguments))
		}
		return all
	}
	assert.Equal(t, answers(direct), answers(relayed))
}

func TestPublishedServerLosesNoEdit(t *testing.T) {
	server, outer := published(t, "mcp-server-filesystem"), t.TempDir()
	root := filepath.Join(outer, "project")
	require.NoError(t, os.Mkdir(root, 0o700))
	direct1, relayed1 := bothWays(t, root, server, outer)
	direct2, relayed2 := bothWays(t, root, server, root)
	const edits = 400
	file := filepath.Join(root, "file")
	lost := func(clients ...*sdk.ClientSession) int {
		var text []byte
		for i := range edits {
			text = fmt.Appendf(text, "old %d.\n", i)
		}
		require.NoError(t, os.WriteFile(file, text, 0o600))
		var g errgroup.Group
		g.SetLimit(4)
		for i := range edits {
			g.Go(func() error {
				const edit = `{"path": %q, "edits": [{"oldText": "old %d.", "newText": "new"}]}`
				_, err := callWith(t.Context(), clients[i%2], "edit_file", fmt.Sprintf(edit, []string{"file", file}[i%2], i))
				return err
			})
		}
		require.NoError(t, g.Wait())
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return strings.Count(string(text), "old")
	}
	without := lost(direct1, direct2)
	t.Logf("two clients lose %d of %d edits without keywave", without, edits)
	assert.NotZero(t, without, "this test must be able to find what is lost")
	assert.Zero(t, lost(relayed1, relayed2))

	_, err := callWith(t.Context(), relayed1, "write_file", fmt.Sprintf(`{"path": %q, "content": ""}`, outer+"/a"))
	assert.ErrorContains(t, err, "Access denied", "the server keeps to the roots of the client")
}

// TestPublishedServerLosesNoEdit has the control without keywave.
func TestPublishedServerInEveryPairOfForms(t *testing.T) {
	program, home, stateDir := published(t, "mcp-server-filesystem"), t.TempDir(), t.TempDir()
	local := serverEntry{command: []string{program, home}, home: home}
	web := httptest.NewServer(&bridge{t: t, command: func() *exec.Cmd {
		cmd := exec.Command(program, home)
		cmd.Env = append(os.Environ(), "HOME="+home)
		return cmd
	}})
	t.Cleanup(web.Close)
	remote := serverEntry{url: web.URL, home: home, rules: `{"edit_file": {"writes": [{"path": "path"}]}}`}
	ways := []struct {
		name   string
		form   form
		server serverEntry
	}{{"--", relayForm, local}, {"--url", relayForm, remote}, {"--config", configForm, local}, {"agent", agentForm, local}}
	file := filepath.Join(home, "file")
	for i, first := range ways {
		for _, second := range ways[i:] {
			// Each pair has new processes, because an agent that is idle for minutes repeats its request.
			t.Run(first.name+" beside "+second.name, func(t *testing.T) {
				one := startForm(t, first.form, first.server, stateDir, formOptions{})
				two := startForm(t, second.form, second.server, stateDir, formOptions{})
				for _, path := range []string{file, "file", "~/file"} {
					lost := lostEdits(t, file, path, one, two)
					t.Logf("with the path %s: %d of 200 edits are lost", path, lost)
					assert.Zero(t, lost)
				}
			})
		}
	}
}

// lostEdits lets each client make 100 edits of a file at once. Every fourth has the absolute path,
// so that the spellings also meet.
func lostEdits(t *testing.T, file, path string, clients ...*formClient) int {
	const edit = `edit_file {"path": %q, "edits": [{"oldText": %q, "newText": "new"}]}`
	var text []byte
	messages := make([][]string, len(clients))
	for n := range clients {
		for i := range 100 {
			line, spelling := fmt.Sprintf("old %d.%d.", n, i), path
			if i%4 == n {
				spelling = file
			}
			text = fmt.Appendln(text, line)
			messages[n] = append(messages[n], fmt.Sprintf(edit, spelling, line))
		}
	}
	require.NoError(t, os.WriteFile(file, text, 0o600))
	for n, c := range clients {
		c.send(messages[n]...)
	}
	for n, c := range clients {
		for range messages[n] {
			require.Contains(t, receiveSoon(t, c.received), "+new")
		}
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	return strings.Count(string(text), "old")
}

// Each edit needs the one before it, and all calls are sent before the first answer.
func TestPublishedServerGetsCallsInTheirOrder(t *testing.T) {
	server, dir := published(t, "mcp-server-filesystem"), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "file"), []byte("v0"), 0o600))
	const (
		rounds = 200
		call   = `{"jsonrpc":"2.0","id":"%s %d","method":"tools/call","params":{"name":%[1]q,"arguments":%[3]s}}`
	)
	var input strings.Builder
	for i := range rounds {
		edit := fmt.Sprintf(`{"path":"file","edits":[{"oldText":"v%d","newText":"v%d"}]}`, i, i+1)
		fmt.Fprintf(&input, call+"\n", "edit_file", i, edit)
		fmt.Fprintf(&input, call+"\n", "read_text_file", i, `{"path":"file"}`)
	}
	cmd := relayCommand(t, "--", server, dir)
	cmd.Stdin = strings.NewReader(input.String())
	out, err := cmd.Output()
	require.NoError(t, err)
	reads := regexp.MustCompile(`"text":"v(\d+)"`).FindAllStringSubmatch(string(out), -1)
	require.Len(t, reads, rounds)
	for i, read := range reads {
		require.Equal(t, fmt.Sprint(i+1), read[1])
	}
}

// BenchmarkPublishedServer reports the throughput of 8 independent calls at a time through the
// relay, as a share of the direct one. The control is cat in place of the relay, which is what
// anything between client and server costs. The ways take turns, so that load affects all.
//
// KEYWAVE_RELAY_BASELINE can name another build of keywave, which is then the control.
func BenchmarkPublishedServer(b *testing.B) {
	dir := b.TempDir()
	for _, tt := range []struct{ name, server, argument, tool, arguments string }{
		{"wait-100ms", "everything", "stdio", "trigger-long-running-operation", `{"duration": 0.1, "steps": 1}`},
		{"wait-50ms", "everything", "stdio", "trigger-long-running-operation", `{"duration": 0.05, "steps": 1}`},
		{"wait-20ms", "everything", "stdio", "trigger-long-running-operation", `{"duration": 0.02, "steps": 1}`},
		{"write-small-file", "filesystem", dir, "write_file", `{"path": "file#", "content": "text"}`},
		{"echo", "everything", "stdio", "echo", `{"message": "text"}`},
	} {
		b.Run(tt.name, func(b *testing.B) {
			server := published(b, "mcp-server-"+tt.server)
			direct, relayed := bothWays(b, dir, server, tt.argument)
			between, metric := exec.Command("sh", "-c", `cat | "$0" "$1" | cat`, server, tt.argument), "cat-of-direct"
			if baseline := os.Getenv("KEYWAVE_RELAY_BASELINE"); baseline != "" {
				between, metric = exec.Command(baseline, "mcp", "--", server, tt.argument), "baseline-of-direct"
			}
			copied := fullClient(b, dir, between)
			const workers, each = 8, 4
			round := func(c *sdk.ClientSession) float64 {
				start := time.Now()
				var g errgroup.Group
				for worker := range workers {
					g.Go(func() (err error) {
						for i := 0; i < each && err == nil; i++ {
							_, err = callWith(b.Context(), c, tt.tool, strings.ReplaceAll(tt.arguments, "#", fmt.Sprint(worker)))
						}
						return err
					})
				}
				require.NoError(b, g.Wait())
				return time.Since(start).Seconds()
			}
			var without, with, control float64
			for b.Loop() {
				without += round(direct)
				with += round(relayed)
				control += round(copied)
			}
			b.ReportMetric(without/with, "of-direct")
			b.ReportMetric(without/control, metric)
			b.ReportMetric(float64(b.N*workers*each)/with, "calls/s")
		})
	}
}
