package harness_test

import (
	"errors"
	"fmt"
	"log"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

var errNotEmpty = errors.New("the log is not empty")

// importHistory writes a conversation into an empty log. The results of a message's calls must
// follow it, in any order and in any number of messages. After any error but errNotEmpty, discard
// the log. If the history ends with a message of the user, the model acts on that in its next turn.
//
// A turn ends at an answer without calls. So turns that tools have ended are imported as one, which
// [harness.Config.ForgetTurns] can only leave out as a whole.
func importHistory(into *session.Log, history []session.Message) error {
	isEmpty := false
	into.View(func(v *session.View) { isEmpty = len(v.Turns) == 0 && len(v.Pending) == 0 })
	if !isEmpty { // as when an import is repeated
		return errNotEmpty
	}
	var told []uint64 // the user's messages since the last answer
	for i := 0; i < len(history); i++ {
		m := history[i]
		switch m.Role {
		case session.RoleUser:
			seq, err := into.Append(session.Event{Type: session.Told, Message: &m})
			if err != nil {
				return err
			}
			told = append(told, seq)
		case session.RoleAssistant:
			var results []session.CallResult
			for i+1 < len(history) && history[i+1].Role == session.RoleTool {
				i++
				if len(history[i].Content) > 0 {
					return fmt.Errorf("message %d: the content of a result belongs in Results", i+1)
				}
				results = append(results, history[i].Results...)
			}
			if err := importStep(into, told, m, results); err != nil {
				return fmt.Errorf("message %d: %w", i+1, err)
			}
			told = nil
		default: // a system prompt belongs to the model
			return fmt.Errorf("message %d: unexpected role %q", i+1, m.Role)
		}
	}
	return into.Sync()
}

func importStep(into *session.Log, told []uint64, m session.Message, results []session.CallResult) error {
	if len(results) > len(m.Calls) {
		return fmt.Errorf("%d results for %d calls", len(results), len(m.Calls))
	}
	byID := map[string]*tool.Result{}
	for _, r := range results {
		byID[r.ID] = &tool.Result{Content: r.Content, IsError: r.IsError}
	}
	var step string // such as "2.1", the first step of the second turn
	into.View(func(v *session.View) { step = v.NextStep() })
	events := []session.Event{
		{Type: session.Requested, At: step, Messages: told},
		{Type: session.Responded, At: step, Message: &m},
	}
	for i, call := range m.Calls {
		result, found := byID[call.ID]
		if !found {
			return fmt.Errorf("the call %q has no result of its own: if that is lost, add one that says so", call.ID)
		}
		delete(byID, call.ID) // two calls with one ID cannot be paired
		at := fmt.Sprintf("%s.%d", step, i+1)
		events = append(events, session.Event{Type: session.Committed, At: at, Result: result})
	}
	if len(m.Calls) == 0 {
		turn, _, _ := strings.Cut(step, ".")
		events = append(events, session.Event{Type: session.Ended, At: turn, Reason: session.EndDone})
	}
	for _, e := range events {
		if _, err := into.Append(e); err != nil {
			return err
		}
	}
	return nil
}

// A conversation that another program has stored becomes a log, which an agent can continue.
func Example_importAHistory() {
	text := func(s string) []tool.Block { return tool.Text(s).Content }
	history := session.OpenMemory()
	err := importHistory(history, []session.Message{
		{Role: session.RoleUser, Content: text("Pay both bills.")},
		{Role: session.RoleAssistant, Calls: []tool.Call{{ID: "a", Name: "pay"}, {ID: "b", Name: "pay"}}},
		{Role: session.RoleTool, Results: []session.CallResult{{ID: "b", Content: text("declined"), IsError: true}}},
		{Role: session.RoleTool, Results: []session.CallResult{{ID: "a", Content: text("paid")}}},
		{Role: session.RoleAssistant, Content: text("Only the first is paid.")},
	})
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range history.Messages()[2].Results {
		fmt.Println(r.ID, r.Content[0].Text, r.IsError)
	}
	// Output:
	// a paid false
	// b declined true
}
