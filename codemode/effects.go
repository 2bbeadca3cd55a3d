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

// An ending is what a result shows of the work of its call.
type ending int

const (
	notRun    ending = iota
	ownError         // of the tool, which can say that nothing was done
	disrupted        // it has run, and then a timeout, middleware or the like has caused an error
	succeeded        // even if its result is too large for the program
)

func endingOf(result tool.Result, mayHaveEffect bool) ending {
	switch {
	case !result.IsError:
		return succeeded
	case !result.Code.MayHaveRun():
		return notRun
	case result.Code != "" || mayHaveEffect:
		return disrupted
	}
	return ownError
}

// effects says what a program leaves behind.
func (r *run) effects() string {
	if r.finished < r.submitted {
		return "It is not known how many of its calls ran."
	}
	count := map[ending]int{}
	for _, c := range r.calls {
		count[c.ending]++
	}
	ran := count[succeeded] + count[disrupted]
	var text string
	switch {
	case ran == 0 && count[ownError] == 0:
		return "None of its calls ran."
	case ran == 0:
		return "No call succeeded. A failed call may have had an effect, unless its error says otherwise."
	case count[succeeded] == 0:
		text = fmt.Sprintf("%d of its calls ran, and then ended with an error.", ran)
	case count[disrupted] > 0:
		const format = "%d of its calls ran. Of these, %d ended with an error. The effects of the rest stay."
		text = fmt.Sprintf(format, ran, count[disrupted])
	default:
		text = fmt.Sprintf("%d of its calls ran. The effects stay.", ran)
	}
	if count[ownError] > 0 {
		text += fmt.Sprintf(" %d more failed.", count[ownError])
	}
	return text
}

// uncertain returns the failed calls that may have had an effect, unless the model reads their
// errors in shown.
func (r *run) uncertain(shown string) []string {
	// The error of an MCP server does not name its tool, so two tools can fail with one text.
	occurrences := map[string]int{}
	for _, c := range r.calls {
		occurrences[c.failure]++
	}
	return r.failures(func(c call) bool {
		return c.uncertain && strings.Count(shown, c.failure) < occurrences[c.failure]
	})
}

// failures returns the chosen calls with their errors. Equal errors share an item, so that many
// timeouts leave room for others.
func (r *run) failures(isChosen func(call) bool) (items []string) {
	type toolError struct{ name, text string }
	var inOrder []toolError
	numbers := map[toolError][]string{}
	for i, c := range r.calls {
		if !isChosen(c) {
			continue
		}
		e := toolError{c.name, c.failure}
		if numbers[e] == nil {
			inOrder = append(inOrder, e)
		}
		numbers[e] = append(numbers[e], strconv.Itoa(i+1))
	}
	for _, e := range inOrder {
		oneLine := strings.ReplaceAll(e.text, "\n", "; ")
		items = append(items, callsOf(e.name, numbers[e])+": "+bounded(oneLine, maxItem))
	}
	return items
}
