package screen

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestArgumentsAreShownAsText(t *testing.T) {
	assert.Equal(t, `
  path: a.go
  edits: 
    - 
      old: 
        one
        two
      new: 3
  dry: null`, outline(json.RawMessage(`{"path":"a.go","edits":[{"old":"one\ntwo\n","new":3}],"dry":null}`)))
}

// A long command must not push its beginning off the screen and end with what looks like the question about another one.
func TestQuestionsAboutLongCommands(t *testing.T) {
	assert.Equal(t, "abcdef\n  ↪ gh\n  ↪ i\n字字字\n  ↪ 字", wrap("abcdefghi\n字字字字", 6))
}

func TestDrawingsReplaceEachOther(t *testing.T) {
	log := session.OpenMemory()
	var out bytes.Buffer
	s := New(Output{&out, 80}, false)
	typed := make(chan []byte, 1)
	s.log, s.keys = log, &keyboard{terminal: true, input: func() <-chan []byte { return typed }}
	s.live, s.height = true, 24
	drawn := func(events ...session.Event) string {
		for _, e := range events {
			_, err := log.Append(e)
			require.NoError(t, err)
		}
		out.Reset()
		s.draw(true)
		return out.String()
	}
	calls := []tool.Call{{Name: "build"}, {Name: "test"}}
	long := time.Now().Add(-time.Minute)
	assert.Contains(t, drawn(session.Event{Type: session.Requested, At: "1.1", Time: long}), "The model works: 1m")
	running := drawn(
		session.Event{Type: session.Responded, At: "1.1", Message: &session.Message{Role: session.RoleAssistant, Calls: calls}},
		session.Event{Type: session.Started, At: "1.1.1"},
	)
	assert.True(t, strings.HasPrefix(running, "\r\x1b[1A\x1b[J"), "one row is replaced")
	assert.Contains(t, running, "1 build")
	typed <- []byte("y\n")
	if terminalEchoes {
		assert.True(t, strings.HasPrefix(drawn(), "\r\x1b[3A\x1b[J"), "two calls, and a line that the person has typed")
	}
	s.height = 2
	assert.Equal(t, 1, strings.Count(drawn(), "\n"), "no more rows than the terminal can replace")
}

func TestProgressIsShown(t *testing.T) {
	var v session.View
	require.NoError(t, v.Add(session.Event{Seq: 1, Type: session.Requested, At: "1.1"}))
	require.NoError(t, v.Add(session.Event{Seq: 2, Type: session.Responded, At: "1.1", Message: &session.Message{Calls: []tool.Call{{Name: "build"}}}}))
	e := session.Event{Seq: 3, Type: session.Progressed, At: "1.1.1", Text: "1 of\n3"}
	require.NoError(t, v.Add(e))
	assert.Equal(t, "1.1.1 build: 1 of\uFFFD3", Printer{}.describe(&v, e))
	assert.Contains(t, status(v.Call("1.1.1")), "1 of\uFFFD3")
}

func TestAnswersFromAPipe(t *testing.T) {
	in, answers, err := os.Pipe()
	require.NoError(t, err)
	defer in.Close()
	s := &Screen{out: Output{io.Discard, 80}, keys: newKeyboard(in)}
	q := tool.Question{Call: new(tool.Invocation)}
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = s.Approve(interrupted, q, Preview{})
	assert.ErrorIs(t, err, context.Canceled, "an interrupt need not wait for the answer")

	_, err = answers.WriteString("y, too late\nYes, please\r\nmaybe\ny")
	require.NoError(t, errors.Join(err, answers.Close()))
	for _, want := range []bool{true, false, true} {
		a, err := s.Approve(t.Context(), q, Preview{})
		require.NoError(t, err)
		assert.Equal(t, want, a.Allow)
	}
	_, err = s.Approve(t.Context(), q, Preview{})
	assert.ErrorContains(t, err, "--yes")
}

func TestLongWaitsFitTheTerminal(t *testing.T) {
	const holder = "call 3 of keywave agent in process 123456 (exclusive)"
	now := time.Now()
	call := &session.Call{Call: tool.Call{Name: "make_directory"}, Waits: []session.WaitSpan{{Wait: session.Wait{Text: holder}, From: now}}}
	var out strings.Builder
	drawCalls(Output{&out, 80}, "", &session.Step{Responded: now, Calls: []*session.Call{call}}, now, output)
	assert.Contains(t, out.String(), "waits\n    for "+holder)
	assert.NotRegexp(t, ".{81}", out.String())
}

func TestRowsFitInAnyScript(t *testing.T) {
	now := time.Now()
	step := &session.Step{Responded: now}
	for _, name := range []string{"資料/日本語のファイル名前です.md", "cafe\u0301", "read a.go"} {
		step.Calls = append(step.Calls, &session.Call{Call: tool.Call{Name: name}, Result: &tool.Result{Code: tool.ApprovalRejected}})
	}
	for _, columns := range []int{40, 60, 120} {
		var out strings.Builder
		drawCalls(Output{&out, columns}, "", step, now, output)
		rows := strings.Split(out.String(), "\n")
		assert.Contains(t, rows[2], "read a.go")
		assert.LessOrEqual(t, len([]rune(rows[2])), columns)
		for _, row := range rows[:2] {
			assert.Equal(t, len([]rune(rows[2])), widthOf(row), row)
		}
	}
}

func TestPipedCommandsAreShownOnceBeforeTheQuestion(t *testing.T) {
	log := session.OpenMemory()
	message := &session.Message{Role: session.RoleAssistant}
	events := []session.Event{{Type: session.Requested, At: "1.1"}, {Type: session.Responded, At: "1.1", Message: message}}
	add := func(command, value string) {
		message.Calls = append(message.Calls, tool.Call{Name: "shell", Arguments: `{"command":"` + command + `"}`})
		at := fmt.Sprint("1.1.", len(message.Calls))
		last := session.Event{Type: session.Settled, At: at, Result: &tool.Result{Value: []byte(value)}}
		if value == "" {
			last = session.Event{Type: session.Progressed, At: at, Text: "so far"}
		}
		events = append(events, session.Event{Type: session.Started, At: at}, last)
	}
	add("yes | build", `{"output":"BROKEN","exitCode":1}`)
	add("plain", `{"output":"fine"}`)
	add("silent | tail", `{}`)
	add("running | cat", "")
	for range 10 {
		add("sh test.sh | tail", `{"output":"1\n2\n3\n4\nFAILED\n"}`)
	}
	for _, e := range events {
		_, err := log.Append(e)
		require.NoError(t, err)
	}
	nobody, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer nobody.Close()
	var out strings.Builder
	s := New(Output{&out, 80}, false)
	s.log, s.keys = log, newKeyboard(nobody)
	ask := func() string {
		out.Reset()
		_, _ = s.Approve(t.Context(), tool.Question{Call: new(tool.Invocation)}, Preview{Diff: "+new\n"})
		return out.String()
	}
	first := ask()
	assert.Equal(t, 10, strings.Count(first, "FAILED"))
	assert.NotRegexp(t, "plain|silent|running", first)
	rows := strings.Split(first, "\n")
	assert.Regexp(t, `(?s)FAILED.*BROKEN.*\+new.*Run it`, strings.Join(rows[len(rows)-12:], "\n"), "on a small screen")
	assert.NotContains(t, ask(), "FAILED")
	log.View(func(v *session.View) { assert.Empty(t, s.details(v.Call("1.1.5")), "at the end of the step") })
}

func TestALongDiffCountsAllHiddenLines(t *testing.T) {
	s := New(Output{io.Discard, 80}, false)
	for content, want := range map[string]string{
		strings.Repeat("a\n", 19) + "last\n":                         "+last",
		strings.Repeat("a\n", 21):                                    "… 2 more lines",
		strings.Repeat("a line of a usual length in a file\n", 1000): "… 981 more lines",
		strings.Repeat("\\ 7 more lines\n", 30):                      "… 11 more lines",
		strings.Repeat(strings.Repeat("a", 4000)+"\n", 30):           `\ 26 more lines`,
	} {
		c := &session.Call{Call: tool.Call{Name: "write"}, Result: new(tool.Result)}
		outcome.Compare("a", "", content).AddTo(c.Result)
		assert.Contains(t, s.details(c), want)
	}
}
