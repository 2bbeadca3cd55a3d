package tool

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

// ErrPending says that an answer comes later, possibly to another process. [Pipeline.Approve]
// returns it to postpone a question. That call and the later calls that must follow it get the code
// [Pending], and the others finish. [Pipeline.Run] then returns all results and ErrPending, and
// holds nothing. Store the calls and the results, only then show the questions, and go on with
// [Pipeline.Resume], or leave all that to package harness/service. Unrelated calls pass a pending
// one under every [AskWhen] and limit.
//
// A call that a body makes, such as that of a program, cannot be postponed, because the body cannot
// be stored. It ends with [ApprovalUnavailable]. A body that runs a message with a Pipeline of its
// own, as a sub-agent does, gets ErrPending like any host; the outer call does not become pending.
// If such a question is open when the body returns, the later calls that conflict with the outer
// call are [NotRun].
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

// lastQuestion returns the question that j.asked stands for.
func (j *job) lastQuestion() *Question {
	q := j.asked
	return &Question{Call: j.call, Reason: q.Reason, Scope: q.Scope, ID: q.ID, External: q.External}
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

// questionID returns the ID for a question about the call: that of the last question if this is the
// same one, and otherwise a new one.
func (j *job) questionID(scope string) string {
	written := string(j.call.Arguments)
	arguments := canonical.Arguments(written)
	nonce, _, _ := strings.Cut(j.asked.ID, "-")
	switch j.asked.ID {
	case j.boundID(nonce, scope, arguments):
		return j.asked.ID
	case j.boundID(nonce, scope, written): // as the first release with late approvals made it
		return j.asked.ID
	}
	return j.boundID(rand.Text(), scope, arguments)
}

// boundID returns an ID that fits only this call. The nonce tells equal messages apart.
func (j *job) boundID(nonce, scope, arguments string) string {
	h := sha256.New()
	fmt.Fprintf(h, "%s %d %q %q %s", nonce, j.index-j.message.first, j.name, scope, arguments)
	return fmt.Sprintf("%s-%x", nonce, h.Sum(nil)[:16])
}

// postpone makes the call pending.
func (j *job) postpone() {
	const inBody = "a call that a tool or a program makes cannot wait for a later answer; call it directly"
	switch {
	case j.lane.parent != nil && j.out.Load():
		j.refuse(Interrupted, inBody)
	case j.lane.parent != nil:
		j.refuse(ApprovalUnavailable, inBody)
	case j.out.Load(): // it is decided that the call may run, so later questions need not wait
		j.refuse(Pending, nil)
	default:
		j.turn.postpone()
		j.refuse(Pending, nil)
	}
}

// takeAnswer keeps what Approve has returned. An answer of the wrong kind leaves the question open.
func (j *job) takeAnswer(a Answer) {
	a, err := j.asked.fit(a, j.name)
	if err == nil {
		j.asked.Answer = &a
		j.received.Store(a.Result)
		return
	}
	err = fmt.Errorf("answer of Approve about %s: %w", j.name, err)
	switch {
	case j.lane.parent == nil:
		j.lane.misfit.CompareAndSwap(nil, &err)
		j.postpone()
	case j.out.Load():
		j.refuse(Interrupted, err)
	default:
		j.refuse(ApprovalUnavailable, err)
	}
}

// A pendingClaim is what a pending call will use.
type pendingClaim struct {
	index int
	class plan.Call
}

// followsPending reports whether the call must wait for a pending one. A call is prepared when all
// earlier calls that it conflicts with have settled, so these are known.
func (j *job) followsPending() bool {
	class := j.orderingClass()
	return slices.ContainsFunc(j.lane.pending, func(p pendingClaim) bool {
		return p.index < j.index && plan.Conflict(p.class, class)
	})
}

// orderingClass returns the classification that decides which unfinished calls this one follows.
func (j *job) orderingClass() plan.Call {
	if j.call.invalid() { // only a call that replaces tools can change that
		return plan.Free()
	}
	return j.call.Class
}

// notePrecedent keeps what a pending call of the message would have to know of this finished one.
func (j *job) notePrecedent(failed, paused *failure) {
	m := j.message
	p := precedent{Call: j.index - m.first, Answers: j.turn.storedAnswers()}
	p.Failure, p.Pause = failed.stored(m), paused.stored(m)
	if p.Failure != nil || p.Pause != nil || p.Answers != nil {
		m.precedents = append(m.precedents, p)
	}
}

func (f *failure) stored(m *message) *storedFailure {
	if f == nil {
		return nil
	}
	return &storedFailure{Class: f.class, Cause: f.cause.index - m.first, CauseTool: f.cause.name}
}

// describePending returns the description of a pending call. It takes over the precedents that no
// other call has taken. At the commit, those of all earlier calls are known.
func (j *job) describePending() *PendingCall {
	j.precedents = append(j.precedents, j.message.precedents...)
	j.message.precedents = nil

	p := &PendingCall{External: j.out.Load()}
	state := pendingState{Origin: &j.lane.origin, Precedents: j.precedents}
	if p.External {
		state.Class = j.call.Class
	}
	if j.asked.Answer == nil {
		p.Question, p.Reason, p.Scope = j.asked.ID, j.asked.Reason, j.asked.Scope
	} else {
		state.Answered = &j.asked
	}
	p.State, _ = json.Marshal(state) // it has only texts, numbers and booleans
	return p
}
