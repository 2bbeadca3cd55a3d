package exec

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/keywave-go/keywave/plan"
)

// A classification is the latest one of a call.
type classification struct {
	index  int // the place of the call in the order
	class  plan.Call
	asOf   int                            // how many writers had settled when it was made
	writes *plan.Entry[*classification]   // in the queue of the tracker, or nil
	probes []*plan.Entry[*classification] // in the same queue

	outdated bool // its look-up must be repeated

	// doubtful says that an earlier sub-agent has settled since the look-up, which must be repeated
	// when the call has its turn. Until then the answer counts: a safe sub-agent promises no order.
	doubtful bool
}

func (c *classification) needsLookup() bool { return c.outdated || c.doubtful }

// A tracker knows which classifications can be out of date (E15).
//
// To classify all waiting calls after every write would take quadratic time. But a classification
// must be conservative as long as an earlier call can change what it has looked at, so only the
// last writer of each claim counts, and the last exclusive call.
type tracker struct {
	settled int               // how many writers have settled; exclusive calls are writers
	stale   []*classification // in their order

	// queue has the writes of all calls, and a probe for each claim, which waits for its writers.
	// It is nil until a call passes another one, which in most messages none does.
	queue *plan.Queue[*classification]

	watched   map[*classification]bool   // see watch
	recorders map[*[]classification]bool // see recordSettled
}

// add notes the first classification of a call, which is the last one in the order.
func (t *tracker) add(c *classification, class plan.Call) {
	c.class, c.asOf = class, t.settled
	if t.queue != nil {
		t.enqueue(c)
	}
}

// insert is add for a call at any place in the order.
func (t *tracker) insert(c *classification, class plan.Call) {
	t.queue = nil
	t.add(c, class)
}

// update notes a later classification, and reports whether it differs.
func (t *tracker) update(c *classification, class plan.Call) (changed bool) {
	changed = !sameClass(c.class, class)
	if changed {
		t.queue = nil
	} else {
		class.Claims = c.class.Claims // so that the admission sees no change either
	}
	c.class, c.asOf = class, t.settled
	return changed
}

func sameClass(a, b plan.Call) bool {
	return a.ConcurrencySafe == b.ConcurrencySafe && sameClaims(a.Claims, b.Claims)
}

// sameClaims ignores the order, which differs each time if the claims come from a map. A change is
// costly: all waiting calls are planned again.
func sameClaims(a, b []plan.Claim) bool {
	set := func(claims []plan.Claim) map[plan.Claim]bool {
		s := make(map[plan.Claim]bool, len(claims))
		for _, c := range claims {
			s[c] = true
		}
		return s
	}
	return slices.Equal(a, b) || maps.Equal(set(a), set(b))
}

// settle notes that a call has ended.
func (t *tracker) settle(c *classification) {
	t.forget(c)
	t.outdate(c)
	if !isWriter(c.class) {
		return
	}
	t.settled++
	if t.queue == nil {
		return
	}
	for _, e := range t.queue.Remove(c.writes) {
		if e != e.Value.writes {
			t.queue.Remove(e)
			t.mark(e.Value)
		}
	}
}

// forget stops tracking whether the classification of a call is out of date.
func (t *tracker) forget(c *classification) {
	delete(t.watched, c)
	if t.queue != nil {
		for _, probe := range c.probes {
			t.queue.Remove(probe)
		}
	}
	c.probes = nil
	switch at, found := t.findStale(c); {
	case found && at == 0: // the usual case, in constant time
		t.stale = t.stale[1:]
	case found:
		t.stale = slices.Delete(t.stale, at, at+1)
	}
}

// next returns the first call before call i whose classification can be out of date, and forgets
// it. That call may have started meanwhile. unsettled yields the calls in their order.
func (t *tracker) next(i int, unsettled iter.Seq[*classification]) (index int, ok bool) {
	for {
		for len(t.stale) > 0 && t.stale[0].index < i {
			c := t.stale[0]
			if t.stale = t.stale[1:]; c.asOf < t.settled {
				return c.index, true
			}
		}
		if t.queue != nil || t.settled == 0 {
			return 0, false
		}
		t.queue = new(plan.Queue[*classification])
		for c := range unsettled {
			t.enqueue(c)
			if c.asOf < t.settled { // without the queue, nobody has noted what was written
				t.mark(c)
			}
		}
	}
}

func (t *tracker) mark(c *classification) {
	at, found := t.findStale(c)
	if !found {
		t.stale = slices.Insert(t.stale, at, c)
	}
}

func (t *tracker) findStale(c *classification) (at int, found bool) {
	return slices.BinarySearchFunc(t.stale, c, func(a, b *classification) int { return a.index - b.index })
}

func (t *tracker) enqueue(c *classification) {
	c.probes, c.writes = nil, nil
	t.probe(c) // waits for exclusive calls only
	if !c.class.Exclusive() {
		for _, claim := range c.class.Claims {
			t.probe(c, plan.Claim{Key: claim.Key, Access: plan.Read, Tree: claim.Tree})
		}
	}
	if isWriter(c.class) {
		c.writes = t.queue.Add(writesOf(c.class), c)
	}
}

func (t *tracker) probe(c *classification, claims ...plan.Claim) {
	e := t.queue.Add(plan.Call{ConcurrencySafe: true, Claims: claims}, c)
	if !e.Waits() {
		t.queue.Remove(e)
		return
	}
	c.probes = append(c.probes, e)
}

// writesOf returns a classification without its reads.
func writesOf(c plan.Call) plan.Call {
	if c.Exclusive() {
		return plan.Call{}
	}
	writes := plan.Free()
	for _, claim := range c.Claims {
		if claim.Access != plan.Read {
			writes.Claims = append(writes.Claims, claim)
		}
	}
	return writes
}

func isWriter(c plan.Call) bool {
	return slices.ContainsFunc(c.Claims, func(c plan.Claim) bool { return c.Access != plan.Read }) || c.Exclusive()
}

// outgrown returns an error if a call now needs more than it has waited for.
func outgrown(held, now plan.Call) error {
	if now.Exclusive() && !held.Exclusive() {
		return fmt.Errorf("%w: the call must run alone now", ErrChanged)
	}
	if held.MakesCalls && !now.MakesCalls {
		return fmt.Errorf("%w: the call takes claims now", ErrChanged)
	}
	if sameClaims(held.Claims, now.Claims) { // spares comparing all pairs
		return nil
	}
	if claim, lacks := missingClaim(held, now); lacks {
		return fmt.Errorf("%w: the call needs %v now", ErrChanged, claim)
	}
	return nil
}
