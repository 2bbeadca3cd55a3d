package permit

import "slices"

// A node is a call as one search has seen it.
type node struct {
	call  *Call
	wait  *wait // nil: it is not asleep itself
	needs []need
	live  bool // all its needs can be met

	// Whether a stuck call waits for it at all, for its claims, and for its permit.
	blocks, blocksClaims, blocksPool bool
}

func (n *node) waitsForPermits() bool { return n.wait != nil && n.wait.claims != nil }

// A need is met when any one of some calls ends.
type need struct {
	anyOf    []*node
	slot     *slot // the need is for a permit; nil: for one call
	isClaims bool  // the need is for the claims of that call
}

func (n need) canBeMet() bool {
	return slices.ContainsFunc(n.anyOf, func(other *node) bool { return other.live })
}

// A search collects the calls that one call depends on. It runs with the lock of the graph held.
//
// Calls without a parent go on meanwhile, so it can see them at different moments. That does no
// harm: a stuck call stays as it is, and one that has woken got its permit from a pool that the
// search does not find exhausted.
type search struct {
	nodes   map[*Call]*node
	order   []*node // each after those that it depends on, as far as cycles allow
	holders map[*Pool][]*node
}

// findStuck returns the stuck calls that c depends on. That includes c only if it is part of a
// cycle, since a remedy for a call that merely waits for a deadlock would not end it.
func findStuck(c *Call) []*node {
	s := search{nodes: map[*Call]*node{}, holders: map[*Pool][]*node{}}
	start := s.visit(c)
	s.markLive()
	var stuck []*node
	for todo := []*node{start}; len(todo) > 0; todo = todo[1:] {
		for _, need := range todo[0].needs {
			if need.canBeMet() {
				continue
			}
			for _, n := range need.anyOf {
				n.blocksClaims = n.blocksClaims || need.isClaims
				n.blocksPool = n.blocksPool || need.slot != nil
				if !n.blocks {
					n.blocks = true
					stuck = append(stuck, n)
					todo = append(todo, n)
				}
			}
		}
	}
	return stuck
}

// markLive finds the calls that will end if nobody intervenes.
func (s *search) markLive() {
	isOpen := func(n need) bool { return !n.canBeMet() }
	for changed := true; changed; {
		changed = false
		for _, n := range s.order {
			if !n.live && !slices.ContainsFunc(n.needs, isOpen) {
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
		n.needs = append(n.needs, s.needFor(inner, false))
	}
	switch {
	case n.wait == nil:
	case n.wait.behind != nil:
		n.needs = append(n.needs, s.needFor(n.wait.behind, false))
	case n.wait.ahead != nil:
		for _, holder := range holdersOfClaims(n.wait.ahead) {
			n.needs = append(n.needs, s.needFor(holder, true))
		}
	default:
		// It needs all its permits, wherever it sleeps now.
		for _, slot := range c.slots() {
			if !slot.isBlocked() {
				continue
			}
			holders := s.holdersOf(slot.pool)
			if len(holders) > 0 {
				n.needs = append(n.needs, need{anyOf: holders, slot: slot})
			}
		}
	}
	s.order = append(s.order, n)
	return n
}

func (s *search) needFor(c *Call, isClaims bool) need {
	return need{anyOf: []*node{s.visit(c)}, isClaims: isClaims}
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

// holdersOfClaims returns the calls whose claims a call waits for, or may wait for.
//
// The way back from a call of another process can lead to any claim here. It can only close a cycle
// if that claim is held until some call gets a permit.
func holdersOfClaims(ahead Ahead) []*Call {
	holders, known := ahead()
	if known {
		return holders
	}
	for key, value := range claimants.Range {
		c, held := key.(*Call), value.(*claims)
		if c.underClaims || held.canGiveUp() {
			holders = append(holders, c)
		}
	}
	return holders
}
