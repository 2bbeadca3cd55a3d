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
		"before it is cancelled, so name all unwanted calls at once. Read their results before you replace them."
	cancelSchema = `{"type":"object","properties":{"ids":{"type":"array","items":{"type":"string"}}},"required":["ids"]}`
)

// openCalls keeps track of the calls whose results an Async has not returned yet, so that the model
// can be told about them, and can cancel them.
type openCalls struct {
	async *tool.Async
	calls []tool.Call // in the model's order
}

func (o *openCalls) start(calls []tool.Call) error {
	o.calls = append(o.calls, calls...)
	return o.async.Start(calls)
}

func (o *openCalls) wait(ctx context.Context, calls ...tool.Call) []tool.Finished {
	finished := o.async.Wait(ctx, calls...)
	for _, f := range finished {
		o.calls = slices.DeleteFunc(o.calls, hasID(f.Call.ID))
	}
	return finished
}

// cancel cancels the calls with these IDs, and returns them. It begins with the latest, or a deploy
// could start between the cancel of its build and its own.
func (o *openCalls) cancel(ids []string) (cancelled []tool.Call) {
	for _, call := range slices.Backward(o.calls) {
		if slices.Contains(ids, call.ID) {
			o.async.Cancel(call.ID, errors.New("you have cancelled it"))
			cancelled = append(cancelled, call)
		}
	}
	return cancelled
}

// readCancel returns the IDs that a call of the cancel tool names, and the answer to that call.
func (o *openCalls) readCancel(call tool.Call) (ids []string, answer tool.Finished) {
	var in struct {
		IDs []string `json:"ids"`
	}
	err := json.Unmarshal([]byte(call.Arguments), &in)
	if err != nil || len(in.IDs) == 0 || call.CutOff {
		return nil, failed(call, `This has cancelled nothing, because it needs a whole list in "ids". `+listOpen(o.calls))
	}
	const accepted = "The result of each call says whether it was stopped in time."
	for _, id := range in.IDs {
		if !slices.ContainsFunc(o.calls, hasID(id)) {
			return in.IDs, failed(call, fmt.Sprintf("No open call has the ID %.100q. %s", id, accepted))
		}
	}
	return in.IDs, tool.Finished{Call: call, Result: tool.Text(accepted)}
}

func hasID(id string) func(tool.Call) bool {
	return func(call tool.Call) bool { return call.ID == id }
}

// listOpen tells the model the IDs of open calls. The arguments tell calls of one tool apart.
func listOpen(calls []tool.Call) string {
	if len(calls) == 0 {
		return "No call is open."
	}
	lines := []string{"These calls are running or queued:"}
	for _, call := range calls {
		lines = append(lines, fmt.Sprintf("ID %s: %s %.200q", call.ID, call.Name, call.Arguments))
	}
	return strings.Join(lines, "\n")
}
