package chat

import (
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
)

// errOtherText keeps a client that reuses its IDs from losing messages silently.
var errOtherText = fmt.Errorf("%w: its ID was used for another text", ErrBadMessage)

// A fate is what a log says about the ID of a message.
type fate int

const (
	fateUnknown   fate = iota
	fatePending        // the message is stored, but the model has not got it
	fateDecided        // it has had its turn, or a stop has dropped it
	fateOtherText      // the ID belongs to another message
)

// A try is an earlier arrival of a message.
type try struct {
	fate   fate
	seq    uint64 // if it is pending
	answer string // if it is decided
	err    error  // likewise
}

// findTry keeps the IDs of notes apart from the user's, who could otherwise suppress a report.
func (r *request) findTry(log *session.Log, m Message) (first try) {
	wantsNote := r.method == methodNote
	hasID := func(told *session.UserMessage) bool { return told.ID == m.ID && told.Note == wantsNote }
	log.View(func(v *session.View) {
		told, turn := findMessage(v, hasID)
		switch {
		case !wantsNote && slices.Contains(v.Dropped, m.ID):
			first = try{fate: fateDecided, err: harness.ErrStopped}
		case told == nil:
		case textOf(told) != m.Text:
			first = try{fate: fateOtherText}
		case turn == nil:
			first = try{fate: fatePending, seq: told.Seq}
		default:
			first = try{fate: fateDecided, answer: answerOf(turn), err: errorOf(turn)}
		}
	})
	return first
}

// findMessage also returns the turn that has delivered the message, if one has.
func findMessage(v *session.View, matches func(*session.UserMessage) bool) (*session.UserMessage, *session.Turn) {
	if i := slices.IndexFunc(v.Pending, matches); i >= 0 {
		return v.Pending[i], nil
	}
	for _, t := range v.Turns {
		for _, step := range t.Steps {
			if i := slices.IndexFunc(step.Told, matches); i >= 0 {
				return step.Told[i], t
			}
		}
	}
	return nil, nil
}

func answerOf(t *session.Turn) string {
	for _, step := range slices.Backward(t.Steps) {
		if step.Message != nil {
			return step.Message.Text()
		}
	}
	return ""
}

func errorOf(t *session.Turn) error {
	switch {
	case t.Stopped:
		return harness.ErrStopped
	case t.Reason == session.EndDone || !t.Paused.IsZero():
		return nil
	case t.Reason == session.EndCutOff:
		return harness.ErrCutOff
	case t.Reason == session.EndLimit:
		return harness.ErrLimit
	}
	return ErrUnfinished
}
