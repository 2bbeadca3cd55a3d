package machine

import (
	"cmp"
	"slices"

	"github.com/keywave-go/keywave/exec"
)

// An entry is the content of a file: a call that waits, or one that runs or is about to. Processes
// of different releases read each other's entries, so members can only be added.
type entry struct {
	exec.Request
	Scope   []string
	Place   uint64 // in the queue
	Runs    bool
	Process string // see self
	Parents []string
	PID     int

	// Older releases neither write nor read these.
	Project    bool   `json:",omitempty"` // the scope is that of [Project]
	Repository bool   `json:",omitempty"` // and it is the top of a repository
	DirKey     string `json:",omitempty"` // the key that was passed to Project
	Heartbeat  bool   `json:",omitempty"` // the process keeps setting the time of the file
	Started    int64  `json:",omitempty"` // when it began to run, in Unix nanoseconds
	Summary    string `json:",omitempty"`
	Dir        string `json:",omitempty"`

	sighting
}

// compare orders entries by their places. The two entries of one call are equal.
func compare(a, b *entry) int {
	return cmp.Or(cmp.Compare(a.Place, b.Place), cmp.Compare(a.Process, b.Process))
}

func latestFirst(a, b *entry) int { return compare(b, a) }

func (e *entry) childOf(other *entry) bool { return slices.Contains(e.Parents, other.Process) }

// A queue has the entries of several processes, the latest first.
type queue []*entry

// blocks returns a function that reports whether an entry is in the way of e.
func (q queue) blocks(e *entry) func(*entry) bool {
	// Any waiting call can be waiting for a parent, if only through others, unless it has the same
	// parents. Passing it is safe, because it looks for running calls before it starts.
	passes := len(e.Parents) > 0 && slices.ContainsFunc(q, e.childOf)
	return func(other *entry) bool {
		order := compare(other, e)
		keepsPlace := order < 0 && !other.suspended && (!passes || slices.Equal(e.Parents, other.Parents))
		ahead := other.Runs || keepsPlace
		if !ahead || order == 0 || e.childOf(other) {
			return false
		}
		_, _, conflicts := e.conflict(other)
		return conflicts
	}
}

// blocker returns the last entry that is in the way of e, or nil.
func (q queue) blocker(e *entry) *entry {
	if i := slices.IndexFunc(q, q.blocks(e)); i >= 0 {
		return q[i]
	}
	return nil
}

// cause follows the wait of e to the call that runs, or else to the first one that waits. It also
// returns the call on the way that conflicts with the cause. Both are nil if nothing blocks e.
func (q queue) cause(e *entry) (cause, waiter *entry) {
	for {
		next := q.firstBlocker(e)
		if next == nil {
			return cause, waiter
		}
		if next.Runs {
			return next, e
		}
		cause, waiter = next, e
		e = next
	}
}

// firstBlocker returns the first running call in the way of e, or else the first waiting one.
func (q queue) firstBlocker(e *entry) *entry {
	blocks := q.blocks(e)
	for _, runs := range []bool{true, false} {
		for _, other := range slices.Backward(q) {
			if other.Runs == runs && blocks(other) {
				return other
			}
		}
	}
	return nil
}

// processes counts the processes that have a matching entry.
func (q queue) processes(match func(*entry) bool) int {
	found := map[string]bool{}
	for _, e := range q {
		if !found[e.Process] && match(e) {
			found[e.Process] = true
		}
	}
	return len(found)
}

// deadlocked reports whether e is the latest waiting call in a cycle. Entries do not say which call
// of a parent a child works for, so every running one counts as waiting for it.
func (q queue) deadlocked(e *entry) bool {
	if len(e.Parents) == 0 {
		return false
	}
	seen := map[*entry]bool{}
	for todo := []*entry{e}; len(todo) > 0; todo = todo[1:] {
		from := todo[0]
		waitsFor := q.blocks(from)
		if from.Runs {
			waitsFor = func(child *entry) bool { return !child.Runs && child.childOf(from) }
		}
		for _, to := range q {
			if !seen[to] && (to.Runs || compare(to, e) <= 0) && waitsFor(to) {
				seen[to], todo = true, append(todo, to)
			}
		}
	}
	return seen[e]
}
