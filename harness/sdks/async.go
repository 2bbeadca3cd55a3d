package sdks

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
)

// An asyncChat is what a loop with async tools needs besides its client.
type asyncChat struct {
	tools tool.Tools
	slow  []string // the tools that can take minutes, and those that conflict with them; at least one

	// pipeline has the policy, and should have SkipDependents. If it is nil, a loop that runs inside a
	// tool keeps the pipeline of that tool's call.
	pipeline *tool.Pipeline

	said <-chan string     // what the user writes during the turn; can be nil
	show func(text string) // gets the text of each message of the model
}

// maxWait is how long the model's wait tool may last.
const maxWait = 10 * time.Minute

// open returns the Async for one turn.
func (c asyncChat) open(ctx context.Context) (*openCalls, error) {
	for _, name := range []string{"wait", cancelName} {
		if c.tools.Lookup(name) != nil {
			return nil, fmt.Errorf("the loop answers the tool %q itself: give your tool another name", name)
		}
	}
	pipeline := cmp.Or(c.pipeline, new(tool.Pipeline))
	async, err := pipeline.OpenAsync(ctx, c.tools,
		exec.Limit(16),
		exec.Group(semaphore.NewWeighted(8), c.slow...), // so slow calls cannot fill the limit
		exec.GracePeriod(5*time.Second),
	)
	if err != nil {
		return nil, err
	}
	return &openCalls{async: async}, nil
}

// news is what the model has not been sent yet.
type news struct {
	calls     []tool.Call // those of its last message that were passed to the Async
	cancelled []tool.Call // the earlier calls that this message has cancelled
	waits     []tool.Call // its calls of the wait tool
	overdue   []tool.Call // the calls that were open when a wait ran out
	finished  []tool.Finished
	said      []string
}

// start starts the calls of a message, and returns the news so far.
func (c asyncChat) start(ctx context.Context, running *openCalls, calls []tool.Call) (n news, err error) {
	var cancels []tool.Call
	for _, call := range calls {
		switch {
		case call.Name == "wait": // the Async would know no such tool
			n.waits = append(n.waits, call)
		case call.Name == cancelName: // in the Async, it could queue after the call that it should stop
			cancels = append(cancels, call)
		case c.tools.Lookup(call.Name) == nil: // Anthropic refuses to hear that such a call is running
			n.finished = append(n.finished, failed(call, "There is no such tool."))
		default:
			n.calls = append(n.calls, call)
		}
	}
	cancelled, answer := running.cancel(cancels)
	n.cancelled = cancelled
	for _, call := range cancels {
		n.finished = append(n.finished, tool.Finished{Call: call, Result: answer})
	}
	return n, running.start(n.calls)
}

func failed(call tool.Call, why string) tool.Finished {
	return tool.Finished{Call: call, Result: tool.Result{Content: tool.Text(why).Content, IsError: true}}
}

// add shortens results, and adds them to the news.
func (c asyncChat) add(ctx context.Context, n *news, finished []tool.Finished) {
	calls, results := news{finished: finished}.results()
	shortened, err := shortener.Finish(ctx, c.tools, calls, results, 0)
	if err != nil { // a long result is better than none
		shortened = results
	}
	for i, r := range shortened {
		n.finished = append(n.finished, tool.Finished{Call: calls[i], Result: r})
	}
}

// close waits for the open calls, so that the news has a final result for each.
func (c asyncChat) close(ctx context.Context, running *openCalls, n *news) error {
	rest, err := running.async.Close()
	n.overdue = nil
	c.add(ctx, n, rest)
	for _, call := range n.stillRunning() { // Start has refused their message
		n.finished = append(n.finished, failed(call, "The call did not run."))
	}
	return err
}

// await adds to the news. It waits as [tool.Async.Wait] does, but stops when the user writes, or
// after the limit unless that is 0.
func (c asyncChat) await(ctx context.Context, running *openCalls, n *news, limit time.Duration, calls ...tool.Call) {
	ctx, stop := context.WithCancel(ctx)
	if limit > 0 {
		timer := time.AfterFunc(limit, stop)
		defer timer.Stop()
	}
	var listening sync.WaitGroup
	listening.Go(func() {
		c.listen(ctx, n)
		stop()
	})
	finished := running.wait(ctx, calls...)
	stop()
	listening.Wait() // or a message that the user writes at this moment would be lost
	c.add(ctx, n, finished)
	ranOut := len(finished) == 0 && len(n.said) == 0
	if ranOut {
		n.overdue = slices.Clone(running.calls)
	}
}

// listen waits until the news has a message of the user, or until ctx is done.
func (c asyncChat) listen(ctx context.Context, n *news) {
	said := c.said
	for len(n.said) == 0 {
		select {
		case text, isOpen := <-said:
			n.addSaid(text)
			if !isOpen {
				said = nil
			}
		case <-ctx.Done():
			return
		}
	}
}

// catchUp adds all that the user has written so far to the news, and does not wait.
func (c asyncChat) catchUp(n *news) {
	for {
		select {
		case text, isOpen := <-c.said:
			if !isOpen {
				return
			}
			n.addSaid(text)
		default:
			return
		}
	}
}

func (n *news) addSaid(text string) {
	if strings.TrimSpace(text) != "" { // Anthropic refuses a blank text
		n.said = append(n.said, text)
	}
}

// waitLimit returns how long a call of the wait tool wants to wait.
func waitLimit(wait tool.Call) time.Duration {
	var in struct {
		Seconds float64 `json:"timeout_seconds"`
	}
	err := json.Unmarshal([]byte(wait.Arguments), &in)
	if err != nil || in.Seconds <= 0 || in.Seconds > maxWait.Seconds() {
		return maxWait
	}
	return max(time.Duration(in.Seconds*float64(time.Second)), time.Second)
}

// stillRunning returns the calls of the last message that have no result yet.
func (n news) stillRunning() []tool.Call {
	return slices.DeleteFunc(slices.Clone(n.calls), func(c tool.Call) bool {
		return slices.ContainsFunc(n.finished, func(f tool.Finished) bool { return f.Call.ID == c.ID })
	})
}

// results returns the final results with their calls. Those of the waits come last.
func (n news) results() (calls []tool.Call, results []tool.Result) {
	for _, f := range n.finished {
		calls, results = append(calls, f.Call), append(results, f.Result)
	}
	ending := "The wait has ended."
	if len(n.overdue) > 0 {
		ending = "The wait has timed out. " + listOpen(n.overdue)
	}
	for _, c := range n.waits {
		calls, results = append(calls, c), append(results, tool.Text(ending))
	}
	return calls, results
}
