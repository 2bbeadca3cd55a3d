package tool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/internal/clip"
)

// ErrNoQuestion says that an answer fits no open question, for example because it came twice, or
// that a message has no pending call.
var ErrNoQuestion = errors.New("no such question is open")

// A Resumption is a message that has ended with [ErrPending], and the answers that have come since.
type Resumption struct {
	Calls   []Call
	Results []Result          // one for each call, as Run or the last Resume has returned them
	Answers map[string]Answer // by [Question.ID]; the other questions stay open

	// Take makes sure that only one process goes on with the message. It is required, and is called
	// before anything runs. It must replace the stored results with the given ones in one atomic
	// step, and fail if they have changed since they were read. SQL reports no error for an update
	// of no row, so count the rows, or a double click runs the calls twice:
	//
	//	const update = `UPDATE messages SET results = $1, version = version + 1
	//		WHERE id = $2 AND version = $3`
	//	updated, err := db.ExecContext(ctx, update, encoded, id, version)
	//	if err != nil {
	//		return err
	//	}
	//	rows, err := updated.RowsAffected()
	//	if err != nil {
	//		return err
	//	}
	//	if rows != 1 {
	//		return errors.New("another request has taken the message")
	//	}
	//	return nil
	//
	// In the given results, each pending call is [Interrupted], unless it was rejected. If the process
	// dies before it has stored what Resume returns, they are what the model should get, and no call
	// runs twice.
	Take func(ctx context.Context, interrupted []Result) error
}

// Resume runs the pending calls of a message, and returns the results of all its calls as
// [Pipeline.Run] does. If some are pending again, the error is [ErrPending]. If it returns no
// results, as with [ErrNoQuestion] or an error of Take, nothing has run. An answer that comes while
// the message is taken for another question gets [exec.ErrBusy]: read the results again later,
// but not forever, because that process may have died.
// Store any results that Resume returns, also with an error and if ctx is done. Results with the
// code [Pending] are not for the model.
//
// Pass the options and the tenant that Run had. In another tenant, or without the domain, Resume
// fails before Take. A question without an answer stays open after a cancel, if the look-up or
// the policy of its call fails, and if its tool is missing. A call with an answer ends then, and
// the model reads why. An error of Observe ends all calls of the message.
//
// Use a pipeline with the hooks and settings of the first run, including Approve. Without Approve,
// a rejection does not withdraw an earlier "always" as [Pipeline.SkipDependents] describes.
//
// All pending calls are classified again, and the policy decides again first. It can still deny a
// call that a person has allowed, or allow one whose question is open. So ctx must stand for the user
// whose message this is, whoever has answered. An approval counts only for the tool, the arguments
// and the scope of its question. If these have changed, Approve gets a new question; another spelling
// of the same JSON is no change. A rejection always counts, and so does the result of an external call.
//
// Calls that had finished keep their results, so Review and Budget have seen them before the
// pending ones. [Spec.Timeout] counts from Resume. Other sessions may have changed anything meanwhile.
//
// To give a message up, replace each pending result with an error that says that the call did not
// run, or that it may have if it is [PendingCall.External]. Store the results as Take does before
// the model gets them.
//
// Package harness/service does all this for you, also with clients that hang up and processes
// that die.
func (p *Pipeline) Resume(ctx context.Context, t Tools, r Resumption, opts ...exec.Option) ([]Result, error) {
	l, err := p.Open(ctx, t, opts...)
	if err != nil {
		return nil, err
	}
	results := make([]Result, len(r.Calls))
	err = l.Resume(r, func(i int, r Result) { results[i] = r })
	if err != nil {
		_ = l.Close() // it has no calls
		return nil, err
	}
	err = l.complete(results)
	return results, err
}

// Resume is [Pipeline.Resume] in the manner of [Lane.Submit], and must be the first use of the lane.
// done is called for all calls of the message, but the observer sees only the pending ones.
func (l *Lane) Resume(r Resumption, done func(i int, r Result)) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.next > 0 {
		return errors.New("resume: the lane has calls already")
	}
	asked, precedents, err := r.read(l.origin)
	if err != nil {
		return fmt.Errorf("resume: %w", err)
	}
	if _, err := l.lane.Submit(); err != nil { // a closed lane must not take the message
		return fmt.Errorf("resume: %w", err)
	}
	if err := context.Cause(l.ctx); err != nil { // the calls would end as not run, for good
		return fmt.Errorf("resume: %w", err)
	}
	if err := r.Take(l.ctx, r.interrupted(asked)); err != nil {
		return fmt.Errorf("resume: %w", err)
	}

	m, jobs := l.addMessage(0, r.Calls, done)
	for i, j := range m.jobs {
		stored := r.Results[i]
		if stored.Code == Pending {
			j.resumePending(stored.Pending, asked[i])
		} else {
			jobs[i] = j.resumeFinished(stored)
		}
	}
	m.precedents = precedents
	for _, p := range precedents {
		m.jobs[p.Call].restore(p)
	}
	_, err = l.lane.Submit(jobs...)
	return err
}

// read checks that the resumption can go on in a lane. It returns the last question about each
// call, with its answer.
func (r *Resumption) read(lane origin) (asked []askedQuestion, precedents []precedent, err error) {
	if r.Take == nil {
		return nil, nil, errors.New("the function Take is missing")
	}
	if len(r.Results) != len(r.Calls) {
		return nil, nil, fmt.Errorf("%d calls have %d results", len(r.Calls), len(r.Results))
	}
	asked = make([]askedQuestion, len(r.Calls))
	open := map[string]int{} // the index of the call, by the ID of its question
	for i, result := range r.Results {
		if result.Code == Interrupted && result.Pending != nil {
			if _, answered := r.Answers[result.Pending.Question]; answered {
				return nil, nil, fmt.Errorf("%w: another resumption has taken the message", exec.ErrBusy)
			}
		}
		if result.Code != Pending {
			continue
		}
		p := result.Pending
		state, err := p.readState(len(r.Calls))
		if err != nil {
			return nil, nil, fmt.Errorf("result %d was not stored as it was returned: %w", i+1, err)
		}
		if state.Origin != nil {
			if err := state.Origin.checkResume(lane); err != nil {
				return nil, nil, err
			}
		}
		precedents = append(precedents, state.Precedents...)
		switch {
		case p.Question != "":
			asked[i] = askedQuestion{ID: p.Question, Reason: p.Reason, Scope: p.Scope, External: p.External, class: state.Class}
			open[p.Question] = i
		case state.Answered != nil:
			asked[i] = *state.Answered
		}
	}
	for id, answer := range r.Answers {
		i, isOpen := open[id]
		if !isOpen {
			return nil, nil, fmt.Errorf("%w: %q", ErrNoQuestion, clip.Shorten(id, 100))
		}
		fitted, err := asked[i].fit(answer, r.Calls[i].Name)
		if err != nil {
			return nil, nil, fmt.Errorf("answer %.100q: %w", id, err)
		}
		asked[i].Answer = &fitted
	}
	isPending := func(result Result) bool { return result.Code == Pending }
	if !slices.ContainsFunc(r.Results, isPending) { // Take would disturb a resumption that still runs
		return nil, nil, fmt.Errorf("%w: no call is pending", ErrNoQuestion)
	}
	slices.SortFunc(precedents, func(a, b precedent) int { return a.Call - b.Call })
	return asked, precedents, nil
}

func (p *PendingCall) readState(calls int) (state pendingState, err error) {
	if p == nil {
		return state, errors.New("its field Pending is missing")
	}
	if len(p.State) == 0 {
		return state, nil
	}
	if err := json.Unmarshal(p.State, &state); err != nil {
		return state, err
	}
	for _, precedent := range state.Precedents {
		if precedent.Call < 0 || precedent.Call >= calls {
			return state, fmt.Errorf("it names call %d of %d", precedent.Call+1, calls)
		}
	}
	return state, nil
}

// interrupted returns the results that hold if the process ends during the resumption.
func (r *Resumption) interrupted(asked []askedQuestion) []Result {
	results := slices.Clone(r.Results)
	for i, result := range results {
		q, name := asked[i], r.Calls[i].Name
		switch {
		case q.rejected():
			results[i] = q.rejection(name)
		case result.Code == Pending:
			results[i] = ended(Interrupted, name, nil)
		}
		if q.open() { // so that its answer is not taken for a duplicate
			results[i].Pending = &PendingCall{Question: q.ID}
		}
	}
	return results
}
