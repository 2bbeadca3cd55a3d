package service

import (
	"context"
	"errors"
	"fmt"

	"github.com/keywave-go/keywave/tool"
)

// Answer answers a question, goes on with its message as [tool.Pipeline.Resume] does, and returns
// like [Service.Run]. It waits for the call that it allows: to let several calls overlap, use
// [Service.AnswerAll].
//
// ctx must stand for the user whose message this is, with their tenant, even if someone else answers.
// The policy judges all waiting calls again with it, so under a manager's login, a policy that trusts
// managers would run them unasked.
//
// If the question is not open, for example after a double click, nothing happens and the error
// wraps [tool.ErrNoQuestion]. So only one Answer gets the results and goes on with the model.
// An approval for an external call, or a result for an approval, is an error that changes nothing.
//
// If the process that worked on the message has died, Answer runs nothing and returns the results
// of the message. These include the result in the answer. If no call can take that result, the
// error wraps ErrNoQuestion, and [Service.Last] returns the results. Once the message has ended,
// the results of its other external calls get ErrNoQuestion too.
func (s *Service) Answer(ctx context.Context, conversation, question string, answer tool.Answer) (Message, error) {
	return s.AnswerAll(ctx, conversation, map[string]tool.Answer{question: answer})
}

// AnswerAll is [Service.Answer] for several questions, by their IDs. Their calls overlap where their
// claims allow it. The map can hold any kinds of answers, and need not cover all questions. The others
// stay open, unless an "always" allows their calls, but "always" never overrides a refusal. As for
// Answer, ctx must stand for the user whose message this is.
//
// It takes all answers or none. If the map is empty, or one of the questions is not open, the error
// wraps [tool.ErrNoQuestion]. It also fails if an approval gets a result, or the reverse.
//
// If the process that worked on the message has died, AnswerAll runs nothing, as Answer does, and
// keeps only the external results. If it returns an error for one answer, pass the others again
// before you call Last, which would end the message without them.
//
// [tool.Pipeline.SkipDependents] asks for the next approval only when the previous one has its answer.
// With that setting, the calls that need one therefore still run one by one.
func (s *Service) AnswerAll(ctx context.Context, conversation string, answers map[string]tool.Answer) (Message, error) {
	if len(answers) == 0 {
		return Message{}, fmt.Errorf("no answer was given: %w", tool.ErrNoQuestion)
	}
	return s.serve(ctx, conversation, func(ctx context.Context, r *request) (Message, error) {
		if r.state.abandoned() {
			return s.answerAbandoned(ctx, r, answers)
		}
		resumption := tool.Resumption{
			Calls:   r.state.calls(),
			Results: r.state.results(),
			Answers: answers,
			Take: func(ctx context.Context, interrupted []tool.Result) error {
				external, err := resultsIn(answers)
				if err != nil {
					return err
				}
				r.state.resume(interrupted, external)
				return r.acquire(ctx)
			},
		}
		results, err := s.pipeline.Resume(ctx, s.tools, resumption, s.options...)
		if !r.acquired() {
			return Message{}, err
		}
		return r.release(ctx, results, err)
	})
}

// answerAbandoned ends a message whose request has died. An approval comes too late for it, but the
// work of an external call is done, and the answer may be the only copy of its result.
func (s *Service) answerAbandoned(ctx context.Context, r *request, answers map[string]tool.Answer) (Message, error) {
	external, err := resultsIn(answers)
	if err != nil {
		return Message{}, err
	}
	for question, answer := range answers {
		isApproval := answer.Allow && answer.Result == nil
		if isApproval && r.state.handedOutWith(question) != nil {
			return Message{}, fmt.Errorf("answer %q: the question is an external call, "+
				"which needs a Result and no approval", question)
		}
	}
	for question, result := range external {
		kept := r.state.receive(question, result) // only end stores it, so an error changes nothing
		if !kept {
			return Message{}, fmt.Errorf("%w: %.100q; the message was interrupted, so pass any other "+
				"results again, or get those of the message from Last", tool.ErrNoQuestion, question)
		}
	}
	return s.end(ctx, r)
}

// restoreRejections gives the pending calls that were rejected their results. With SkipDependents,
// such a call can stay pending while an earlier question is open. Only package tool can read its
// stored answer, so this begins a resumption, and gives it up in Take.
func (s *Service) restoreRejections(ctx context.Context, r *request) {
	take := func(_ context.Context, results []tool.Result) error {
		for i, result := range results {
			if result.Code == tool.ApprovalRejected {
				r.state.Entries[i].Result = result
			}
		}
		return errors.New("no call is to run")
	}
	resumption := tool.Resumption{Calls: r.state.calls(), Results: r.state.results(), Take: take}
	// If it fails before Take, as after a change of the options, the message must still be able to end.
	_, _ = s.pipeline.Resume(ctx, s.tools, resumption, s.options...)
}

// resultsIn returns the results in some answers, by question, in the form that a review would get.
// Only package tool knows which results are valid and how it completes them, so each goes through a
// pipeline without any hooks.
func resultsIn(answers map[string]tool.Answer) (map[string]tool.Result, error) {
	external := map[string]tool.Result{}
	for question, answer := range answers {
		if answer.Result == nil {
			continue
		}
		out := tool.Result{Code: tool.Pending, Pending: &tool.PendingCall{Question: question, External: true}}
		results, err := new(tool.Pipeline).Resume(context.Background(), new(tool.Set), tool.Resumption{
			Calls:   []tool.Call{{}},
			Results: []tool.Result{out},
			Answers: map[string]tool.Answer{question: answer},
			Take:    func(context.Context, []tool.Result) error { return nil },
		})
		if err != nil {
			return nil, err
		}
		external[question] = results[0]
	}
	return external, nil
}
