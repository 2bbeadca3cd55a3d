package tool

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/plan"
)

// ErrPending says that an answer will come later, possibly to another process. [Pipeline.Approve]
// returns it to postpone a question. The call, and the later calls that must wait for it, get the
// code [Pending]. All other calls finish. [Pipeline.Run] then returns all results together with
// ErrPending, and holds no claims any more.
//
// Store the calls and their results before you show the questions to anyone. When an answer comes,
// continue with [Pipeline.Resume]. The packages harness and harness/service do all this for you.
//
// Unrelated calls overtake a pending call, whatever the [AskWhen] and the limit. With
// [Pipeline.SkipDependents], a call that needs an approval may still have to wait, because
// questions then keep the model's order.
//
// A nested call, such as that of a program, cannot be postponed, because a running body cannot be
// stored. It ends with [ApprovalUnavailable]. If a body runs a message with a Pipeline of its own,
// as a sub-agent does, it gets ErrPending like any host, but its own call does not become pending.
// If such a question is still open when the body returns, the later calls that conflict with the
// outer call are [NotRun].
var ErrPending = errors.New("a call waits for an approval")

// A PendingCall describes a call with the code [Pending].
type PendingCall struct {
	// Question is the [Question.ID] that waits for an answer. It is empty if the call only waits
	// for an earlier one.
	Question string `json:"question,omitempty"`
	Reason   string `json:"reason,omitempty"` // of the question
	Scope    string `json:"scope,omitempty"`  // of the question

	// External says that the call was handed out, so it may have run. See [Question.External].
	External bool `json:"external,omitempty"`

	// State is what [Pipeline.Resume] must know about the message so far. Store it unchanged.
	State json.RawMessage `json:"state,omitempty"`
}

// pendingState is the content of [PendingCall.State]. Hosts store it: only add to it.
type pendingState struct {
	Answered *askedQuestion `json:"answered,omitempty"` // while the call must wait for another one

	// Origin is nil in what the first release with late approvals has stored.
	Origin *origin `json:"origin,omitempty"`

	// Class is that with which the call was handed out. Later calls must wait for what it uses there.
	Class plan.Call `json:"class,omitzero"`

	// Each precedent of the message is in the state of one pending call.
	Precedents []precedent `json:"precedents,omitempty"`
}

// An askedQuestion is the last question about a call.
type askedQuestion struct {
	ID     string  `json:"id"`
	Reason string  `json:"reason,omitempty"`
	Scope  string  `json:"scope,omitempty"`
	Answer *Answer `json:"answer,omitempty"` // nil: it is open

	External bool `json:"external,omitempty"`

	class plan.Call // see pendingState.Class
}

func (q askedQuestion) open() bool     { return q.ID != "" && q.Answer == nil }
func (q askedQuestion) rejected() bool { return q.Answer != nil && !q.Answer.Allow }

// A precedent is what a finished call means for later ones.
type precedent struct {
	Call    int            `json:"call"` // its index in the message
	Failure *storedFailure `json:"failure,omitempty"`
	Answers []storedAnswer `json:"answers,omitempty"` // see sequence.answers
	Pause   *storedFailure `json:"pause,omitempty"`   // see openQuestions
}

type storedFailure struct {
	Class     plan.Call `json:"class"`
	Cause     int       `json:"cause"`
	CauseTool string    `json:"causeTool"`
}

type storedAnswer struct {
	Tool  string `json:"tool"`
	Scope string `json:"scope,omitempty"`
	Allow bool   `json:"allow,omitempty"`
}

// A pendingClaim is what a pending call will use.
type pendingClaim struct {
	index int
	class plan.Call
}

func (f *failure) stored(m *message) *storedFailure {
	if f == nil {
		return nil
	}
	return &storedFailure{Class: f.class, Cause: f.cause.index - m.first, CauseTool: f.cause.name}
}

// fit returns an answer as the question keeps it, or an error if it is for the other kind of question.
func (q askedQuestion) fit(a Answer, tool string) (Answer, error) {
	switch {
	case !q.External && a.Result != nil:
		return a, errors.New("the question is an approval, which a result does not give")
	case q.External && (a.Session || a.Allow && a.Result == nil):
		return a, errors.New("the question is an external call, which needs a Result and no approval")
	case a.Result == nil:
		return a, nil
	}
	r, err := withoutCode(a.Result.withValueAsContent()).clean(tool)
	if err != nil {
		return a, fmt.Errorf("the result: %w", err)
	}
	return Answer{Allow: true, Result: &r}, nil
}

// withValueAsContent shows the model the Value of a result that has no Content, as it would see a
// value that a body has returned.
func (r Result) withValueAsContent() Result {
	if len(r.Value) == 0 || slices.ContainsFunc(r.Content, Block.isVisible) {
		return r
	}
	r.Content = []Block{{JSON: r.Value}}
	var text *string
	err := json.Unmarshal(r.Value, &text)
	if err == nil && text != nil {
		r.Content = Text(*text).Content
	}
	return r
}

// rejection returns the result of a call whose answer was no.
func (q askedQuestion) rejection(name string) Result {
	if !q.External {
		return ended(ApprovalRejected, name, q.Answer.Text)
	}
	r := ended(NotRun, name, cmp.Or(q.Answer.Text, "it was rejected"))
	r.Code = ApprovalRejected
	return r
}
