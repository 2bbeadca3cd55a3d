package agent

import (
	"context"
	"encoding/json"
	"os"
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
	)
	const replaced = "it's\r\nnew"
	for name, tt := range map[string]struct {
		programs []string // one in each message
		want     string
	}{
		"read and replaced at once": {[]string{read + write}, mine},
		"read and removed at once":  {[]string{read + `await tools.remove({path: "a"})`}, mine},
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

// runPrograms runs a turn in which each message of the model has one program.
func runPrograms(t *testing.T, h *Host, programs []string) {
	model := func(context.Context, harness.Request) (session.Message, error) {
		if len(programs) == 0 {
			return session.Message{Role: session.RoleAssistant, Content: []tool.Block{{Text: "done"}}}, nil
		}
		arguments, err := json.Marshal(map[string]string{"description": "test", "code": programs[0]})
		programs = programs[1:]
		call := tool.Call{Name: "run_code", Arguments: string(arguments)}
		return session.Message{Role: session.RoleAssistant, Calls: []tool.Call{call}}, err
	}
	tools, err := codemode.New(h.tools, js.New(), codemode.Options{})
	require.NoError(t, err)
	log := session.OpenMemory()
	h.log.Store(log)
	agent, err := harness.New(t.Context(), log, harness.Config{Model: model, Tools: tools, Pipeline: h.pipeline()})
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "Go.")
	require.NoError(t, err)
}
