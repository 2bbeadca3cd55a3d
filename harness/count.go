package harness

import (
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A count has the tokens of a request: those estimated for its text, and those that were counted.
type count struct{ sent, counted int }

// checkCount warns, once in a turn, if the server has counted far fewer tokens than were sent. It
// shortens nothing, because some servers do not count what they have in a cache.
func (s *step) checkCount(request size, counted int, tools []*tool.Tool) error {
	const margin = 1000 // tokens; smaller differences say nothing
	last, sent := s.last, request.text/bytesPerToken
	s.last = count{sent, counted}
	s.learnCount(request, counted, tools)
	stuck := sent > last.sent && counted <= last.counted
	if s.warned || counted <= 0 || sent < counted+margin || sent < 2*counted && !stuck {
		return nil
	}
	s.warned = true
	_, err := s.log.Append(session.Event{Type: session.Warned, At: s.at, Text: fmt.Sprintf(
		"The server counted %d tokens, but about %d were sent. It seems to cut the input, so the model "+
			"may not see the task. Raise the server's context length, or set the agent's window to it.",
		counted, sent)})
	return err
}

// learnCount divides what the server has counted beyond the estimate of a request between its
// signed reasoning and all other causes. It cannot tell that reasoning from a dense text.
func (s *step) learnCount(request size, counted int, tools []*tool.Tool) {
	s.uncounted = max(0, counted-request.tokens())
	signedTokens := request.signed / bytesPerToken
	if signedTokens == 0 || counted <= 0 { // this says nothing about the share
		return
	}
	unexplained := max(0, s.uncounted-s.instructionTokens(tools))
	ofSigned := min(unexplained, signedTokens)
	s.signedShare = float64(ofSigned) / float64(signedTokens)
	s.uncounted -= ofSigned
}

// recallCount lets a new agent learn from the last count in the log. A service makes an agent for
// each message, which would otherwise never know what the signed reasoning takes.
func (s *step) recallCount(tools []*tool.Tool) {
	var messages []session.Message
	s.log.View(func(v *session.View) {
		if !isCutSinceCount(v) { // or what the cut has removed would be taken for reasoning
			messages = v.Messages()
		}
	})
	for i, m := range slices.Backward(messages) {
		if m.Usage.Input == 0 {
			continue
		}
		s.learnCount(sizeOf(Request{Tools: tools, Messages: messages[:i]}), m.Usage.Input, tools)
		// Such a chat stays close to its window, and in a service most requests are an agent's first.
		// A count that is too high then costs turns, but without it the server would truncate.
		if s.config.ForgetTurns {
			return
		}
		// The rest of the count may not come again, like the input of a search by the server. So
		// only the instructions carry over, and only because the share was measured without them.
		s.uncounted = 0
		if s.signedShare > 0 {
			s.uncounted = s.instructionTokens(tools)
		}
		return
	}
}

// isCutSinceCount reports whether the conversation was cut after the last request that has a count.
// That happens if the answer to the shorter request breaks off.
func isCutSinceCount(v *session.View) bool {
	lastCut := ""
	for _, n := range v.Notices {
		if n.Type == session.Shortened {
			lastCut = n.At
		}
	}
	for _, t := range slices.Backward(v.Turns) {
		for _, s := range slices.Backward(t.Steps) {
			if hasCount(s) {
				return false
			}
			if s.At == lastCut {
				return true
			}
		}
	}
	return false
}

func hasCount(s *session.Step) bool { return s.Message != nil && s.Message.Usage.Input > 0 }

// instructionTokens estimates the model's instructions, which the agent does not see. It goes by
// the first requests, which have little reasoning, and takes the one whose count exceeds its
// estimate least. If instructions were taken for reasoning, a cut would seem to free their room.
func (s *step) instructionTokens(tools []*tool.Tool) int {
	var messages []session.Message
	s.log.View(func(v *session.View) { messages = firstMessages(v) })
	var excesses []int
	for i, m := range messages {
		if m.Usage.Input > 0 {
			request := sizeOf(Request{Tools: tools, Messages: messages[:i]})
			excesses = append(excesses, m.Usage.Input-request.tokens())
		}
	}
	if len(excesses) == 0 {
		return 0
	}
	return max(0, slices.Min(excesses))
}

// firstMessages returns the uncut conversation up to its first few answers with a count. One is not
// enough, because it can include a search by the server.
func firstMessages(v *session.View) []session.Message {
	const wanted = 3
	start := new(session.Turn)
	view := &session.View{Turns: []*session.Turn{start}}
	counts := 0
	for _, t := range v.Turns {
		for _, s := range t.Steps {
			start.Steps = append(start.Steps, s)
			if hasCount(s) {
				counts++
			}
			if counts == wanted {
				return view.Messages()
			}
		}
	}
	return view.Messages()
}
