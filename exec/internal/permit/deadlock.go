package permit

import (
	"slices"
	"sync"
)

// A running call keeps the permits of its limiter and its group while its inner calls wait. That
// can close a cycle:
//
//   - A sub-agent has the last permit, and its call waits for a claim. The call that holds this claim
//     waits for a permit.
//   - A sub-agent of one group calls a tool of another group, and the other way round.
//
// So a call that goes to sleep looks for needs that will never be met (search.go), and applies the
// mildest remedy that fits one of them.

// A remedy runs with the lock of the graph held. It returns nil if it does not fit the need, and
// otherwise what remains to be done without the lock.
type remedy func(need) (rest func())

// resolve applies remedies until the call is not stuck, or none is left. None is left if the cycle
// has only claims of running calls, as with domains that are nested in different orders.
func (g *waitGraph) resolve(c *Call) {
	for c.waits() {
		rest := g.applyRemedy(c)
		if rest == nil {
			return
		}
		rest()
	}
}

func (g *waitGraph) applyRemedy(c *Call) (rest func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	unmet := unmetNeeds(c)
	mildestFirst := []remedy{giveUpClaims, giveUpKeptPermits, lendPermit, refuseWait}
	for _, apply := range mildestFirst {
		for _, n := range unmet {
			rest := apply(n)
			if rest != nil {
				return rest
			}
		}
	}
	return nil
}

// giveUpClaims takes the claims from a call that has yet to get its permits. So that this call does
// not starve, it may keep the permits that it then gets while it queues for its claims again.
func giveUpClaims(n need) (rest func()) {
	if !n.of.wait.is(forClaims) {
		return nil
	}
	holder := n.anyOf[0].wait
	if !holder.is(forPermits) || !holder.claims.canGiveUp() {
		return nil
	}
	return holder.claims.giveUp // without the lock, because this runs the code of any domain
}

// giveUpKeptPermits takes the permits from a call that has kept them while it queues for claims.
func giveUpKeptPermits(n need) (rest func()) {
	i := slices.IndexFunc(n.anyOf, func(holder *node) bool { return holder.wait.is(forClaims) })
	if n.slot == nil || i < 0 {
		return nil
	}
	// The call cannot start meanwhile, because it needs the lock of the graph to end its wait.
	holder := n.anyOf[i].call
	sharesLimit, sharesGroup := holder.limit.drop(), holder.group.drop()
	return func() {
		sharesLimit.afterLoan()
		sharesGroup.afterLoan()
	}
}

// lendPermit is the only remedy that lets more calls run than a limit allows. The pool then has a
// holder that is not stuck, so it makes no other such loan until that one has ended or is stuck too.
func lendPermit(n need) (rest func()) {
	if n.slot == nil {
		return nil
	}
	hasLender := n.slot.rescue(n.of.wait)
	if !hasLender {
		return nil
	}
	return func() {}
}

// refuseWait makes [Call.WaitForCall] fail for an inner call whose parent is part of the cycle.
// Another call on the way is not its cause, and refusing that one may not end it.
func refuseWait(n need) (rest func()) {
	if !n.of.wait.is(forCall) || !n.of.holdsUpParent {
		return nil
	}
	n.of.call.wake() // with the lock, or a second search could refuse another call of the cycle
	return func() {}
}

// claims are those that a call holds while it waits for permits. The call and a remedy race for
// them, and decide lets the first one win.
type claims struct {
	release func() // nil: the call has none
	decide  sync.Once
	givenUp bool // is set with the lock of the graph held
}

func (c *claims) canGiveUp() bool { return c.release != nil && !c.givenUp }

// giveUp releases the claims, unless the call has got its permits meanwhile and kept them.
func (c *claims) giveUp() {
	c.decide.Do(func() {
		// The mark comes after the release, or a search could see claims without a remedy, and lend.
		defer c.markGivenUp()
		c.release()
	})
}

func (c *claims) markGivenUp() {
	graph.mu.Lock()
	defer graph.mu.Unlock()
	c.givenUp = true
}

// keep prevents a later giveUp, and waits for one that has begun.
func (c *claims) keep() (givenUp bool) {
	c.decide.Do(func() {})
	return c.givenUp
}
