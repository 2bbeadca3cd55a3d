package plan

// NewRolling returns the classic rolling pool, which knows no keys: calls start in the model's order, and a call that is
// exclusive or writes anything runs alone. Use it for comparison, or for tools that only say whether they are read-only.
func NewRolling() Admission { return new(rolling) }

type rolling struct {
	ledger
	next  int // the first call that has neither started nor settled
	alone int // how many calls there are up to the last one before next that must run alone
}

// mustBeAlone reports whether the pool must run a call alone.
func (r *rolling) mustBeAlone(i int) bool {
	if r.call(i).Exclusive() {
		return true
	}
	for _, c := range r.call(i).Claims {
		if c.Access != Read {
			return true
		}
	}
	return false
}

func (r *rolling) Submit(calls ...Call) { r.submit(calls) }

func (r *rolling) Next() (int, bool) {
	if r.next == r.submitted() {
		return -1, false
	}
	_, blocked := r.Blocked(r.next)
	return r.next, !blocked
}

func (r *rolling) Start(i int, c Call) bool {
	if !r.in(i, waiting) {
		return false
	}
	r.reclassify(i, c)
	if _, blocked := r.Blocked(i); blocked {
		return false
	}
	r.start(i)
	r.advance()
	return true
}

func (r *rolling) advance() {
	for ; r.next < r.submitted() && !r.in(r.next, waiting); r.next++ {
		if r.mustBeAlone(r.next) {
			r.alone = r.next + 1
		}
	}
}

func (r *rolling) Settle(i int) {
	r.settle(i)
	r.advance()
}

func (r *rolling) Commit(i int) { r.commit(i) }

func (r *rolling) Blocked(i int) (Blocker, bool) {
	switch {
	case !r.in(i, waiting):
		return Blocker{}, false
	case i > r.next:
		return r.blocker(i, r.next), true
	case r.alone > r.committed:
		return Blocker{Call: r.alone - 1, Reason: ByExclusive}, true
	case r.mustBeAlone(i) && r.committed < i:
		return Blocker{Call: i - 1, Reason: ByExclusive}, true
	}
	return Blocker{}, false
}

// NewSerial returns an Admission that starts a call when all calls before it are committed. Package exec uses it if the
// limit is 1.
func NewSerial() Admission { return new(serial) }

type serial struct{ ledger }

func (s *serial) Submit(calls ...Call) { s.submit(calls) }

func (s *serial) Next() (int, bool) { return s.committed, s.in(s.committed, waiting) }

func (s *serial) Start(i int, c Call) bool {
	if !s.in(i, waiting) {
		return false
	}
	s.reclassify(i, c)
	if i != s.committed {
		return false
	}
	s.start(i)
	return true
}

func (s *serial) Settle(i int) { s.settle(i) }

func (s *serial) Commit(i int) { s.commit(i) }

func (s *serial) Blocked(i int) (Blocker, bool) {
	if !s.in(i, waiting) || i == s.committed {
		return Blocker{}, false
	}
	return s.blocker(i, i-1), true
}
