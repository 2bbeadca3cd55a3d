package screen

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestLabelsSayWhatRan(t *testing.T) {
	dir := t.TempDir()
	inside, outside := filepath.Join(dir, "a.go"), filepath.Join(dir+"2", "a.go")
	for want, arguments := range map[string]string{
		"read a.go":         fmt.Sprintf(`{"path":%q}`, inside),
		"read " + outside:   fmt.Sprintf(`{"path":%q}`, outside),
		"grep TODO in .":    fmt.Sprintf(`{"path":%q,"pattern":"TODO"}`, dir),
		"move a.go to b.go": fmt.Sprintf(`{"from":%q,"to":"b.go"}`, inside),
		"shell " + inside:   fmt.Sprintf(`{"command":%q}`, inside),
	} {
		name, _, _ := strings.Cut(want, " ")
		assert.Equal(t, want, labelIn(dir, tool.Call{Name: name, Arguments: arguments}))
	}
}

func TestCommandsAreShownWholeWithTheirLastLines(t *testing.T) {
	const script = "go test -run TestCommaWithDigits -count 1 ./... 2>&1 | tail -n 20"
	now := time.Now()
	step := &session.Step{Responded: now, Calls: []*session.Call{{
		Call:    tool.Call{Name: "shell", Arguments: `{"command":"` + script + `"}`},
		Started: now, Settled: now.Add(time.Second),
		Result: &tool.Result{Value: []byte(`{"output":"FAIL\n","exitCode":0}`)},
	}}}
	for columns, prefix := range map[int]string{100: "1 shell ", 44: "$ "} {
		var out strings.Builder
		drawCalls(Output{&out, columns}, "", step, time.Time{}, output)
		assert.Contains(t, strings.ReplaceAll(out.String(), "\n  ↪ ", ""), prefix+script)
		assert.Equal(t, prefix == "$ ", strings.Contains(out.String(), "$ "), "only a command that is cut is repeated")
		assert.Contains(t, out.String(), "│ FAIL")
		assert.NotRegexp(t, fmt.Sprintf(".{%d}", columns+1), out.String())
	}
}

func TestStepsAreNumberedAsInNotices(t *testing.T) {
	answered, failed := &session.Step{Message: new(session.Message)}, new(session.Step)
	step := &session.Step{Message: new(session.Message), Calls: []*session.Call{{}}}
	v := &session.View{Turns: []*session.Turn{{Steps: []*session.Step{answered, failed}}, {Steps: []*session.Step{step}}}}
	assert.Equal(t, "step 2\n", heading(v, step))
	assert.Empty(t, heading(v, answered))
}

func TestJoinedCharactersAreMeasuredAndCutAsOne(t *testing.T) {
	for _, c := range []string{"👍🏽", "🇩🇪", "👩\u200d💻", "❤\ufe0f"} {
		assert.Equal(t, c+"…"+c, shortName(strings.Repeat(c, 4), 6))
		assert.Equal(t, []string{c + c, c}, breakLine(c+c+c, 5))
	}
}

func TestOnlyTheKeysInAWaitAreShortened(t *testing.T) {
	assert.Equal(t, "call 1 (write a.go): cat profile/x/y", shortKeys("call 1 (write file/home/a.go): cat profile/x/y"))
}
