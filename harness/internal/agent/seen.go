package agent

import (
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

const ifGenerated = "; or if a command has generated it, remove it with a command"

var (
	errNotReturned = errors.New("it has changed during this session, and you have not seen " +
		"all of it as it is now: use edit, or let a program read and return its text, " +
		"and look at that before you replace or remove it" + ifGenerated)
	errNotInContext = errors.New("it has changed during this session, and some of its present text " +
		"is not in the conversation: use edit, or read what you have not seen, " +
		"in smaller parts if the context is full, before you replace or remove it" + ifGenerated)
)

// confirmSeen decides whether a call may destroy the text of a file. That it has been read is not
// enough: the model gets only what programs return, and what fits its context. The exception is a
// write whose content a program has computed, which is how a program changes a file. To replace a
// changed file with text of its own, or to remove it, the model must first have got its text.
//
// The check looks for the file's lines in the conversation, and has two limits:
//
//   - If the text that was read has stayed in a program or has not fitted the context, a change can
//     be missed if it only deletes or moves text, or repeats text from the conversation.
//   - A program's content counts as computed if most of its words are not in the program. Nothing
//     checks that it was computed from the file that it replaces.
func (h *Host) confirmSeen(call *tool.Invocation, text string) error {
	log := h.log.Load()
	written, program, refusal := "", "", errNotInContext
	if call.Call.Name == "write" {
		written = stringArgument(call.Arguments, "content")
	}
	if call.Parent != nil {
		program, refusal = stringArgument(call.Parent.Arguments, "code"), errNotReturned
		if isComputed(written, program) {
			return nil
		}
	} else if !view(log, hidesResults) {
		return nil // the file tools know exactly what the model has got
	}
	known := append(knownToModel(log.Messages()), program, written)
	if !containsAll(strings.Join(known, "\n"), phrases(text)) {
		return refusal
	}
	return nil
}

// hidesResults reports whether a session has results that the model does not see in full: those
// that are cut, and those of the calls of programs.
func hidesResults(v *session.View) bool {
	if v.Cut.Steps > 0 || v.Cut.Results > 0 || len(v.Cut.Bytes) > 0 {
		return true
	}
	makesCalls := func(c *session.Call) bool { return len(c.Calls) > 0 }
	for _, turn := range v.Turns {
		for _, step := range turn.Steps {
			if slices.ContainsFunc(step.Calls, makesCalls) {
				return true
			}
		}
	}
	return false
}

// knownToModel returns the programs and texts that the model has written in a conversation, and the
// results that it has got.
func knownToModel(messages []session.Message) (texts []string) {
	for _, m := range messages {
		for _, call := range m.Calls {
			for _, name := range []string{"code", "content", "new"} {
				texts = append(texts, stringArgument([]byte(call.Arguments), name))
			}
		}
		for _, result := range m.Results {
			texts = append(texts, tool.Result{Content: result.Content}.Text())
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

// words returns the words in the phrases of a text. They also stay the same when a program fills a
// template, or turns an object into JSON.
func words(text string) (all []string) {
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) }
	for _, phrase := range phrases(text) {
		all = append(all, strings.FieldsFunc(phrase, isSeparator)...)
	}
	return all
}

// isComputed reports whether most of a text is not spelled out in a program.
func isComputed(text, program string) bool {
	literalPhrases, computedPhrases := countBytes(phrases(text), phrases(program))
	literalWords, computedWords := countBytes(words(text), words(program))
	return computedPhrases > literalPhrases && computedWords >= literalWords
}

// countBytes returns the total lengths of the parts that are in a list, and of the others.
func countBytes(parts, list []string) (listed, others int) {
	isListed := map[string]bool{}
	for _, part := range list {
		isListed[part] = true
	}
	for _, part := range parts {
		if isListed[part] {
			listed += len(part)
		} else {
			others += len(part)
		}
	}
	return listed, others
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
