package sdks

import (
	"context"
	"encoding/json"
	"errors"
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
	slow  []string // the names of the tools that can take minutes; at least one

	said <-chan string     // what the user writes while calls run; can be nil
	show func(text string) // gets the text of each message of the model
}

// maxWait is how long the model's wait tool may last.
const maxWait = 10 * time.Minute

// open returns the Async for one turn.
func (c asyncChat) open(ctx context.Context) (*tool.Async, error) {
	if c.tools.Lookup("wait") != nil {
		return nil, errors.New(`the loop answers the tool "wait" itself: give your tool another name`)
	}
	// As in runCalls, the pipeline is empty, so that a sub-agent keeps the policy of its caller.
	return new(tool.Pipeline).OpenAsync(ctx, c.tools,
		exec.Limit(16),
		exec.Group(semaphore.NewWeighted(8), c.slow...), // so slow calls cannot fill the limit
		exec.GracePeriod(5*time.Second),
	)
}

// news is what the model has not been sent yet.
type news struct {
	calls    []tool.Call // those of its last message that were passed to the Async
	waits    []tool.Call // its calls of the wait tool
	finished []tool.Finished
	said     string
}

// start starts the calls of a message, and returns the news so far.
func (c asyncChat) start(ctx context.Context, running *tool.Async, calls []tool.Call) (n news, err error) {
	for _, call := range calls {
		switch {
		case call.Name == "wait": // the Async would know no such tool
			n.waits = append(n.waits, call)
		case c.tools.Lookup(call.Name) == nil: // Anthropic refuses to hear that such a call is running
			n.finished = append(n.finished, failed(call, "There is no such tool."))
		default:
			n.calls = append(n.calls, call)
		}
	}
	return n, running.Start(n.calls)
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
func (c asyncChat) close(ctx context.Context, running *tool.Async, n *news) error {
	rest, err := running.Close()
	c.add(ctx, n, rest)
	for _, call := range n.stillRunning() { // Start has refused their message
		n.finished = append(n.finished, failed(call, "The call did not run."))
	}
	return err
}

// await adds to the news. It waits as [tool.Async.Wait] does, but stops when the user writes, or
// after the limit unless that is 0.
func (c asyncChat) await(ctx context.Context, running *tool.Async, n *news, limit time.Duration, calls ...tool.Call) {
	ctx, stop := context.WithCancel(ctx)
	if limit > 0 {
		timer := time.AfterFunc(limit, stop)
		defer timer.Stop()
	}
	var listening sync.WaitGroup
	listening.Go(func() {
		n.said = c.listen(ctx)
		stop()
	})
	finished := running.Wait(ctx, calls...)
	stop()
	listening.Wait() // or a message that the user writes at this moment would be lost
	c.add(ctx, n, finished)
}

// listen returns the next message of the user, or "" when ctx is done.
func (c asyncChat) listen(ctx context.Context) string {
	said := c.said
	for {
		select {
		case text, isOpen := <-said:
			if strings.TrimSpace(text) != "" {
				return text
			}
			if !isOpen {
				said = nil
			}
		case <-ctx.Done():
			return ""
		}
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
	for _, c := range n.waits {
		calls, results = append(calls, c), append(results, tool.Text("The wait has ended."))
	}
	return calls, results
}
