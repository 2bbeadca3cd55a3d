package text

import (
	"regexp"
	"slices"
	"strings"
)

// terminalEscapes matches the sequences that set colours or move the cursor.
var terminalEscapes = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]`)

// LastLines returns the last n lines of a program's output that are not blank, without colours.
// Of a line that overwrites itself, such as a progress bar, it returns the last state. Other
// control characters remain, so escape the lines before you print them.
func LastLines(output string, n int) []string {
	var lines []string
	for output != "" && len(lines) < n {
		start := strings.LastIndexByte(output, '\n')
		line := terminalEscapes.ReplaceAllString(output[start+1:], "")
		line = strings.TrimRight(line, " \t\r")
		line = line[strings.LastIndexByte(line, '\r')+1:]
		if line != "" {
			lines = append(lines, line)
		}
		output = output[:max(start, 0)]
	}
	slices.Reverse(lines)
	return lines
}
