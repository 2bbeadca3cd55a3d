package permit

import (
	"slices"
	"sync"
)

// A call is stuck if a call that it has made is stuck, if it waits for a stuck call or for claims
// that one holds, or if it needs a permit of a pool whose holders are all stuck.

// A node is a call as one search has seen it.
type node struct {
	call  *Call
	wait  *wait // nil: it is not asleep itself
	needs []need
	live  bool // it is not stuck

	holdsUpParent bool // a call above it is stuck too, and the search has come from there
}

// A need is met when any one of some calls ends. Only that for a permit can have several.
type need struct {
	of    *node
	anyOf []*node
	slot  *slot // nil: the need is not for a permit
}

func (n need) isUnmet() bool {
	return !slices.ContainsFunc(n.anyOf, func(other *node) bool { return other.live })
}

// A search collects the calls that one call depends on. It runs with the lock of the graph held.
//
// Calls that are not in the graph go on meanwhile, so it can see them at different moments. That
// does no harm: a stuck call stays as it is, and one that has woken has waited for a pool that the
// search does not find exhausted, or for a call that it does not find stuck.
type search struct {
	nodes   map[*Call]*node
	order   []*node // each after those that it depends on, as far as cycles allow
	holders map[*Pool][]*node
}

// unmetNeeds returns the needs that keep c stuck, directly or not, and the nearest first.
func unmetNeeds(c *Call) []need {
	s := search{nodes: map[*Call]*node{}, holders: map[*Pool][]*node{}}
	start := s.visit(c)
	s.markLive()
	unmet := start.appendUnmet(nil)
	own := len(unmet)
	seen, inCycle := map[*node]bool{start: true}, false
	for i := 0; i < len(unmet); i++ {
		for _, stuck := range unmet[i].anyOf {
			inCycle = inCycle || stuck == start
			if _, isBelow := unmet[i].of.call.below[stuck.call]; isBelow {
				stuck.holdsUpParent = true
			}
			if !seen[stuck] {
				seen[stuck] = true
				unmet = stuck.appendUnmet(unmet)
			}
		}
	}
	if inCycle {
		return unmet
	}
	// c only waits for a deadlock of others, which a loan to c would not end. They can have missed it,
	// because a pool counts as exhausted only when a call sleeps at its semaphore, and c may be the first.
	return unmet[own:]
}

func (n *node) appendUnmet(unmet []need) []need {
	for _, need := range n.needs {
		if need.isUnmet() {
			unmet = append(unmet, need)
		}
	}
	return unmet
}

// markLive finds the calls that will end if nobody intervenes.
func (s *search) markLive() {
	for changed := true; changed; {
		changed = false
		for _, n := range s.order {
			if !n.live && !slices.ContainsFunc(n.needs, need.isUnmet) {
				n.live, changed = true, true
			}
		}
	}
}

func (s *search) visit(c *Call) *node {
	if n := s.nodes[c]; n != nil {
		return n
	}
	n := &node{call: c, wait: c.wait.Load()}
	s.nodes[c] = n
	for inner := range c.below {
		s.needCall(n, inner)
	}
	switch {
	case n.wait.is(forCall) && n.wait.hasEnded():
		// The goroutine has yet to withdraw this wait. If it must wait again, it searches itself.
	case n.wait.is(forCall):
		// This comes before the look at the other call's wait. So either this search sees its next
		// wait, or that call sees the mark and searches itself.
		n.wait.other.awaited.Store(true)
		s.needCall(n, n.wait.other)
	case n.wait.is(forClaims):
		for _, holder := range holdersOfClaims(n.wait.ahead) {
			s.needCall(n, holder)
		}
	case n.wait.is(forPermits):
		for _, slot := range c.slots() { // it needs all of them, wherever it sleeps now
			s.needPermit(n, slot)
		}
	}
	s.order = append(s.order, n)
	return n
}

func (s *search) needCall(n *node, c *Call) {
	other := s.visit(c)
	n.needs = append(n.needs, need{of: n, anyOf: []*node{other}})
}

func (s *search) needPermit(n *node, slot *slot) {
	if !slot.isBlocked() {
		return
	}
	holders := s.holdersOf(slot.pool)
	if len(holders) > 0 {
		n.needs = append(n.needs, need{of: n, anyOf: holders, slot: slot})
	}
}

// holdersOf returns the holders of a pool if it is exhausted.
func (s *search) holdersOf(p *Pool) []*node {
	holders, seen := s.holders[p]
	if seen {
		return holders
	}
	calls := p.exhausted()
	holders = make([]*node, len(calls))
	s.holders[p] = holders // before it is filled, because the visits can come back to this pool
	for i, c := range calls {
		holders[i] = s.visit(c)
	}
	return holders
}

// claimants has the calls that wait for permits with claims, their own or those of a call above
// them. It maps a *Call to its *claims.
var claimants sync.Map

// holdersOfClaims returns the calls whose claims a call waits for, or may wait for.
//
// If that is not known, a call of another process may hold them. That one may in turn wait for any
// claim here. So all claims count that a call here holds until it, or a call below it, gets a permit.
func holdersOfClaims(ahead Ahead) []*Call {
	holders, known := ahead()
	if known {
		return holders
	}
	for key, value := range claimants.Range {
		c, held := key.(*Call), value.(*claims)
		if c.isBelowClaims() || held.canGiveUp() {
			holders = append(holders, c)
		}
	}
	return holders
}
