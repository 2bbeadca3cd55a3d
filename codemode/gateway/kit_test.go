package gateway_test

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/jsonschema-go/jsonschema"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/keywave-go/keywave/codemode/gateway"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

// The test binary is also a server.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "notes" {
		_ = notesServer(os.Args[2]).Run(context.Background(), new(sdk.StdioTransport))
		return
	}
	goleak.VerifyTestMain(m)
}

type note struct {
	File string `json:"file,omitempty"`
	Text string `json:"text,omitempty"`
}

// notesServer returns a server for files with notes. Like most servers, it loses one of two notes that are added at the same
// time.
func notesServer(dir string) *sdk.Server {
	s := sdk.NewServer(&sdk.Implementation{Name: "notes", Version: "1"}, nil)
	var annotations *sdk.ToolAnnotations
	add := func(name string, f func(ctx context.Context, r *sdk.CallToolRequest, in note) (string, error)) {
		schema, err := jsonschema.For[note](nil)
		if err != nil {
			panic(err)
		}
		sdk.AddTool(s, &sdk.Tool{Name: name, Description: name + " notes.", InputSchema: schema, Annotations: annotations},
			func(ctx context.Context, r *sdk.CallToolRequest, in note) (*sdk.CallToolResult, any, error) {
				text, err := f(ctx, r, in)
				return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: text}}}, nil, err
			})
	}
	read := func(in note) (string, error) {
		text, err := os.ReadFile(filepath.Join(dir, in.File))
		if os.IsNotExist(err) {
			err = nil
		}
		return string(text), err
	}
	write := func(in note, text string) error {
		return os.WriteFile(filepath.Join(dir, in.File), []byte(text), 0o600)
	}
	add("read", func(_ context.Context, _ *sdk.CallToolRequest, in note) (string, error) { return read(in) })
	add("add", func(_ context.Context, _ *sdk.CallToolRequest, in note) (string, error) {
		text, err := read(in)
		if err != nil {
			return "", err
		}
		time.Sleep(100 * time.Microsecond) // it is a process of its own, without synctest
		return "added", write(in, text+in.Text+"\n")
	})
	add("pid", func(context.Context, *sdk.CallToolRequest, note) (string, error) { return fmt.Sprint(os.Getpid()), nil })
	add("die", func(context.Context, *sdk.CallToolRequest, note) (string, error) {
		os.Exit(1)
		return "", nil
	})
	add("large", func(context.Context, *sdk.CallToolRequest, note) (string, error) {
		return strings.Repeat("x", 64<<10), nil
	})
	hang := func(ctx context.Context, r *sdk.CallToolRequest, in note) (string, error) {
		in.File += ".state"
		if err := write(in, "started"); err != nil {
			return "", err
		}
		progress := &sdk.ProgressNotificationParams{ProgressToken: r.Params.GetProgressToken(), Progress: 1, Message: "half way"}
		_ = r.Session.NotifyProgress(ctx, progress)
		<-ctx.Done()
		time.Sleep(20 * time.Millisecond) // as a server that takes time to stop
		return "", write(in, "cancelled")
	}
	add("hang", hang)
	add("alone", hang) // has no rule
	add("grow", func(context.Context, *sdk.CallToolRequest, note) (string, error) {
		add("new", func(context.Context, *sdk.CallToolRequest, note) (string, error) { return "new", nil })
		return "grown", nil
	})
	return s
}

// A site has a directory with notes, and one for the domain.
type site struct {
	t      testing.TB
	notes  string
	config gateway.Config
}

func newSite(t *testing.T) *site {
	t.Parallel()
	self, err := os.Executable()
	require.NoError(t, err)
	s := &site{t: t, notes: t.TempDir()}
	file := []rules.Use{{Key: "notes", Of: "file"}}
	reads, writes := rules.Rule{Reads: file}, rules.Rule{Writes: file}
	s.config = gateway.Config{
		Name: "test", Dir: t.TempDir(),
		Servers: []mcp.Server{{Name: "notes", Command: self, Args: []string{"notes", s.notes}, Rules: rules.Rules{
			"read": reads, "large": reads, "pid": reads, "die": reads, "add": writes, "hang": writes,
		}}},
		Warn: func(problem string) { t.Error(problem) },
	}
	return s
}

// raw connects a client that speaks the protocol itself, and returns its connection.
func (s *site) raw() *raw {
	r := s.dial()
	r.send(`{"jsonrpc":"2.0","id":"hello","method":"initialize","params":{` +
		`"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"raw","version":"1"}}}`)
	r.receive()
	r.send(`{"jsonrpc":"2.0","method":"notifications/initialized"}`)
	return r
}

// dial is like raw, but sends nothing.
func (s *site) dial() *raw {
	here, there := net.Pipe()
	r := &raw{s.t, here, bufio.NewReader(here), make(chan error, 1)}
	go func() {
		defer close(r.ended)
		r.ended <- gateway.Run(context.Background(), s.config, &sdk.IOTransport{Reader: there, Writer: there})
	}()
	s.t.Cleanup(func() {
		here.Close()
		<-r.ended
	})
	return r
}

type raw struct {
	t testing.TB
	net.Conn
	lines *bufio.Reader
	ended chan error // the result of Run
}

func (r *raw) send(format string, args ...any) {
	_, err := fmt.Fprintf(r.Conn, format+"\n", args...)
	require.NoError(r.t, err)
}

// call calls a tool without waiting for the result.
func (r *raw) call(id, tool, file, text string) error {
	const request = `{"jsonrpc":"2.0","id":%q,"method":"tools/call","params":{"name":%q,"arguments":{"file":%q,"text":%q}}}`
	_, err := fmt.Fprintf(r.Conn, request+"\n", id, tool, file, text)
	return err
}

// receive returns the next response.
func (r *raw) receive() string {
	for {
		line, err := r.lines.ReadString('\n')
		require.NoError(r.t, err)
		if !strings.Contains(line, `"method"`) {
			return line
		}
	}
}

// connect connects a client through a gateway of its own.
func (s *site) connect(name string, o *sdk.ClientOptions) *sdk.ClientSession {
	o = cmp.Or(o, new(sdk.ClientOptions))
	o.Capabilities = new(sdk.ClientCapabilities) // without roots
	return s.connectClient(sdk.NewClient(&sdk.Implementation{Name: name, Version: "1"}, o))
}

func (s *site) connectClient(client *sdk.Client) *sdk.ClientSession {
	here, there := sdk.NewInMemoryTransports()
	ended := make(chan error, 1)
	go func() { ended <- gateway.Run(context.Background(), s.config, there) }()
	session, err := client.Connect(s.t.Context(), here, nil)
	require.NoError(s.t, err)
	s.t.Cleanup(func() {
		session.Close()
		require.NoError(s.t, <-ended)
	})
	return session
}

// call returns the text of a result.
func (s *site) call(c *sdk.ClientSession, name string, in any) string {
	r, err := c.CallTool(s.t.Context(), &sdk.CallToolParams{Name: name, Arguments: in})
	require.NoError(s.t, err)
	return text(r)
}

func text(r *sdk.CallToolResult) string {
	var all []string
	for _, c := range r.Content {
		if c, ok := c.(*sdk.TextContent); ok {
			all = append(all, c.Text)
		}
	}
	return strings.Join(all, "\n")
}

func (s *site) read(file string) string {
	text, err := os.ReadFile(filepath.Join(s.notes, file))
	if !os.IsNotExist(err) {
		require.NoError(s.t, err)
	}
	return string(text)
}

func (s *site) eventually(condition func() bool) {
	require.Eventually(s.t, condition, time.Minute, 5*time.Millisecond)
}
