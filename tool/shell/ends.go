package shell

import (
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

// ends keeps the beginning and the end of what is written to it.
type ends struct {
	head, tail []byte
	left       int // bytes between them that are gone
}

// maxKept is how many bytes are kept of each end. That is far more than a result has, so that a
// message between two progress bars is still there when they are condensed.
const maxKept = 2 << 20

func (e *ends) Write(p []byte) (int, error) {
	n := min(len(p), maxKept-len(e.head))
	e.head = append(e.head, p[:n]...)
	e.tail = append(e.tail, p[n:]...)
	if gone := len(e.tail) - maxKept; gone > maxKept { // not at each write
		e.tail = slices.Delete(e.tail, 0, gone)
		e.left += gone
	}
	return len(p), nil
}

func (e *ends) excerpt() excerpt {
	if e.left == 0 {
		return excerpt{head: string(e.head) + string(e.tail)}
	}
	return excerpt{head: string(e.head), left: e.left, tail: string(e.tail)}
}

// An excerpt is a text whose middle can be gone. If it is whole, all of it is in head.
type excerpt struct {
	head string
	left int // bytes
	tail string
}

func (e excerpt) size() int { return len(e.head) + e.left + len(e.tail) }

// edit applies f to each end.
func (e excerpt) edit(f func(string) string) excerpt { return excerpt{f(e.head), e.left, f(e.tail)} }

// within returns valid text with at most n bytes of each end.
func (e excerpt) within(n int) string { return e.keep(n, n) }

// keep returns valid text with at most so many of the first and of the last bytes.
func (e excerpt) keep(first, last int) string {
	if e.left == 0 && len(e.head) <= first+last {
		return strings.ToValidUTF8(e.head, "\uFFFD")
	}
	head, tail := e.head, e.tail
	if e.left == 0 {
		tail = head
	}
	head = head[:min(first, len(head))]
	tail = tail[max(0, len(tail)-last):]
	joined, _ := clip.Join(head, e.size()-len(head)-len(tail), tail)
	return strings.ToValidUTF8(joined, "\uFFFD")
}
