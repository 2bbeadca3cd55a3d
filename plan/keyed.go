package plan

import "slices"

// NewKeyed returns an Admission that starts each call as soon as all earlier calls that it
// conflicts with have returned. Use it if some calls of a message take much longer than others.
//
// It can be slower than the rolling pool only if more calls are ready than the limit allows to run.
// A later call that has started early can then keep an earlier, longer call waiting.
func NewKeyed() Admission { return new(keyed) }

type keyed struct {
	ledger
	queue Queue[int]
	ready indexes // the waiting calls that conflict with no earlier one
}

func (k *keyed) Submit(calls ...Call) {
	first := k.submitted()
	k.submit(calls)
	k.queue.expect(len(calls))
	for i := first; i < k.submitted(); i++ {
		k.enqueue(i)
	}
}

func (k *keyed) enqueue(i int) {
	k.call(i).entry = k.queue.Add(k.call(i).Call, i)
	if k.call(i).state == waiting && !k.call(i).entry.Waits() {
		k.ready.add(i)
	}
}

func (k *keyed) Next() (int, bool) {
	if len(k.ready) == 0 || !k.mayStart(k.ready[0]) {
		return -1, false
	}
	return k.ready[0], true
}

// mayStart reports whether a call that is ready may start: an exclusive one also waits for the commits before it.
func (k *keyed) mayStart(i int) bool { return k.committed == i || !k.call(i).Exclusive() }

func (k *keyed) Start(i int, c Call) bool {
	if !k.in(i, waiting) {
		return false
	}
	if k.reclassify(i, c) {
		k.requeue()
	}
	if !k.ready.has(i) || !k.mayStart(i) {
		return false
	}
	k.ready.remove(i)
	k.start(i)
	return true
}

// requeue fills the queue again after a classification has changed. The running calls come first, because a waiting call
// may now conflict with a later one that runs.
func (k *keyed) requeue() {
	k.queue, k.ready = Queue[int]{}, nil
	for _, runs := range []bool{true, false} {
		for at, r := range k.calls {
			if r.entry != nil && runs == (r.state == running) {
				k.enqueue(k.committed + at)
			}
		}
	}
}

func (k *keyed) Settle(i int) {
	if !k.settle(i) {
		return
	}
	k.ready.remove(i)
	if !k.call(i).Exclusive() {
		k.remove(k.call(i))
	}
}

func (k *keyed) Commit(i int) {
	r := k.commit(i)
	if r.entry != nil {
		k.remove(&r)
	}
}

func (k *keyed) remove(r *record) {
	for _, e := range k.queue.Remove(r.entry) {
		if k.call(e.Value).state == waiting {
			k.ready.add(e.Value)
		}
	}
	r.entry = nil
}

func (k *keyed) Blocked(i int) (Blocker, bool) {
	if !k.in(i, waiting) {
		return Blocker{}, false
	}
	if by := k.call(i).entry.Blocker(); by != nil {
		return k.blocker(i, by.Value), true
	}
	if !k.mayStart(i) {
		return k.blocker(i, i-1), true
	}
	return Blocker{}, false
}

// indexes is a sorted list of the indexes of calls.
type indexes []int

func (s indexes) has(i int) bool {
	_, found := slices.BinarySearch(s, i)
	return found
}

func (s *indexes) add(i int) {
	at, _ := slices.BinarySearch(*s, i)
	*s = slices.Insert(*s, at, i)
}

// remove returns false if i is not in s. It takes constant time for the first index, which is the usual one.
func (s *indexes) remove(i int) bool {
	at, found := slices.BinarySearch(*s, i)
	switch {
	case !found:
		return false
	case at == 0:
		*s = (*s)[1:]
	default:
		*s = slices.Delete(*s, at, at+1)
	}
	return true
}
