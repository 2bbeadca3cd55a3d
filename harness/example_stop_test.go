package harness_test

import (
	"context"
	"fmt"
	"log"
	"slices"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// newStopButton returns the context for one Ask, Answer or Continue, and the function that stops it.
// Call it each time, before you show the button. The context does not have the request's deadline,
// so add your timeout afterwards.
func newStopButton(request context.Context, agent *harness.Agent) (ctx context.Context, stop func()) {
	// A browser can end its request before it sends the stop, and only the first cause counts.
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(request))
	return ctx, func() {
		cancel(harness.ErrStopped)       // reaches an Ask before its first request
		agent.Cancel(harness.ErrStopped) // reaches a paused turn
	}
}

// staysStopped reports whether a person has stopped the last turn, and no newer message is waiting.
// Only that person should then cause a call of Continue, which would resume the task.
func staysStopped(history *session.Log) (stopped bool) {
	history.View(func(v *session.View) {
		if len(v.Turns) == 0 {
			return
		}
		last := v.Turns[len(v.Turns)-1]
		isNewer := func(m *session.UserMessage) bool { return m.Time.After(last.Cancelled) }
		stopped = last.Stopped && !slices.ContainsFunc(v.Pending, isNewer)
	})
	return stopped
}

// A stop button that works before the first request, during a turn, and while the turn is paused.
func Example_stopButton() {
	working := make(chan struct{})
	model := func(ctx context.Context, r harness.Request) (session.Message, error) {
		if len(r.Messages) == 1 { // the first task takes long
			close(working)
			<-ctx.Done()
			return session.Message{}, ctx.Err()
		}
		for _, m := range r.Messages {
			fmt.Printf("%s: %s\n", m.Role, m.Text())
		}
		return session.Message{Content: tool.Text("Done.").Content}, nil
	}
	history := session.OpenMemory()
	agent, err := harness.New(context.Background(), history, harness.Config{Model: model})
	if err != nil {
		log.Fatal(err)
	}

	request, hangUp := context.WithCancel(context.Background())
	ctx, stop := newStopButton(request, agent)
	ended := make(chan error)
	go func() {
		_, err := agent.Ask(ctx, "Deploy.")
		ended <- err
	}()
	<-working
	hangUp()
	stop() // accept the next message only after this has returned, or it could be stopped too

	// Confirm the stop only after Ask has returned too. Until then, a crash can lose an early one.
	fmt.Println(<-ended)
	fmt.Println("continue after a restart:", !staysStopped(history))

	_, err = agent.Ask(context.Background(), "List the files.")
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// the user has stopped the task
	// continue after a restart: false
	// user: Deploy.
	// [The user has stopped the task above. Do not continue it, unless the next message resumes or amends it.]
	// assistant: I have stopped that task.
	// user: List the files.
}
