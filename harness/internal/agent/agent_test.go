package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/openai"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

func TestServersWorkInTheDirectoryOfTheAgent(t *testing.T) {
	project, other := t.TempDir(), t.TempDir()
	file := filepath.Join(t.TempDir(), "mcp.json")
	require.NoError(t, os.WriteFile(file, []byte(`{"mcpServers": {"a": {"command": "a"}, "b": {"command": "b", "cwd": `+strconv.Quote(other)+`}}}`), 0o600))
	h := &Host{flags: Flags{MCP: file, Dir: project}}
	require.NoError(t, h.readServers())
	assert.Equal(t, []string{project, other}, []string{h.servers[0].Dir, h.servers[1].Dir})
}

func TestARepeatIsAdvisedOnlyWhereItCanHelp(t *testing.T) {
	for err, helps := range map[error]bool{
		context.Canceled: true, openai.ErrUnavailable: true, harness.ErrLimit: true,
		harness.ErrTooLong: false, harness.ErrCutOff: false, openai.ErrTooManyTools: false, errors.New("wrong key"): false,
	} {
		assert.Equal(t, helps, strings.Contains(advise(err, "repeat").Error(), "repeat"), err)
	}
}

func TestATaskIsToldOnce(t *testing.T) {
	log := session.OpenMemory()
	tell := func(text string) uint64 {
		seq, err := log.Append(session.Event{Type: session.Told, Message: &session.Message{Content: tool.Text(text).Content}})
		require.NoError(t, err)
		return seq
	}
	again := &task{"Count.", tell("Count.")}
	tell("From another machine.")
	assert.True(t, view(log, again.needsTelling), "an outage has lost it")
	tell("Count.")
	assert.False(t, view(log, again.needsTelling))
}

func TestPipedAnswersStayWithTheirCalls(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("OPENAI_API_KEY", "")
	require.NoError(t, os.WriteFile("answers", []byte("n\nn\ny\nn\ny\nn\ny\nn\ny\n"), 0o600))
	answers, err := os.Open("answers")
	require.NoError(t, err)
	defer func(old *os.File) { os.Stdin = old; answers.Close() }(os.Stdin)
	os.Stdin = answers
	root, err := keys.OpenRoot(".")
	require.NoError(t, err)
	defer root.Close()
	var out strings.Builder
	h, err := New(Flags{Model: "m", BaseURL: "unused"}, Setup{Root: root, Lines: true, Out: screen.Output{Writer: &out, Width: 80}})
	require.NoError(t, err)

	p := h.pipeline()
	observe := p.Observe
	p.Observe = func(ctx context.Context, e tool.Event) error {
		if e.Stage == tool.Settled {
			time.Sleep(5 * time.Millisecond) // a slow log
		}
		return observe(ctx, e)
	}
	for _, paths := range []string{"abaca", "ddef"} { // after an "n", writes of that file are skipped
		var calls []tool.Call
		for _, path := range paths {
			calls = append(calls, tool.Call{Name: "write", Arguments: `{"content":"","path":"` + string(path) + `"}`})
		}
		_, err := p.Run(t.Context(), h.tools, calls, exec.Admit(plan.NewKeyed))
		require.NoError(t, err)
	}
	written, _ := filepath.Glob("?")
	assert.Equal(t, []string{"f"}, written)
	assert.Equal(t, 9, strings.Count(out.String(), "\nRun it? [y]es, [n]o\n"))
}

func TestAStopIsNotedOnceAndNotShown(t *testing.T) {
	ctx, interrupt := context.WithCancelCause(t.Context())
	model := func(context.Context, harness.Request) (session.Message, error) {
		interrupt(command.ErrInterrupted)
		return session.Message{}, errors.New("the provider is down")
	}
	log := session.OpenMemory()
	agent, err := harness.New(ctx, log, harness.Config{Model: model})
	require.NoError(t, err)
	fails := func(ctx context.Context, task, want string) {
		_, err := ask(ctx, agent, log, task)
		require.ErrorContains(t, err, want)
	}
	fails(ctx, "One.", "Ctrl+C")
	fails(t.Context(), " ", "empty")
	assert.False(t, view(log, unread))
	fails(ctx, "Withdrawn.", "Ctrl+C")
	fails(t.Context(), "Two.", "down")
	fails(t.Context(), "Three.", "down")
	assert.Equal(t, "One.\n"+stopnote.Text+"\nTwo.\nThree.", log.Messages()[0].Text())

	var lines strings.Builder
	_, _ = screen.Printer{}.Print(&lines, log.Follow(ctx))
	assert.Contains(t, lines.String(), "user: Two.")
	assert.NotContains(t, lines.String(), stopnote.Text)
}
