package service

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/hooks"
	"github.com/keywave-go/keywave/tool"
)

// A Service runs the messages of many conversations. A conversation is named by an ID within the
// [exec.Tenant] of the context, so tenants can use equal IDs. The Service does not check who may
// read or answer a conversation.
//
// Its methods are safe for concurrent use. It needs no Close.
type Service struct {
	pipeline *tool.Pipeline
	tools    tool.Tools
	store    Store
	options  []exec.Option
}

// A Message is the calls of one message with their results.
type Message struct {
	Calls []tool.Call `json:"calls"`

	// Results has one final result for each call, for the model. It is nil while a question is open.
	Results []tool.Result `json:"results"`
}

// A Question is an approval, or an external call, for which a message waits.
type Question struct {
	ID     string    `json:"id"`   // for [Service.Answer]
	Call   tool.Call `json:"call"` // as the model wrote it
	Reason string    `json:"reason,omitempty"`
	Scope  string    `json:"scope,omitempty"` // what "always" would allow, see [tool.Verdict]

	// External says that the answer needs a Result, see [tool.Spec.External].
	External bool `json:"external,omitempty"`
}

// New returns a Service. Create it once for the process. The options apply to every message.
//
// If the pipeline has no Approve, every question is postponed. An Approve can notify someone and
// return [tool.ErrPending]. The pipeline must have no Session: each conversation is one, and its
// "always" is stored. It is asked again if the tool's description or parameters have changed.
func New(pipeline *tool.Pipeline, tools tool.Tools, store Store, options ...exec.Option) (*Service, error) {
	if pipeline == nil || tools == nil || store == nil {
		return nil, errors.New("new service: it needs a pipeline, tools and a store")
	}
	if pipeline.Session != nil {
		return nil, errors.New("new service: leave Pipeline.Session nil: each conversation is a session")
	}
	defaults := []exec.Option{exec.In(exec.NewDomain())}
	s := &Service{tools: tools, store: store, options: slices.Concat(defaults, options)}
	s.pipeline = s.extend(pipeline)
	return s, nil
}

// extend returns the pipeline of the host with the session and the observer of the current request.
// All requests share it, so that middleware is set up once.
func (s *Service) extend(host *tool.Pipeline) *tool.Pipeline {
	p := hooks.Copy(host)
	p.Session = func(ctx context.Context) *tool.Session { return &s.requestOf(ctx).grants.Session }
	p.Observe = func(ctx context.Context, e tool.Event) error {
		err := s.requestOf(ctx).record(ctx, e)
		if err != nil || host.Observe == nil {
			return err
		}
		return host.Observe(ctx, e)
	}
	if host.Approve == nil {
		p.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
			if q.External && q.Call.Parent != nil { // ErrPending would mean that somebody may have got it
				return tool.Answer{Text: "its result would come too late for a tool or a program; call it directly"}, nil
			}
			return tool.Answer{}, tool.ErrPending
		}
	}
	if host.Policy != nil {
		p.Policy = func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
			verdict, err := host.Policy(ctx, c)
			if verdict.Action == tool.Ask {
				s.requestOf(ctx).grants.Restore(grantOf(c.Tool, verdict.Scope), c.Tool)
			}
			return verdict, err
		}
	}
	return p
}

// Run runs the next message of a conversation, as [tool.Pipeline.Run] does. If a question is
// postponed, the error wraps [tool.ErrPending], and the last [Service.Answer] returns the results.
// With another error there can be results too, for example after a deadline. A message that comes
// twice runs twice: only the host can tell a double click from a repeated wish.
//
// If the message before has open questions, or its process has died, or its client has hung up
// before the results came, Run runs nothing and the error wraps [exec.ErrBusy]. The model has not
// read what that message did: get it from [Service.Cancel].
func (s *Service) Run(ctx context.Context, conversation string, calls []tool.Call) (Message, error) {
	return s.serve(ctx, conversation, func(ctx context.Context, r *request) (Message, error) {
		if !r.state.delivered() {
			return Message{}, fmt.Errorf("%w: nobody has the results of the conversation's last message: "+
				"call Cancel, and give its results to the model", exec.ErrBusy)
		}
		r.state.begin(calls)
		if err := r.acquire(ctx); err != nil {
			return Message{}, err
		}
		results, err := s.pipeline.Run(ctx, s.tools, calls, s.options...)
		return r.release(ctx, results, err)
	})
}

// Questions returns the open questions of a conversation, in the model's order. An answer can
// raise further questions, and "always" can make others needless, so read them again after each.
// If there is none, [Service.Last] has the results.
func (s *Service) Questions(ctx context.Context, conversation string) ([]Question, error) {
	r, err := s.load(ctx, conversation, onlyReads)
	if err != nil {
		return nil, err
	}
	return r.state.questions(), nil
}

// Last returns the last message of a conversation, which is empty if there is none. While a
// question is open, the error is [tool.ErrPending].
func (s *Service) Last(ctx context.Context, conversation string) (Message, error) {
	return s.serve(ctx, conversation, func(ctx context.Context, r *request) (Message, error) {
		if r.state.paused() {
			return r.state.message(), tool.ErrPending
		}
		return s.deliver(ctx, r)
	})
}

// Cancel is [Service.Last] for a user who writes a new message instead of answering. It closes the
// open questions, and the results say that their calls did not run, or may have if they were handed
// out. It stops no running call.
func (s *Service) Cancel(ctx context.Context, conversation string) (Message, error) {
	return s.serve(ctx, conversation, s.deliver)
}

// deliver returns the message with its results, and ends it first if it must.
func (s *Service) deliver(ctx context.Context, r *request) (Message, error) {
	if r.state.delivered() {
		return r.state.message(), nil
	}
	return s.end(ctx, r)
}

// end gives each call of the message its final result, and runs none.
func (s *Service) end(ctx context.Context, r *request) (Message, error) {
	s.restoreRejections(ctx, r)
	r.state.closeQuestions()
	calls, results := r.state.calls(), r.state.results()
	unfinished := r.state.unfinished()
	if err := r.acquire(ctx); err != nil {
		return Message{}, err
	}
	// Final results can follow others, and Finish takes only a prefix as final.
	for _, i := range unfinished {
		finished, err := s.pipeline.Finish(ctx, s.tools, calls[:i+1], results[:i+1], i)
		if err != nil {
			return r.release(ctx, nil, err)
		}
		results[i] = finished[i]
	}
	return r.release(ctx, results, nil)
}
