package harness

import (
	"maps"
	"slices"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// textLength returns the limit in [session.Cut].Messages that removes the files of a message and
// nothing else. What stays is the whole text, in which each file is described by its type and size.
func textLength(m *session.UserMessage) int { return len(tool.Result{Content: m.Content}.Text()) }

// hasFiles reports whether the model still gets files of a message.
func (c cutter) hasFiles(m *session.UserMessage) bool {
	return c.now.Messages[m.Seq] == 0 && dataBytes(m.Content) > 0
}

// withFiles returns those of the messages whose files the model still gets.
func (c cutter) withFiles(messages []*session.UserMessage) []*session.UserMessage {
	return slices.DeleteFunc(slices.Clone(messages), func(m *session.UserMessage) bool { return !c.hasFiles(m) })
}

// countWithWholeText returns how many messages have lost their files, and nothing else.
func (c cutter) countWithWholeText() (n int) {
	for _, t := range c.turns {
		for _, s := range t.Steps {
			for _, m := range s.Told {
				limit := c.now.Messages[m.Seq]
				if limit > 0 && limit >= textLength(m) {
					n++
				}
			}
		}
	}
	return n
}

// olderHalf returns the first messages, as many as it takes to get half of the data in all files.
// The user is most likely to ask about the last message, so that is chosen only by itself.
func olderHalf(messages []*session.UserMessage) []*session.UserMessage {
	half := firstHalf(messages, func(m *session.UserMessage) int { return dataBytes(m.Content) })
	if len(half) > 1 && len(half) == len(messages) {
		return half[:len(half)-1]
	}
	return half
}

// dropBulkyFiles returns a cut without the older files of the user, or false unless the files of
// answered messages are most of the request's bytes. If they are, and the server objects to those
// bytes, then leaving out results or steps would lose much and gain little.
func (c cutter) dropBulkyFiles() (session.Cut, bool) {
	if !c.tooLarge {
		return c.now, false
	}
	old := c.withFiles(c.longMessages().answered)
	oldBytes := 0
	for _, m := range old {
		oldBytes += dataBytes(m.Content)
	}
	if oldBytes == 0 || 2*oldBytes < requestBytes(c.messages(c.now)) {
		return c.now, false
	}
	cut := c.now
	cut.Messages = c.limitsWith(olderHalf(old))
	return cut, true
}

// dropMoreFiles continues to leave out old files for a long message. Cutting the model's work again
// after each half of them would multiply the requests for a message that can never fit.
func (c cutter) dropMoreFiles() (session.Cut, bool) {
	long := c.longMessages()
	old := c.withFiles(long.answered)
	hasDroppedFiles := !maps.Equal(c.withOldFilesBack(), c.now.Messages) // beyond the cut in the log
	// A message that the model has answered in this turn has fitted, so it is not the cause.
	needsRoom := len(long.unanswered) > 0 || len(long.current) > long.currentAnswered
	if c.guessing || !hasDroppedFiles || !needsRoom || len(old) == 0 {
		return c.now, false
	}
	return c.clipping(olderHalf(old)), true
}

// dropCrowdingFiles returns a cut without the older files if they take more room than the model's
// remaining work. Further cuts of that work would gain little, and cost the model its latest steps.
// The last message with files is spared, because the work is probably about those.
func (c cutter) dropCrowdingFiles() (session.Cut, bool) {
	old := c.withFiles(c.longMessages().answered)
	if c.guessing || len(old) < 2 {
		return c.now, false
	}
	var files size
	for _, m := range old {
		files.add(m.Content)
	}
	work := c.size(c.now) - c.size(c.with(c.newest, 0))
	if files.other <= work {
		return c.now, false
	}
	return c.clipping(olderHalf(old)), true
}

// withOldFilesBack returns the limits for messages, without those that the candidate has added for
// the files of answered messages.
func (c cutter) withOldFilesBack() map[uint64]int {
	limits := maps.Clone(c.now.Messages)
	c.now = c.logged
	for _, m := range c.withFiles(c.longMessages().answered) {
		delete(limits, m.Seq)
	}
	return limits
}

// requestBytes estimates the size of a request on the wire, where a file counts with all its data.
func requestBytes(messages []session.Message) int {
	n := sizeOf(Request{Messages: messages}).text
	for _, m := range messages {
		n += len(m.Native) + dataBytes(m.Content)
		for _, r := range m.Results {
			n += dataBytes(r.Content)
		}
	}
	return n
}

// dataBytes returns the size of the files in some content.
func dataBytes(content []tool.Block) (n int) {
	for _, b := range content {
		if b.File != nil {
			n += len(b.File.Data)
		}
	}
	return n
}
