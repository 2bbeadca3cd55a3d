package shell

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestWhatATerminalShows(t *testing.T) {
	for name, tt := range map[string]struct{ output, shown string }{
		"a progress line":    {"a\n 10%\r100%\rok  \n", "a\nok  \n"},
		"a status in front":  {"[....] disk full\r[FAIL]\n", "[FAIL] disk full\n"},
		"a mark in front":    {"⠋ build\r+\r✔\n", "✔ build\n"},
		"below the last row": {"error\x1b[Enext\x1b[99B\x1b[99Bend", "error\nnext\nend"},
		"its last state":     {"10%\r20%\r\nb\r\n30%\r", "20%\nb\n30%"},
		"a spinner":          {"wait ⠋\b⠙\b \bdone", "wait done"},
		"backspaces alone":   {"\b\b99%\b\b\b\n", "99%\n"},
		"colours":            {"\x1b[1;31merror\x1b(B\x1b[m\x1b[K: a\n", "error: a\n"},
		"a title and a link": {"\x1b]0;title\a\x1b]8;;file:///a\x1b\\a\x1b]8;;\x1b\\", "a"},
		"an erased row":      {"10%\r\x1b[K\n20%\x1b[2K\x1b[1Gok", "\nok"},
		"several rows":       {"error\na 1\nb 1\n\x1b[2A\x1b[Ja 2\n", "error\na 2\n"},
		"one row of several": {"a 1\nb 1\n\x1b[2Aa 2\r\x1b[2Bend", "a 2\nb 1\nend"},
		"a step to the left": {"at 10%\x1b[3D20%", "at 20%"},
		"a later status":     {"start \n\x1b[A\x1b[60G[ok]\n", "start [ok]\n"},
		"a cleared screen":   {"error\n\x1b[H\x1b[2Jok", "error\nok"},
		"a stray escape":     {"\x1b]a\nerror\n", "\nerror\n"},
	} {
		whole, bytewise := newTerminal(), newTerminal()
		whole.write([]byte(tt.output))
		for _, b := range []byte(tt.output) {
			bytewise.write([]byte{b})
		}
		assert.Equal(t, tt.shown, whole.text().String(), name)
		assert.Equal(t, tt.shown, bytewise.text().String(), name)
	}
}

func TestAnyOutputLeavesTheTerminalSmallAndWorking(t *testing.T) {
	pieces := []string{
		"a", "界", "\xff", "\x80", "\n", "\r", "\b", "\x1b", "\x1b]", "\x1b[", "\x1b[J", "\x1b[K", "\x1b[2K",
		"\x1b[A", "\x1b[999A", "\x1b[-1A", "\x1b[99999999999999999999B", "\x1b[9C", "\x1b[9D",
		strings.Repeat("\n", maxRows), strings.Repeat("x", maxRow),
	}
	rapid.Check(t, func(t *rapid.T) {
		screen := newTerminal()
		for _, piece := range rapid.SliceOf(rapid.SampledFrom(pieces)).Draw(t, "output") {
			screen.write([]byte(piece))
			require.LessOrEqual(t, len(screen.rows), maxRows)
			require.LessOrEqual(t, len(screen.rows[screen.row]), maxRow)
		}
		screen.write([]byte("\n\x1b[Jlast"))
		assert.True(t, strings.HasSuffix(screen.text().String(), "\nlast"))
	})
}

func TestProgressDoesNotCrowdOutAMessage(t *testing.T) {
	for _, update := range []string{`\r%40d`, `%d\b\b\b\b`, `%40d\n\e[A`, `\e[38;2;10;20;%dm`} {
		progress := "printf '" + update + "' {1000..5999}; "
		command := progress + `printf '\nerror: disk full\n'; ` + progress
		r := runCommand(t, t.Context(), newRoot(t), arguments{Command: command})
		assert.Contains(t, r.Text(), "\nerror: disk full\n", update)
		assert.Contains(t, r.Text(), "are left out", update)
		assert.Less(t, len(r.Text()), 1000, update)
		assert.Contains(t, string(r.Value), "error: disk full", update)
	}
}

func TestProgramsGetAnOutputThatFitsUnchanged(t *testing.T) {
	r := runCommand(t, t.Context(), newRoot(t), arguments{Command: `printf 'a\r%.0s' {1..2000}`})
	var value output
	require.NoError(t, json.Unmarshal(r.Value, &value))
	assert.True(t, strings.HasSuffix(value.Output, strings.Repeat("a\r", 2000)))
	assert.Contains(t, r.Text(), "cat -v")
}

func TestOrdinaryOutputIsUnchanged(t *testing.T) {
	for _, text := range []string{"\x1b[31ma\x1b[m\rb", strings.Repeat("line\r\n", 3000)} {
		c := newCapture()
		c.Write([]byte(text))
		value, forModel := c.result()
		assert.Equal(t, text, value)
		assert.Empty(t, forModel)
	}
}

func BenchmarkCapture(b *testing.B) {
	output := []byte(strings.Repeat(strings.Repeat("x", 79)+"\n", 400))
	c := newCapture()
	b.SetBytes(int64(len(output)))
	for b.Loop() {
		c.Write(output)
	}
}
