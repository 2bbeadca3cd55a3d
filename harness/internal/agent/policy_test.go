package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/mcp"
)

// hostWithFiles returns a host in a new working directory, whose files a and b have the text "one".
func hostWithFiles(t *testing.T, flags Flags) *Host {
	t.Chdir(t.TempDir())
	t.Setenv("OPENAI_API_KEY", "")
	root, err := keys.OpenRoot(".")
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	require.NoError(t, root.WriteFile("a", []byte("one"), 0o600))
	require.NoError(t, root.WriteFile("b", []byte("one"), 0o600))
	flags.Model, flags.BaseURL = "m", "unused"
	h, err := New(flags, Setup{Root: root, Out: screen.Output{Writer: io.Discard, Width: 80}})
	require.NoError(t, err)
	h.log.Store(session.OpenMemory())
	return h
}

// runApproving runs a message, allows every call, and returns the indexes of those it was asked
// about.
func runApproving(t *testing.T, h *Host, calls ...tool.Call) (results []tool.Result, asked []int) {
	pipeline := h.pipeline()
	pipeline.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
		asked = append(asked, q.Call.Index)
		return tool.Answer{Allow: true}, nil
	}
	results, err := pipeline.Run(t.Context(), h.tools, calls)
	require.NoError(t, err)
	return results, asked
}

func TestNobodyIsAskedAboutACallThatIsCertainToFail(t *testing.T) {
	for yes, want := range map[bool][]int{false: {3}, true: nil} {
		results, asked := runApproving(t, hostWithFiles(t, Flags{Yes: yes}),
			tool.Call{Name: "read", Arguments: `{"path":"../x"}`},
			tool.Call{Name: "write", Arguments: `{"path":"../x","content":""}`},
			tool.Call{Name: "edit", Arguments: `{"path":"a","old":"onee","new":"1"}`},
			tool.Call{Name: "edit", Arguments: `{"path":"b","old":"one","new":"1"}`},
			tool.Call{Name: "shell", Arguments: `{"command":"rm b"}`})
		assert.Equal(t, want, asked)
		assert.Contains(t, results[0].Text(), "use the shell")
		assert.Contains(t, results[1].Text(), "use the shell")
		assert.Equal(t, "a: it does not have the text to replace", results[2].Text())
		assert.False(t, results[3].IsError, "an unrelated edit runs")
		assert.Contains(t, results[4].Text(), "may depend on call 2")
	}
}

func TestACallThatIsCertainToFailUsesUpItsPipedAnswer(t *testing.T) {
	h := hostWithFiles(t, Flags{})
	require.NoError(t, os.WriteFile("answers", []byte("y\nn\n"), 0o600))
	answers, err := os.Open("answers")
	require.NoError(t, err)
	defer answers.Close()
	defer func(old *os.File) { os.Stdin = old }(os.Stdin)
	os.Stdin = answers
	h.Screen = screen.New(h.setup.Out, true)
	results, err := h.pipeline().Run(t.Context(), h.tools, []tool.Call{
		{Name: "remove", Arguments: `{"path":"missing"}`}, {Name: "remove", Arguments: `{"path":"a"}`},
	})
	require.NoError(t, err)
	assert.Equal(t, tool.NotRun, results[0].Code)
	assert.Equal(t, tool.ApprovalRejected, results[1].Code)
}

func TestProgramsReplaceOnlyWhatTheyOrTheModelHaveRead(t *testing.T) {
	const read, write = `tools.read({path: "a"})`, `tools.write({path: "a", content: "two"})`
	for _, tt := range []struct {
		programs []string // of one message
		want     string
	}{
		{[]string{`await tools.shell({command: 'read -r a <a; echo "$a"'}); await ` + write}, "one"},
		{[]string{"await Promise.all([" + read + ", " + write + "])"}, "one"},
		{[]string{"return await " + read, "await " + write}, "one"},
		{[]string{`await tools.write({path: "a", content: (await ` + read + `).text + "two"})`}, "onetwo"},
	} {
		h := hostWithFiles(t, Flags{Yes: true})
		h.restore(&session.View{Turns: []*session.Turn{{Started: time.Now().Add(-time.Hour)}}})
		tools, err := codemode.New(h.tools, js.New(), codemode.Options{})
		require.NoError(t, err)
		var calls []tool.Call
		for _, program := range tt.programs {
			arguments, err := json.Marshal(map[string]string{"description": "test", "code": program})
			require.NoError(t, err)
			calls = append(calls, tool.Call{Name: "run_code", Arguments: string(arguments)})
		}
		results, err := h.pipeline().Run(t.Context(), tools, calls)
		require.NoError(t, err)
		text, err := os.ReadFile("a")
		require.NoError(t, err)
		assert.Equal(t, tt.want, string(text), tt.programs)
		if tt.want == "one" {
			assert.Contains(t, results[len(results)-1].Text(), "not seen")
		}
	}
}

func TestAnMCPToolWithoutClaimsNeedsApproval(t *testing.T) {
	server := sdk.NewServer(&sdk.Implementation{Name: "mail"}, nil)
	for _, name := range []string{"find", "send"} {
		sdk.AddTool(server, &sdk.Tool{Name: name}, func(context.Context, *sdk.CallToolRequest, struct{}) (*sdk.CallToolResult, any, error) {
			return &sdk.CallToolResult{}, nil, nil
		})
	}
	web := httptest.NewServer(sdk.NewStreamableHTTPHandler(func(*http.Request) *sdk.Server { return server }, nil))
	defer web.Close()
	config := t.TempDir() + "/mcp.json"
	require.NoError(t, os.WriteFile(config, []byte(`{"mcpServers": {"mail": {"url": "`+web.URL+`", "keywave": {"rules": {
		"find": {"reads": [{"key": "inbox"}]}, "send": {"free": true}}}}}}`), 0o600))
	h := hostWithFiles(t, Flags{MCP: config, Dir: "."})
	h.client = mcp.Connect(h.tools, h.servers...)
	defer h.Close()
	require.NoError(t, h.client.Ready(t.Context()))
	results, asked := runApproving(t, h, tool.Call{Name: "mail__find"}, tool.Call{Name: "mail__send"})
	assert.False(t, results[0].IsError, results[0].Text())
	assert.Equal(t, []int{1}, asked)
}

func TestWarningsAboutAServerAreShownOnce(t *testing.T) {
	server := sdk.NewServer(&sdk.Implementation{Name: "mail"}, nil)
	find := &sdk.Tool{Name: "find", InputSchema: map[string]any{"type": "object"}}
	server.AddTool(find, nil)
	server.AddReceivingMiddleware(func(next sdk.MethodHandler) sdk.MethodHandler {
		return func(ctx context.Context, method string, r sdk.Request) (sdk.Result, error) {
			if method == "tools/list" {
				return &sdk.ListToolsResult{Tools: []*sdk.Tool{find}, NextCursor: "more"}, nil
			}
			return next(ctx, method, r)
		}
	})
	web := httptest.NewServer(sdk.NewStreamableHTTPHandler(func(*http.Request) *sdk.Server { return server }, nil))
	defer web.Close()
	config := t.TempDir() + "/mcp.json"
	require.NoError(t, os.WriteFile(config, []byte(`{"mcpServers": {"mail": {"url": "`+web.URL+`"}}}`), 0o600))
	h := hostWithFiles(t, Flags{MCP: config, Dir: "."})
	var out strings.Builder
	h.warnings.screen = screen.New(screen.Output{Writer: &out, Width: 80}, false)
	for range 2 {
		h.client = mcp.Connect(h.tools, h.servers...)
		require.NoError(t, h.client.Ready(t.Context()))
		h.Close()
	}
	assert.Regexp(t, `^warning: MCP: ".*does not end.*" server=mail tools=1\n$`, out.String())
}

func TestAServerThatIsDownIsReportedOnce(t *testing.T) {
	config := t.TempDir() + "/mcp.json"
	require.NoError(t, os.WriteFile(config, []byte(`{"mcpServers": {"mail": {"command": "./missing"}}}`), 0o600))
	h := hostWithFiles(t, Flags{MCP: config, Dir: "."})
	h.flags.BaseURL = "http://unused/v1"
	var out strings.Builder
	h.Screen = screen.New(screen.Output{Writer: &out, Width: 80}, false)
	h.warnings.screen = h.Screen
	require.NoError(t, h.start(t.Context()))
	h.Close()
	assert.Equal(t, 1, strings.Count(out.String(), "mail"), out.String())
}

func TestAMoveAcrossTheBoundarySkipsOnlyWhatDependsOnIt(t *testing.T) {
	for _, move := range []string{`{"from":"a","to":"../x"}`, `{"from":"../x","to":"a"}`} {
		_, asked := runApproving(t, hostWithFiles(t, Flags{}),
			tool.Call{Name: "move", Arguments: move},
			tool.Call{Name: "remove", Arguments: `{"path":"a"}`},
			tool.Call{Name: "remove", Arguments: `{"path":"b"}`})
		assert.Equal(t, []int{2}, asked, move)
		assert.FileExists(t, "a")
	}
}

func TestAChangeOutsideSkipsNoChangeInside(t *testing.T) {
	for _, path := range []string{"../x", "~/x", filepath.ToSlash(t.TempDir())} {
		for name, arguments := range map[string]string{
			"write":          `{"path":%q,"content":""}`,
			"edit":           `{"path":%q,"old":"1","new":"2"}`,
			"make_directory": `{"path":%q}`,
			"remove":         `{"path":%q}`,
			"move":           `{"from":%q,"to":"../y"}`,
		} {
			results, _ := runApproving(t, hostWithFiles(t, Flags{Yes: true}),
				tool.Call{Name: name, Arguments: fmt.Sprintf(arguments, path)},
				tool.Call{Name: "remove", Arguments: `{"path":"b"}`},
				tool.Call{Name: "shell", Arguments: `{"command":"rm a"}`})
			assert.True(t, results[0].IsError, "%s %s", name, path)
			assert.NoFileExists(t, "b", "%s %s", name, path)
			assert.Equal(t, tool.NotRun, results[2].Code, "a command can need what is outside")
		}
	}
}

// runUnattended returns what the model reads after a command, if nobody can approve it.
func runUnattended(t *testing.T, h *Host, command string) string {
	arguments, err := json.Marshal(map[string]string{"command": command})
	require.NoError(t, err)
	results, err := h.pipeline().Run(t.Context(), h.tools, []tool.Call{{Name: "shell", Arguments: string(arguments)}})
	require.NoError(t, err)
	return results[0].Text()
}

func TestARefusalSaysWhichCommandsWouldRun(t *testing.T) {
	h := hostWithFiles(t, Flags{})
	require.NoError(t, os.WriteFile("../secret", nil, 0o600))
	refusal := runUnattended(t, h, "cat ../s*")
	assert.Contains(t, refusal, "only read files in the directory")
	assert.NotRegexp(t, "secret|prefixes", refusal)

	results, err := h.pipeline().Run(t.Context(), h.tools, []tool.Call{{Name: "remove", Arguments: `{"path":"a"}`}})
	require.NoError(t, err)
	assert.Equal(t, tool.ApprovalUnavailable, results[0].Code)
	assert.NotContains(t, results[0].Text(), "commands")
}

func TestARefusalListsTheRulesAndItsAdviceWorks(t *testing.T) {
	rules := []string{"builtin echo"}
	for i := range 200 {
		rules = append(rules, fmt.Sprint("make target", i))
	}
	h := hostWithFiles(t, Flags{Allow: rules})
	refusal := runUnattended(t, h, "builtin echo \"$(cat <<'E'\nOne\n\n`two` costs $5\nE\n)\"")
	assert.Regexp(t, `here-document.*single quotes.*"builtin echo".*"make target70".*…\)`, refusal)
	output := runUnattended(t, h, "builtin echo 'One\n\n`two` costs $5'")
	assert.Contains(t, output, "One\n\n`two` costs $5\n") // under Wine, bash prints a warning first
}
