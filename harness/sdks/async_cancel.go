package sdks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool"
)

// The tool with which the model cancels its calls.
const (
	cancelName        = "cancel_calls"
	cancelDescription = "Cancel calls that are running or queued. A queued call can start as soon as the one " +
		"before it is cancelled, so name all unwanted calls at once. Make new calls in a later message, " +
		"or they may be skipped too."
	cancelSchema = `{"type":"object","properties":{"ids":{"type":"array","items":{"type":"string"}}},"required":["ids"]}`
)

// openCalls keeps track of the calls whose results an Async has not returned yet, so that the model
// can be told about them, and can cancel them.
type openCalls struct {
	async *tool.Async
	calls []tool.Call // in the model's order
	ended []string    // the IDs of the turn's other calls; to cancel one of those is no mistake
}

func (o *openCalls) start(calls []tool.Call) error {
	o.calls = append(o.calls, calls...)
	return o.async.Start(calls)
}

func (o *openCalls) wait(ctx context.Context, calls ...tool.Call) []tool.Finished {
	finished := o.async.Wait(ctx, calls...)
	for _, f := range finished {
		o.calls = slices.DeleteFunc(o.calls, hasID(f.Call.ID))
		o.ended = append(o.ended, f.Call.ID)
	}
	return finished
}

// cancel carries out all requests of one message to the cancel tool. It returns the cancelled
// calls, and the answer to each request.
func (o *openCalls) cancel(requests []tool.Call) (cancelled []tool.Call, answer tool.Result) {
	ids, mistake := o.readIDs(requests)
	var cancelledIDs []string
	// The latest call comes first, or a deploy could start between the cancel of its build and its
	// own.
	for _, call := range slices.Backward(o.calls) {
		isNamed := slices.Contains(ids, call.ID)
		if !isNamed && mistake != nil {
			break // the model may have meant this call, and cancelling an earlier one could let it start
		}
		if isNamed {
			o.async.Cancel(call.ID, fmt.Errorf("you have cancelled %s", call.ID))
			cancelled = append(cancelled, call)
			cancelledIDs = append(cancelledIDs, call.ID)
		}
	}
	if mistake == nil {
		return cancelled, tool.Text("The result of each call says whether it was stopped in time.")
	}
	rest := o.calls[:len(o.calls)-len(cancelled)]
	const format = "Only the calls in %q were told to stop, because %v. Try again for any others that should be cancelled. %s"
	answer = tool.Text(fmt.Sprintf(format, cancelledIDs, mistake, listOpen(rest)))
	answer.IsError = true
	return cancelled, answer
}

// readIDs returns the IDs that the requests name, and the last mistake in them, if any.
func (o *openCalls) readIDs(requests []tool.Call) (ids []string, mistake error) {
	for _, request := range requests {
		var in struct {
			IDs []string `json:"ids"`
		}
		err := json.Unmarshal([]byte(request.Arguments), &in)
		if err != nil || len(in.IDs) == 0 || request.CutOff {
			mistake = errors.New(`"ids" must be a complete list of IDs`)
			continue
		}
		ids = append(ids, in.IDs...)
	}
	for _, id := range ids {
		if !slices.ContainsFunc(o.calls, hasID(id)) && !slices.Contains(o.ended, id) {
			mistake = fmt.Errorf("no open call has the ID %.100q", id)
		}
	}
	return ids, mistake
}

func hasID(id string) func(tool.Call) bool {
	return func(call tool.Call) bool { return call.ID == id }
}

// listOpen tells the model the IDs of open calls. The arguments tell calls of one tool apart.
func listOpen(calls []tool.Call) string {
	if len(calls) == 0 {
		return "No call is open."
	}
	lines := []string{"These calls are still open:"}
	for _, call := range calls {
		lines = append(lines, fmt.Sprintf("ID %s: %s %.200q", call.ID, call.Name, call.Arguments))
	}
	return strings.Join(lines, "\n")
}
