package tool

import (
	"context"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/exec"
)

// A sequence keeps the questions of a lane in the order of the calls. Answers affect later calls,
// so in any other order the outcome would depend on timing.
//
// A call that waits for its turn holds neither a permit nor a lease. Only the admission can hold
// an earlier call back for it, and [Lane.breakCycles] ends such a wait.
type sequence struct {
	mu        sync.Mutex
	added     int
	open      []*turn  // from the first one that has not ended
	answers   []answer // rejections, and answers for the session
	postponed *turn    // the first one whose answer comes later, or nil
}

type answer struct {
	turn  int
	scope scope
	allow bool
}

// A turn is the place of a call in a sequence. It begins when all earlier turns have ended, and
// ends when it is decided whether the call may run. A nil turn has always begun.
type turn struct {
	*sequence
	number  int
	since   int // the first turn whose answer counts for this one
	ended   bool
	ready   chan struct{} // is closed when the call may be asked about
	release func()        // closes it

	// Only breakCycles uses these.
	waiting bool  // for an approval
	behind  *turn // the call for which the admission holds this one back
}

func (s *sequence) add(since int) *turn {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &turn{sequence: s, number: s.added, since: since, ready: make(chan struct{})}
	t.release = sync.OnceFunc(func() { close(t.ready) })
	s.added++
	s.open = append(s.open, t)
	s.advance()
	return t
}

// advance begins the next turns. It is called with the lock held.
func (s *sequence) advance() {
	for ; len(s.open) > 0; s.open = s.open[1:] {
		first := s.open[0]
		first.release()
		if !first.ended {
			first.releaseBlocker()
			return
		}
	}
}

// releaseBlocker lets the call be asked about that t waits for, directly or through others.
func (t *turn) releaseBlocker() {
	for steps := t.added; t.behind != nil && steps > 0; steps-- { // outdated events can form a loop
		t = t.behind
	}
	if t.waiting {
		t.release()
	}
}

func (t *turn) begun() bool {
	if t == nil {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.open) == 0 || t.open[0].number >= t.number
}

// wait returns when the call may be asked about, or false if ctx is done.
func (t *turn) wait(ctx context.Context) bool {
	select {
	case <-t.ready:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func (t *turn) end() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
	t.advance()
}

func (t *turn) hasEnded() bool {
	if t == nil {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ended
}

// postpone notes that it stays undecided whether the call may run.
func (t *turn) postpone() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.postponed == nil || t.number < t.postponed.number {
		t.postponed = t
	}
}

func (t *turn) followsPostponed() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.postponed != nil && t.postponed.number < t.number
}

// storedAnswers returns what record has kept for this turn.
func (t *turn) storedAnswers() (stored []storedAnswer) {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range t.answers {
		if a.turn == t.number {
			stored = append(stored, storedAnswer{Tool: a.scope.tool.Name, Scope: a.scope.name, Allow: a.allow})
		}
	}
	return stored
}

// record keeps an answer that matters to later calls.
func (t *turn) record(s scope, a Answer) {
	if t == nil || a.Allow && !a.Session {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.answers = append(t.answers, answer{t.number, s, a.Allow})
}

// allows reports whether an answer for the session still counts for a change. It is not known if
// the sequence has no answer that matters.
func (t *turn) allows(s scope) (allowed, known bool) {
	if !t.begun() || t.followsPostponed() { // an earlier call may yet be rejected
		return false, true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range slices.Backward(t.answers) {
		if t.since <= a.turn && a.turn <= t.number && (!a.allow || a.scope == s) {
			return a.allow, true
		}
	}
	return false, false
}

// breakCycles lets a call be asked about out of turn if the first open call cannot start before
// it. That happens with first-fit waves, or if claims change for a reason outside of the message.
func (l *Lane) breakCycles(e exec.Event) {
	if e.Step != exec.Waiting && e.Step != exec.Started {
		return
	}
	l.mu.Lock()
	t, by := l.jobs[e.Call].turn, l.jobs[e.Wait.Call.Call]
	l.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waiting, t.behind = e.Wait.For == exec.WaitApproval, nil
	if e.Wait.For == exec.WaitCall && by != nil {
		t.behind = by.turn
	}
	t.advance()
}
