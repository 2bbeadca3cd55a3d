package screen

import (
	"encoding/json"
	"path/filepath"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// Label returns the name of a call and its most telling arguments.
func Label(c tool.Call) string { return labelIn("", c) }

var oneLine = strings.NewReplacer("\n", " ↵ ", "\t", " ")

// labelIn is like [Label], but shows paths below a directory as relative ones.
func labelIn(dir string, c tool.Call) string {
	var in struct{ Path, Pattern, From, To string }
	_ = json.Unmarshal([]byte(c.Arguments), &in) // wrong arguments are reported by the result
	subject := session.Subject(c)
	switch {
	case c.Name == "shell": // a command is shown as it ran
	case in.Pattern != "" && in.Path != "":
		subject = in.Pattern + " in " + relative(dir, in.Path)
	case in.From != "" && in.To != "":
		subject = relative(dir, in.From) + " to " + relative(dir, in.To)
	case in.Path != "":
		subject = relative(dir, in.Path)
	}
	return command.Line(strings.TrimSpace(c.Name + " " + oneLine.Replace(subject)))
}

// logLabel is like [labelIn], and adds short arguments to a call without a subject. It is not for
// the output of an agent: see [outcome.ShortArguments].
func logLabel(dir string, c tool.Call) string {
	return labelIn(dir, c) + logArguments(c)
}

// logArguments returns what [logLabel] adds, with a space before it.
func logArguments(c tool.Call) string {
	arguments := outcome.ShortArguments(c.Arguments)
	hasSubject := Label(c) != c.Name
	if hasSubject || arguments == "" {
		return ""
	}
	return " " + arguments
}

// relative removes a directory from the beginning of a path, and leaves other paths as they are.
func relative(dir, path string) string {
	if !filepath.IsAbs(dir) {
		return path
	}
	below, err := filepath.Rel(dir, path)
	if err != nil || !filepath.IsLocal(below) {
		return path
	}
	return below
}

// wholeCommand returns the command of a call on lines of its own, or "" if the call has none.
func wholeCommand(c tool.Call, columns int) string {
	if c.Name != "shell" {
		return ""
	}
	script := strings.ReplaceAll(strings.TrimSpace(session.Subject(c)), "\n", "\n> ")
	return wrap(indent("$ "+script), columns)
}
