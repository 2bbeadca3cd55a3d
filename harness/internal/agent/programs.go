package agent

import (
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
)

var errNotReturned = errors.New("it has changed during this session, and you have not seen all of it " +
	"as it is now: use edit, or let a program read and return its text, " +
	"and look at that before you replace or remove it")

// workspaceOptions returns the options of the file tools.
func (h *Host) workspaceOptions() []files.Option {
	if !h.flags.Code {
		return nil
	}
	return []files.Option{files.ConfirmSeen(h.confirmSeen)}
}

// confirmSeen decides whether a program may destroy the text of a file. That a program has read it
// is not enough, because the model gets only what programs return. The exception is a write whose
// content the program has computed, which is how a program changes a file.
func (h *Host) confirmSeen(call *tool.Invocation, text string) error {
	if call.Parent == nil {
		return nil
	}
	written := ""
	if call.Call.Name == "write" {
		written = stringArgument(call.Arguments, "content")
		if isComputed(written, stringArgument(call.Parent.Arguments, "code")) {
			return nil
		}
	}
	known := view(h.log.Load(), knownToModel)
	if !containsAll(strings.Join(append(known, written), "\n"), phrases(text)) {
		return errNotReturned
	}
	return nil
}

// knownToModel returns the programs that the model has written and the results that it has got.
func knownToModel(v *session.View) (texts []string) {
	var steps []*session.Step
	for _, turn := range v.Turns {
		steps = append(steps, turn.Steps...)
	}
	for i, step := range steps {
		for _, call := range step.Calls {
			texts = append(texts, stringArgument([]byte(call.Arguments), "code"))
			if call.Result != nil && i < len(steps)-1 {
				texts = append(texts, call.Result.Text())
			}
		}
	}
	return texts
}

// stringArgument returns an argument of a call, or "" if it has no such string.
func stringArgument(arguments []byte, name string) (value string) {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(arguments, &members)
	_ = json.Unmarshal(members[name], &value)
	return value
}

// escapable matches what can be spelled differently in a string of JSON or JavaScript.
var escapable = regexp.MustCompile(`\\+[nrt]?|[\x00-\x1f"'\x60$<>&\x{2028}\x{2029}]`)

// phrases returns the parts of a text's lines that stay the same when it is quoted or indented.
func phrases(text string) []string {
	parts := escapable.Split(text, -1)
	for i, part := range parts {
		parts[i] = strings.TrimSpace(part)
	}
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
}

// isComputed reports whether most of a text is in none of the string literals of a program.
func isComputed(text, program string) bool {
	inProgram := map[string]bool{}
	for _, phrase := range phrases(program) {
		inProgram[phrase] = true
	}
	literal, computed := 0, 0
	for _, phrase := range phrases(text) {
		if inProgram[phrase] {
			literal += len(phrase)
		} else {
			computed += len(phrase)
		}
	}
	return computed > literal
}

// containsAll reports whether a text has each of the parts. They are usually in order, so each
// search starts where the last one has ended.
func containsAll(text string, parts []string) bool {
	rest, searched := text, map[string]bool{}
	for _, part := range parts {
		if searched[part] {
			continue
		}
		searched[part] = true
		_, after, found := strings.Cut(rest, part)
		if !found {
			_, after, found = strings.Cut(text, part)
		}
		if !found {
			return false
		}
		rest = after
	}
	return true
}
