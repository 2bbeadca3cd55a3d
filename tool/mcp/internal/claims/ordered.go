package claims

import (
	"regexp"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
)

// An ordered read has readOnlyHint, but changes what the next read finds: it waits for a page, or
// switches a connection. Only its name gives it away. These lists are short, because a wrong guess
// can make the calls after it time out.
var (
	switchWords = []string{"activate", "connect", "disconnect", "start", "switch"}
	waitWords   = []string{"sleep", "wait"}
	screenWords = []string{"browser", "page", "ui", "webview"}

	// These mark a plain read or a poll, as in get_switch_ports and wait_for_page_build.
	vetoWords = []string{"describe", "get", "list", "show", "status", "build", "job", "message"}
)

// OrderWord returns the word in its name that makes the tool an ordered read, or "".
func (t Tool) OrderWord() string {
	isHintedRead := t.Source == NoRule && t.OnlyReads
	if !isHintedRead {
		return ""
	}
	words := wordsOf(t.name)
	if firstAmong(words, vetoWords) != "" {
		return ""
	}
	wait := firstAmong(words, waitWords)
	if wait == "" {
		return firstAmong(words, switchWords)
	}
	// Any other wait is probably for a job or a message, and can take most of the client's timeout.
	isPause := len(words) == 1
	isForScreen := firstAmong(words, screenWords) != ""
	if isPause || isForScreen {
		return wait
	}
	return ""
}

// Ordered adds a claim that conflicts with the server's reads. That includes those with a rule,
// which would otherwise overtake a switch that is waiting for an earlier read.
//
// Use the result only among the calls of one client, because others have no order to keep.
func (t Tool) Ordered(call plan.Call) plan.Call {
	return plan.Join(call, plan.Writes(t.server.Key+readKey))
}

var wordInName = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)

// wordsOf returns the words of a name in lower case. It drops "for", so that WaitFor is like wait.
func wordsOf(name string) (words []string) {
	for _, word := range wordInName.FindAllString(name, -1) {
		word = strings.ToLower(word)
		if word != "for" {
			words = append(words, word)
		}
	}
	return words
}

// firstAmong returns the first of the words that is a wanted one, or "".
func firstAmong(words, wanted []string) string {
	for _, word := range words {
		if slices.Contains(wanted, word) {
			return word
		}
	}
	return ""
}
