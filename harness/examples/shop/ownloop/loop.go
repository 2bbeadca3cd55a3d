package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/keywave-go/keywave/harness/service"
	"github.com/keywave-go/keywave/tool"
)

type loop struct {
	svc     *service.Service
	history history
}

// A reply has the open questions, or else the results of all calls of the conversation.
type reply struct {
	Questions []service.Question `json:"questions,omitempty"`
	Results   []string           `json:"results,omitempty"`
}

// ask takes a message of the user, who can write again instead of answering.
func (l loop) ask(ctx context.Context, conversation, text string) (reply, error) {
	earlier, err := l.svc.Cancel(ctx, conversation) // closes open questions, returns the last results
	if err != nil {
		return reply{}, err
	}
	if err := l.history.addResults(ctx, conversation, earlier); err != nil {
		return reply{}, err
	}
	calls, err := l.askModel(ctx, conversation, text) // stores the calls in the history
	if err != nil {
		return reply{}, err
	}
	message, err := l.svc.Run(ctx, conversation, calls)
	return l.goOn(ctx, conversation, message, err)
}

// answer takes the answer to a question. After a double click, the error is tool.ErrNoQuestion.
func (l loop) answer(ctx context.Context, conversation, question string, a tool.Answer) (reply, error) {
	message, err := l.svc.Answer(ctx, conversation, question, a)
	return l.goOn(ctx, conversation, message, err)
}

// goOn takes what the service has returned. With the results, a real loop asks the model again.
func (l loop) goOn(ctx context.Context, conversation string, m service.Message, err error) (reply, error) {
	if errors.Is(err, tool.ErrPending) {
		questions, err := l.svc.Questions(ctx, conversation)
		return reply{Questions: questions}, err
	}
	if err != nil {
		return reply{}, err
	}
	if err := l.history.addResults(ctx, conversation, m); err != nil {
		return reply{}, err
	}
	results, err := l.history.read(ctx, conversation)
	return reply{Results: results}, err
}

// last is for a client that has lost its reply.
func (l loop) last(ctx context.Context, conversation string) (reply, error) {
	message, err := l.svc.Last(ctx, conversation)
	return l.goOn(ctx, conversation, message, err)
}

// askModel stands for a request to the model. It turns a text such as "refund 1, close 1" into calls.
func (l loop) askModel(ctx context.Context, conversation, text string) (calls []tool.Call, err error) {
	seen, err := l.history.read(ctx, conversation)
	if err != nil {
		return nil, err
	}
	for part := range strings.SplitSeq(text, ",") {
		name, id, _ := strings.Cut(strings.TrimSpace(part), " ")
		calls = append(calls, tool.Call{ID: rand.Text(), Name: name, Arguments: fmt.Sprintf(`{"id": %s}`, id)})
	}
	return calls, l.history.addCalls(ctx, conversation, len(seen), calls)
}
