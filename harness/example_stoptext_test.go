package harness_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// keepingText returns a model that turns the text before a stop into an answer that was cut off.
// The given model must stream from the goroutine that calls it, as those of keywave do.
func keepingText(model harness.Model) harness.Model {
	return func(ctx context.Context, r harness.Request) (session.Message, error) {
		var shown strings.Builder
		show := r.Stream
		r.Stream = func(piece string) {
			shown.WriteString(piece)
			show(piece)
		}
		answer, err := model(ctx, r)
		isStopped := err != nil && errors.Is(context.Cause(ctx), harness.ErrStopped)
		text := strings.TrimSpace(shown.String())
		if !isStopped || text == "" { // providers refuse a blank answer
			return answer, err
		}
		return session.Message{Content: tool.Text(text).Content, CutOff: true, StopReason: "stopped"}, nil
	}
}

// A person stops an answer halfway, and then refers to what it has said. The model can follow only
// if the host keeps that text, which has a price:
//
//   - Continue no longer resumes the task. It returns the text with ErrCutOff.
//   - A very long text takes room, so a cut may leave out earlier results.
//   - The text is part of each later request. If a server's filter refuses it, all those fail.
//
// Do not keep the text if your host stops answers because of what they say, as a moderator does.
func Example_keepTextBeforeAStop() {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	model := func(ctx context.Context, r harness.Request) (session.Message, error) {
		if len(r.Messages) == 1 {
			r.Stream("1. Buy a disk. 2. Archive old rows. 3.")
			cancel(harness.ErrStopped) // the person has read enough
			return session.Message{}, ctx.Err()
		}
		fmt.Println("the model reads:", r.Messages[1].Text())
		return session.Message{Content: tool.Text("Archived.").Content}, nil
	}
	agent, err := harness.New(ctx, session.OpenMemory(), harness.Config{Model: keepingText(model)})
	if err != nil {
		log.Fatal(err)
	}
	_, err = agent.Ask(ctx, "The disk is full. What can we do?")
	fmt.Println(err)
	fmt.Println(agent.Ask(context.Background(), "Take the second one."))
	// Output:
	// the user has stopped the task
	// the model reads: 1. Buy a disk. 2. Archive old rows. 3.
	// Archived. <nil>
}
