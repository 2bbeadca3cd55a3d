package session

import (
	"errors"
	"time"

	"github.com/keywave-go/keywave/tool"
)

// A Question is an approval, or an external call, for which a paused turn waits.
type Question struct {
	ID     string    `json:"id"`   // to answer it; the ID of the [tool.Question]
	At     string    `json:"at"`   // of the call, see [Event]
	Call   tool.Call `json:"call"` // as the model wrote it
	Reason string    `json:"reason,omitempty"`
	Scope  string    `json:"scope,omitempty"` // what "always" would allow, see [tool.Verdict]

	// External says that the answer needs a Result, see [tool.Spec.External].
	External bool `json:"external,omitempty"`
}

// Questions returns the open questions in the model's order. There are none unless the current turn
// is paused. Unlike the View, they can be kept.
func (v *View) Questions() []Question {
	t := v.CurrentTurn()
	if t == nil || t.Paused.IsZero() {
		return nil
	}
	var questions []Question
	for _, c := range v.step.Calls {
		if !c.Postponed() || c.Result.Pending.Question == "" {
			continue
		}
		p := c.Result.Pending
		questions = append(questions, Question{
			ID: p.Question, At: c.At, Call: c.Call, Reason: p.Reason, Scope: p.Scope, External: p.External,
		})
	}
	return questions
}

// Postponed reports whether the call waits for a late answer, its own or that of an earlier call.
// Its Result is then a placeholder that the model never sees.
func (c *Call) Postponed() bool {
	return c.Started.IsZero() && c.Result != nil && c.Result.Code == tool.Pending && c.Result.Pending != nil
}

func (v *View) paused(e Event) error {
	if v.step == nil || v.step.At != e.At || v.step.complete() {
		return errors.New("it is not a step that waits")
	}
	v.CurrentTurn().Paused = e.Time
	return nil
}

func (v *View) resumed(e Event) error {
	if v.step == nil || v.step.At != e.At {
		return errors.New("it is not the current step")
	}
	v.closeQuestions()
	for _, c := range v.step.Calls {
		if c.Postponed() {
			c.Result, c.Held = nil, 0
			c.Settled, c.Committed = time.Time{}, time.Time{}
		}
	}
	return nil
}

// closeQuestions ends the pause of the current turn, so that it takes no more answers.
func (v *View) closeQuestions() {
	if t := v.CurrentTurn(); t != nil {
		t.Paused = time.Time{}
	}
}
