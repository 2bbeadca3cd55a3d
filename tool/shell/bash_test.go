package shell

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACommandReachesBashByteForByte(t *testing.T) {
	root := newRoot(t)
	text := strings.Repeat("a\\\\b \\\" \"%OS%\" *^&\té界😀\x01\x7f\n", 2000)
	result := runCommand(t, t.Context(), root, arguments{Command: "printf %s '" + text + "' >copy"})
	assert.Equal(t, "[no output]", result.Text())
	written, err := root.ReadFile("copy")
	require.NoError(t, err)
	assert.True(t, text == string(written), "%d of %d bytes: %.80q", len(written), len(text), written)

	for command, want := range map[string]string{
		`echo \\' > made.txt #'`:  "\\ > made.txt #\n",
		"read -r line\necho $?$#": "10\n", // the input is empty
		"exit 3":                  "[exit code 3]",
		"":                        "[no output]",
	} {
		assert.Equal(t, want, runCommand(t, t.Context(), root, arguments{Command: command}).Text(), command)
	}
	assert.True(t, runCommand(t, t.Context(), root, arguments{Command: "echo a\x00b"}).IsError)
}
