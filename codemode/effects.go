package codemode

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/keywave-go/keywave/tool"
)

// watchedTools are the tools of a program's lane, through which that lane says which calls may have
// had an effect. The text of an error cannot tell: a read that times out has the same warning.
type watchedTools struct {
	tool.Tools
	run *run
}

// NoteEffect implements the interface effectWatcher of package tool.
func (w watchedTools) NoteEffect(index int) {
	w.run.mu.Lock()
	defer w.run.mu.Unlock()
	w.run.mayHaveEffect[index] = true
}

// effects says what a program that has failed leaves behind. A call with a tool's own error does
// not count as run, because that error can say that nothing was done.
func (r *run) effects() string {
	if r.finished < r.submitted {
		return "It is not known how many of its calls ran."
	}
	var succeeded, interrupted, failed int
	for _, c := range r.calls {
		switch {
		case c.succeeded:
			succeeded++
		case c.interrupted:
			interrupted++
		case c.ran:
			failed++
		}
	}
	ran := succeeded + interrupted
	var text string
	switch {
	case ran == 0 && failed == 0:
		return "None of its calls ran."
	case ran == 0:
		return "None of its calls succeeded."
	case succeeded == 0:
		text = fmt.Sprintf("%d of its calls ran, but did not succeed.", ran)
	case interrupted > 0:
		text = fmt.Sprintf("%d of its calls ran. Only %d succeeded, and those effects stay.", ran, succeeded)
	default:
		text = fmt.Sprintf("%d of its calls ran. The effects stay.", ran)
	}
	if failed > 0 {
		text += fmt.Sprintf(" %d more failed.", failed)
	}
	return text
}

// uncertain returns the failed calls that may have had an effect, unless the model reads their
// errors in shown. Equal errors share an item, so that many timeouts leave room for others.
func (r *run) uncertain(shown string) (items []string) {
	type toolError struct{ name, text string }
	var inOrder []toolError
	numbers := map[toolError][]string{}
	for i, c := range r.calls {
		if !c.uncertain {
			continue
		}
		e := toolError{c.name, c.failure}
		if numbers[e] == nil {
			inOrder = append(inOrder, e)
		}
		numbers[e] = append(numbers[e], strconv.Itoa(i+1))
	}
	// The error of an MCP server does not name its tool, so two tools can fail with one text.
	occurrences := map[string]int{}
	for _, c := range r.calls {
		occurrences[c.failure]++
	}
	for _, e := range inOrder {
		if strings.Count(shown, e.text) < occurrences[e.text] {
			oneLine := strings.Join(strings.Fields(e.text), " ")
			items = append(items, callsOf(e.name, numbers[e])+": "+bounded(oneLine, maxItem))
		}
	}
	return items
}
