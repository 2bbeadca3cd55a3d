package sdks

import (
	"context"
	"encoding/json"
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
	pipeline := &tool.Pipeline{Budget: tool.Budget{Message: 400_000, Files: 16 << 20}}
	return pipeline.OpenAsync(ctx, c.tools,
		exec.Limit(16),
		exec.Group(semaphore.NewWeighted(8), c.slow...), // so slow calls cannot fill the limit
		exec.GracePeriod(5*time.Second),
	)
}

// news is what the model has not been sent yet.
type news struct {
	calls    []tool.Call // of its last message, except for the waits
	waits    []tool.Call // its calls of the wait tool
	finished []tool.Finished
	said     string
}

// newsAfter returns the news after a message with these calls. The loop answers a wait itself. In
// the Async it would be exclusive, and so would wait for every call instead of the first result.
func newsAfter(calls []tool.Call) (n news) {
	for _, c := range calls {
		if c.Name == "wait" {
			n.waits = append(n.waits, c)
		} else {
			n.calls = append(n.calls, c)
		}
	}
	return n
}

// await fills in the news. It waits as [tool.Async.Wait] does, but stops when the user writes, or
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
	n.finished = running.Wait(ctx, calls...)
	stop()
	listening.Wait() // or a message that the user writes at this moment would be lost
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
