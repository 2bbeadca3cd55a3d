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

type loop struct{ svc *service.Service }

// ask takes a message of the user.
func (l loop) ask(ctx context.Context, conversation, text string) (reply, error) {
	earlier, err := l.svc.Cancel(ctx, conversation) // closes the questions that are still open
	if err != nil {
		return reply{}, err
	}
	calls := standInModel(earlier, text)
	message, err := l.svc.Run(ctx, conversation, calls)
	return l.goOn(ctx, conversation, message, err)
}

// answer takes the answer to a question.
func (l loop) answer(ctx context.Context, conversation, question string, a tool.Answer) (reply, error) {
	message, err := l.svc.Answer(ctx, conversation, question, a)
	return l.goOn(ctx, conversation, message, err)
}

// goOn returns the open questions, or the results. A real loop gives those to the model.
func (l loop) goOn(ctx context.Context, conversation string, m service.Message, err error) (reply, error) {
	if errors.Is(err, tool.ErrPending) {
		questions, err := l.svc.Questions(ctx, conversation)
		return reply{Questions: questions}, err
	}
	return reply{Results: texts(m)}, err
}

// last is for a client that has lost its reply.
func (l loop) last(ctx context.Context, conversation string) (reply, error) {
	message, err := l.svc.Last(ctx, conversation)
	return l.goOn(ctx, conversation, message, err)
}

type reply struct {
	Results   []string           `json:"results,omitempty"`
	Questions []service.Question `json:"questions,omitempty"`
}

func texts(m service.Message) (all []string) {
	for _, result := range m.Results {
		all = append(all, result.Text())
	}
	return all
}

// standInModel turns a text such as "refund 1, close 1" into calls. A real model needs your
// history of the conversation. If that ends with the calls of the earlier message, add its results.
func standInModel(_ service.Message, text string) (calls []tool.Call) {
	for part := range strings.SplitSeq(text, ",") {
		name, id, _ := strings.Cut(strings.TrimSpace(part), " ")
		calls = append(calls, tool.Call{ID: rand.Text(), Name: name, Arguments: fmt.Sprintf(`{"id": %s}`, id)})
	}
	return calls
}
