// Package shape refuses files that their parser cannot afford. The parsers for TOML and for JSON
// with comments recurse without a limit, and need hundreds of bytes for each value.
//
// It does not check the syntax.
package shape

import (
	"fmt"
	"regexp"
)

const (
	maxDepth      = 100
	maxJSONValues = 500_000
	maxTOMLValues = 50_000 // the parser keeps the whole path of each
)

// These match strings and comments. The end of the file closes one too, so that no text is searched
// twice.
var (
	jsonText = regexp.MustCompile(`(?s)"(?:\\.|[^"])*"?|//[^\n]*|/\*.*?(?:\*/|\z)`)
	tomlText = regexp.MustCompile(
		`(?s)"""(?:\\.|.)*?(?:"{3,5}|\z)|'''.*?(?:'{3,5}|\z)|"(?:\\.|[^"])*"?|'[^']*'?|#[^\n]*`)
)

// CheckJSON returns an error if JSON, which can have comments, is too deep or has too many values.
func CheckJSON(data []byte) error {
	return check(jsonText.ReplaceAllLiteral(data, nil), maxJSONValues)
}

// CheckTOML returns an error if TOML is too deep or has too many values.
func CheckTOML(data []byte) error {
	return check(tomlText.ReplaceAllLiteral(data, nil), maxTOMLValues)
}

// check reads a file without its strings and comments. A dot counts as a level, because a.b in TOML
// is a table in a table.
func check(structure []byte, maxValues int) error {
	open := []int{0} // the depth inside each open bracket
	depth, values := 0, 0
	for _, c := range structure {
		switch c {
		case '[', '{':
			depth++
			values++
			open = append(open, depth)
		case '.':
			depth++
			values++
		case ']', '}':
			open = open[:max(1, len(open)-1)]
			depth = open[len(open)-1]
		case '=':
			values++
		case ',':
			depth = open[len(open)-1]
			values++
		case '\n':
			depth = open[len(open)-1]
		}
		if depth > maxDepth {
			return fmt.Errorf("it is nested more than %d levels deep", maxDepth)
		}
		if values > maxValues {
			return fmt.Errorf("it has more than %d values", maxValues)
		}
	}
	return nil
}
