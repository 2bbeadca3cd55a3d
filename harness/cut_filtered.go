package harness

import (
	"maps"
	"slices"

	"github.com/keywave-go/keywave/harness/internal/filtered"
	"github.com/keywave-go/keywave/harness/internal/stopwords"
	"github.com/keywave-go/keywave/harness/session"
)

// trials returns the cuts to try after a block, each of which leaves out more than the one before.
// None leaves out a call, because the model would make it again. For isFinal, see [filtered.Final].
func (c cutter) trials(hasNewTask, isFinal bool) (cuts []session.Cut) {
	if isFinal && !hasNewTask {
		return nil
	}
	try := func(cut session.Cut) {
		c.now = cut
		cuts = append(cuts, cut)
	}
	found := c.suspects()
	hasMovedOn := hasNewTask && len(found.messages) > 0 // otherwise, those messages are the task
	if hasMovedOn {
		try(c.blockingMessages(found.messages))
	}
	if found.resultsOf > 0 {
		try(c.blockingStep(found.resultsOf))
	}
	if len(found.notes) > 0 {
		try(c.blockingMessages(found.notes))
	}
	// A filter can object to a message only because of what it replies to. So the answer is
	// suspected only when a second message fails too, and never if the model itself has refused.
	if hasMovedOn && found.answerOf > 0 && !isFinal {
		try(c.blockingStep(found.answerOf))
	}
	return cuts
}

// sparingCalls returns a cut to try before a guess that drops the newest calls, or false if there
// is none. The model would make those calls again, although an unknown filter may object only to
// their results. So this cut leaves out only the results, and undoes the earlier guesses.
func (c cutter) sparingCalls(guess session.Cut) (session.Cut, bool) {
	step := c.suspects().resultsOf
	dropsCalls := c.logged.Steps < step && step <= guess.Steps
	hasResults := c.logged.Bytes[step] != filtered.Limit
	if !dropsCalls || !hasResults {
		return guess, false
	}
	c.now = c.logged
	return c.blockingStep(step), true
}

// blockingMessages returns the candidate without some messages.
func (c cutter) blockingMessages(messages []*session.UserMessage) session.Cut {
	cut := cloneCut(c.now)
	for _, m := range messages {
		cut.Messages[m.Seq] = filtered.Limit
	}
	return cut
}

// blockingStep returns the candidate without a step's results or, if it has no calls, its answer.
func (c cutter) blockingStep(step int) session.Cut {
	cut := cloneCut(c.now)
	cut.Bytes[step] = filtered.Limit
	return cut
}

// forRoomOnly returns a cut without its marks for filters, and whether it had any.
func forRoomOnly(whole session.Cut) (cut session.Cut, hadMarks bool) {
	cut = cloneCut(whole)
	maps.DeleteFunc(cut.Bytes, func(_, limit int) bool { return limit == filtered.Limit })
	maps.DeleteFunc(cut.Messages, func(_ uint64, limit int) bool { return limit == filtered.Limit })
	return cut, len(cut.Bytes) < len(whole.Bytes) || len(cut.Messages) < len(whole.Messages)
}

// cloneCut returns a copy whose maps can be written.
func cloneCut(original session.Cut) session.Cut {
	cut := original
	cut.Bytes, cut.Messages = map[int]int{}, map[uint64]int{}
	maps.Copy(cut.Bytes, original.Bytes)
	maps.Copy(cut.Messages, original.Messages)
	return cut
}

// suspects are the texts that have come since the last request that the provider has accepted.
type suspects struct {
	resultsOf int // the number of that request's step, if it has calls
	answerOf  int // the same, if it has only text

	messages []*session.UserMessage // of the user in earlier turns, and the reasons of refusals
	notes    []*session.UserMessage // of the host
}

func (c cutter) suspects() (found suspects) {
	number := 0
	for _, t := range c.turns {
		for _, s := range t.Steps {
			found.addTold(t, s.Told)
			if s.Message == nil {
				continue
			}
			number++
			if hasPassedFilters(*s.Message) {
				found = suspectsIn(s, number)
			}
		}
	}
	return found
}

// hasPassedFilters reports whether an answer clears the texts before it of suspicion. A malformed
// one does not, because a filter on the model's output has had nothing to judge.
func hasPassedFilters(m session.Message) bool {
	return !cutOffAtOnce(m) && !emptiedByFilter(m) && !isMalformed(m)
}

func (found *suspects) addTold(t *session.Turn, told []*session.UserMessage) {
	for _, m := range told {
		switch {
		case isAboutStop(m): // without it, the model could resume the task
		case m.Note:
			found.notes = append(found.notes, m)
		case !t.Ended.IsZero():
			found.messages = append(found.messages, m)
		}
	}
}

// suspectsIn returns what a step has added to the conversation after its request.
func suspectsIn(s *session.Step, number int) suspects {
	switch {
	case len(s.Calls) > 0:
		hasNoReason := func(m *session.UserMessage) bool { return textLength(m) == 0 }
		reasons := slices.DeleteFunc(refusals(s.Calls), hasNoReason)
		return suspects{resultsOf: number, messages: reasons}
	case s.Message.Text() != "":
		return suspects{answerOf: number}
	}
	return suspects{}
}

func isAboutStop(m *session.UserMessage) bool {
	if len(m.Content) != 1 {
		return false
	}
	text := m.Content[0].Text
	return text == stopwords.Note || text == stopwords.AfterReport
}
