package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestAProgramsReadCountsOnlyIfTheModelGetsTheText(t *testing.T) {
	const (
		mine   = "if a < b {\r\n\tprint(\"mine, \\n é\")\r\n}\r\n"
		read   = `const r = await tools.read({path: "a"}); `
		write  = `await tools.write({path: "a", content: ["it's", "new"].join("\n")})`
		extend = read + `await tools.write({path: "a", content: r.text + "a line that is longer than the file"})`

		template = "await tools.write({path: 'a', content: `version ${1 + 1} of it`})"
		encode   = `await tools.write({path: "a", content: JSON.stringify({version: 2})})`
	)
	const replaced = "it's\r\nnew"
	for name, tt := range map[string]struct {
		programs []string // one in each message
		want     string
	}{
		"read and replaced at once": {[]string{read + write}, mine},
		"read and removed at once":  {[]string{read + `await tools.remove({path: "a"})`}, mine},
		"filled into a template":    {[]string{read + template}, mine},
		"encoded as JSON":           {[]string{read + encode}, mine},
		"only counted":              {[]string{read + "return r.lines", write}, mine},
		"returned in part":          {[]string{read + "return r.text.slice(0, 12)", write}, mine},
		"extended, then replaced":   {[]string{extend, write}, mine + "a line that is longer than the file"},
		"computed":                  {[]string{read + `await tools.write({path: "a", content: String(r.lines)})`}, "3"},
		"returned as JSON":          {[]string{read + "return r", write}, replaced},
		"printed with line numbers": {[]string{read + `r.text.split("\n").forEach((s, i) => console.log(i, s))`, write}, replaced},
	} {
		h := hostWithFiles(t, Flags{Yes: true, Code: true})
		require.NoError(t, os.WriteFile("a", []byte(mine), 0o600))
		h.files.ProtectUnseen(time.Now().Add(-time.Hour))
		runPrograms(t, h, tt.programs)
		text, err := os.ReadFile("a")
		require.NoError(t, err)
		assert.Equal(t, tt.want, string(text), name)
	}
}

func TestAProgramMayRemoveWhatOnlyProgramsHaveWritten(t *testing.T) {
	h := hostWithFiles(t, Flags{Yes: true, Code: true})
	h.files.ProtectUnseen(time.Now().Add(-time.Hour))
	runPrograms(t, h, []string{`
		await tools.write({path: "d/c", content: "x".repeat(8)})
		await tools.write({path: "d/c", content: "x".repeat(9) + "y"})
		await tools.edit({path: "d/c", old: "y", new: "z"})
		await tools.remove({path: "d/c"})`})
	assert.DirExists(t, "d")
	assert.NoFileExists(t, "d/c")
}

func TestASilentProgramUnlocksNothingInASessionWithoutPrograms(t *testing.T) {
	h := hostWithFiles(t, Flags{Yes: true, Code: true})
	runPrograms(t, h, []string{`await tools.read({path: "a"})`})

	flags := h.flags
	flags.Code = false
	resumed, err := New(flags, h.setup)
	require.NoError(t, err)
	resumed.log.Store(h.log.Load())
	h.log.Load().View(resumed.restore)
	resumed.files.ProtectUnseen(time.Now().Add(-time.Hour))

	runTurn(t, resumed, resumed.tools, oneByOne(removeA))
	assert.FileExists(t, "a")
	runTurn(t, resumed, resumed.tools, oneByOne(readA, removeA))
	assert.NoFileExists(t, "a")
}

func TestAReadThatDoesNotFitTheContextUnlocksNothing(t *testing.T) {
	filler := strings.Repeat("a line of the file\n", 900)
	for name, tt := range map[string]struct {
		calls   []tool.Call
		removed bool
	}{
		"cut":        {calls: []tool.Call{readA, removeA}},
		"read again": {calls: []tool.Call{readA, readMiddleOfA, removeA}, removed: true},
	} {
		h := hostWithFiles(t, Flags{Yes: true})
		require.NoError(t, os.WriteFile("a", []byte(filler+"mine\n"+filler), 0o600))
		h.files.ProtectUnseen(time.Now().Add(-time.Hour))
		script := oneByOne(tt.calls...)
		runTurn(t, h, h.tools, func(ctx context.Context, r harness.Request) (session.Message, error) {
			if len(fmt.Sprint(r.Messages)) > len(filler) {
				return session.Message{}, harness.ErrTooLong
			}
			return script(ctx, r)
		})
		_, err := os.Stat("a")
		assert.Equal(t, tt.removed, err != nil, name)
	}
}

var (
	readA         = tool.Call{Name: "read", Arguments: `{"path":"a"}`}
	readMiddleOfA = tool.Call{Name: "read", Arguments: `{"path":"a","offset":901,"limit":1}`}
	removeA       = tool.Call{Name: "remove", Arguments: `{"path":"a"}`}
)

// runPrograms runs a turn in which each message of the model has one program.
func runPrograms(t *testing.T, h *Host, programs []string) {
	var calls []tool.Call
	for _, program := range programs {
		arguments, err := json.Marshal(map[string]string{"description": "test", "code": program})
		require.NoError(t, err)
		calls = append(calls, tool.Call{Name: "run_code", Arguments: string(arguments)})
	}
	tools, err := codemode.New(h.tools, js.New(), codemode.Options{})
	require.NoError(t, err)
	runTurn(t, h, tools, oneByOne(calls...))
}

// oneByOne returns a model that makes each call in a message of its own.
func oneByOne(calls ...tool.Call) harness.Model {
	return func(context.Context, harness.Request) (session.Message, error) {
		if len(calls) == 0 {
			return session.Message{Role: session.RoleAssistant, Content: []tool.Block{{Text: "done"}}}, nil
		}
		call := calls[0]
		calls = calls[1:]
		return session.Message{Role: session.RoleAssistant, Calls: []tool.Call{call}}, nil
	}
}

func runTurn(t *testing.T, h *Host, tools tool.Tools, model harness.Model) {
	config := harness.Config{Model: model, Tools: tools, Pipeline: h.pipeline()}
	agent, err := harness.New(t.Context(), h.log.Load(), config)
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "Go.")
	require.NoError(t, err)
}
