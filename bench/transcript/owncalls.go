package transcript

import "regexp"

// A host that saves its own type has the calls of a message under a name such as ToolCalls. They
// cannot be read, so the message must count as unread, or a report would miss its conflicts.

var (
	// ownCalls finds such calls: a list of objects, or an object with the name of a tool. Both can
	// be within a string. A Go host also writes the member in messages without calls, but empty.
	ownCalls = regexp.MustCompile(`(?i)"toolCalls"\s*:\s*"?(\[(\s|\\[nrt])*\{|\{[^}]*"(name|function)\\?")`)

	// roleWithoutCalls matches the roles whose messages can only repeat a call, as beside its result.
	// Hosts have too many names for the role of the model to list those.
	roleWithoutCalls = regexp.MustCompile(`(?i)^(user|human|system|tool|function)`)
)

// accounted returns how many messages and items were read or counted as unread so far. It leaves
// out the messages without calls.
func (s *saved) accounted() int { return s.taken + s.unread }

// skipOwnCalls counts a record or an element of a list as unread if it has a host's own calls, and
// nothing in it was accounted for. before is the result of accounted before value was read.
func (s *saved) skipOwnCalls(o *savedObject, value []byte, before int) {
	isPassedOver := s.accounted() == before && !roleWithoutCalls.MatchString(o.Role)
	if isPassedOver && ownCalls.Match(value) {
		s.skip(errForm)
	}
}
