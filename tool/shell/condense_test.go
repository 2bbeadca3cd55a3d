package shell

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

func modelReads(printed string) string {
	c := new(capture)
	c.Write([]byte(printed))
	value, condensed := c.result()
	return cmp.Or(condensed, value)
}

// repeated returns a format for each number from 1000 on.
func repeated(format string, n int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, format, 1000+i)
	}
	return text.String()
}

func TestColumnsOfACRLFFileReachTheModel(t *testing.T) {
	for _, rows := range []int{300, 3000, 300_000} {
		for name, format := range map[string]string{
			"swapped columns": "%[1]d.50\r customer-%[1]d\n",
			"an added column": "customer-%[1]d,%[1]d.50\r,paid\n",
			"pasted files":    "%[1]d\r\tcustomer-%[1]d\r\t%[1]d.50\r\n",
		} {
			printed := repeated(format, rows)
			want := printed
			if gone := len(printed) - 2*maxEnd; gone > 0 {
				want = printed[:maxEnd] + clip.Gap(gone) + printed[maxEnd+gone:]
			}
			assert.True(t, want == modelReads(printed), "%s, %d rows", name, rows)
		}
	}
}

func TestRowsThatEndWithCRReachTheModel(t *testing.T) {
	fits := "$ cat orders.csv\n" + repeated("customer-%d,paid\r", 1000) + "\n"
	assert.Equal(t, fits, modelReads(fits))

	pasted := "\r" + repeated(",customer-%d\r", 300) + "\n" // the file begins with an empty line
	assert.Equal(t, pasted, modelReads(pasted))

	long := modelReads(repeated("customer-%d,paid\r", 9000))
	assert.Contains(t, long, repeated("customer-%d,paid\r", 200))
	assert.Contains(t, long, "\rcustomer-9998,paid\rcustomer-9999,paid\r")
	assert.Contains(t, long, "are left out")
}

func TestOnlyColoursAndEarlierFramesAreLeftOut(t *testing.T) {
	for name, tt := range map[string]struct{ printed, want string }{
		"a bar":             {"a\n" + repeated("\r%d%%", 50) + "\nb", "a\n1049%\nb"},
		"a shorter end":     {repeated("\rat %d", 50) + "\rok\n", "ok\n"},
		"a cleared bar":     {repeated("\r%d", 50) + "\r    \r", "1049\r    \r"},
		"an erased row":     {repeated("%d\r\x1b[K", 50) + "ok", "\x1b[Kok"},
		"the first column":  {repeated("\x1b[1G%d", 50), "1049"},
		"the row above":     {repeated("%d\n\x1b[A", 50) + "ok\nb", "ok\nb"},
		"a label":           {"copy " + repeated("%d\b\b\b\b", 50) + "done", "copy 1000\b\b\b\bdone"},
		"a status in front": {"[....] disk full\r[FAIL]\n", "[....] disk full\r[FAIL]\n"},
		"bold in a manual":  {strings.Repeat("N\bN", 30), strings.Repeat("N\bN", 30)},
		"an empty column":   {"\r\ta\r\tb\r\n", "\r\ta\r\tb\r\n"},
		"colours":           {"\x1b[01;31m\x1b[Kerror\x1b[m: a\r,b\n", "error: a\r,b\n"},
		"other sequences":   {"error\n\x1b[2J\x1b]0;title\aok", "error\n\x1b[2J\x1b]0;title\aok"},
	} {
		assert.Equal(t, tt.want, condense(tt.printed), name)
	}
}

func TestCondensingAddsNothingAndKeepsTheLastLine(t *testing.T) {
	pieces := []string{"a", "界", "\xff", "\n", "\r", "\b", "\x1b", "\x1b[", "\x1b[m", "\x1b[A", repeated("\r%d", minFrames)}
	rapid.Check(t, func(t *rapid.T) {
		printed := strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Draw(t, "output"), "") + "\nlast"
		condensed := condense(printed)
		require.True(t, strings.HasSuffix(condensed, "\nlast"))
		for _, b := range []byte(condensed) {
			at := strings.IndexByte(printed, b)
			require.GreaterOrEqual(t, at, 0)
			printed = printed[at+1:]
		}
	})
}

func TestFramesThatEndWithCRDoNotCrowdOutAMessage(t *testing.T) {
	progress := repeated("frame=%d\r", 9000)
	assert.Contains(t, modelReads(progress+"\nerror: disk full\n"+progress), "\nerror: disk full\n")

	for _, epoch := range []string{repeated("batch %d, loss 0.25\r", 100) + "\n", repeated("\rbatch %d, loss 0.25", 50)[:250] + "\n"} {
		training := strings.Repeat(epoch, 90)
		assert.Contains(t, modelReads(training+"warning: NaN\n"+training), "\nwarning: NaN\n")
	}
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
	r := runCommand(t, t.Context(), newRoot(t), arguments{Command: `printf '\ra%.0s' {1..2000}`})
	var value output
	require.NoError(t, json.Unmarshal(r.Value, &value))
	assert.True(t, strings.HasSuffix(value.Output, strings.Repeat("\ra", 2000)))
	assert.Contains(t, r.Text(), "cat -v")
}

func TestOrdinaryOutputIsUnchanged(t *testing.T) {
	for _, text := range []string{"\x1b[31ma\x1b[m\rb", strings.Repeat("line\r\n", 3000)} {
		c := new(capture)
		c.Write([]byte(text))
		value, forModel := c.result()
		assert.Equal(t, text, value)
		assert.Empty(t, forModel)
	}
}

func BenchmarkCapture(b *testing.B) {
	output := []byte(strings.Repeat(strings.Repeat("x", 79)+"\n", 400))
	c := new(capture)
	b.SetBytes(int64(len(output)))
	for b.Loop() {
		c.Write(output)
	}
}
