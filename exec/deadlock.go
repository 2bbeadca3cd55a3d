package exec

import (
	"sync"

	"golang.org/x/sync/semaphore"
)

// A body that makes calls keeps its place and its group's permit while these calls wait. That is
// how limits bound sub-agents, but it can close a cycle:
//
//   - A sub-agent has the last place, and its call waits for a claim. The call that holds this claim
//     waits for a place.
//   - A sub-agent of one group calls a tool of another group, and the other way round.
//
// So the waits are kept in a graph, and a wait that closes a cycle makes a call give way. If
// possible, that is a call that has not started: it gives up its lease and queues again, and all
// limits hold. Otherwise a body gives its permit back, and no longer counts against that limit.
//
// The graph knows neither keys nor the sizes of semaphores, so it also breaks some cycles that would
// have ended by themselves.

// waitGraph is one for the process, because any lanes and gates can share a semaphore.
var waitGraph = graph{edges: map[resource]map[resource]edgeSet{}}

// maxRequeues bounds how often a call gives up its lease, so that it cannot starve.
const maxRequeues = 3

// A resource is what calls hold and wait for: the permits of a semaphore, the first place in a
// line for permits, or else the claims in a queue.
type resource struct {
	permits *semaphore.Weighted
	line    lineID
	owner   *holder // whose calls are in the queue; nil: the outermost queue of any domain
}

type lineID struct {
	limiter *limiter
	group   groupSource
}

// An edge says that something is held until a call gets what it waits for.
type edge struct {
	held, wanted resource
	remedy       remedy
	giveWay      func() // releases what is held; nil with noRemedy
	broken       bool   // giveWay is called
}

type edgeSet map[*edge]struct{}

// A remedy is how an edge can be broken. Later ones are better.
type remedy uint8

const (
	noRemedy remedy = iota
	returnPermit
	requeue
)

// An announcer adds a wait for permits to the graph, until done is called. Besides its claims, the
// call holds up the resources in held.
type announcer func(wanted resource, held ...resource) (done func())

// announceWait is the announcer of a call.
func (h *holder) announceWait(wanted resource, held ...resource) (done func()) {
	edges := h.edgesFromAbove(wanted)
	if h.holdsClaims() {
		own := &edge{held: resource{owner: h.scope.owner}, wanted: wanted}
		if h.requeued < maxRequeues {
			own.remedy, own.giveWay = requeue, h.lease.Release
		}
		edges = append(edges, own)
	}
	for _, r := range held {
		edges = append(edges, &edge{held: r, wanted: wanted})
	}
	waitGraph.add(edges)
	return func() {
		leaseGivenUp := waitGraph.remove(edges)
		if leaseGivenUp {
			h.lease = nil
			h.requeued++
		}
	}
}

// edgesFromAbove returns an edge for all that is held by the bodies that wait for this call.
func (h *holder) edgesFromAbove(wanted resource) (edges []*edge) {
	add := func(held resource, r remedy, giveWay func()) {
		edges = append(edges, &edge{held: held, wanted: wanted, remedy: r, giveWay: giveWay})
	}
	for above := h.scope.parent; above != nil; above = above.scope.parent {
		claims := resource{owner: above.scope.owner}
		if above.holdsClaims() && claims != wanted {
			add(claims, noRemedy, nil)
		}
		p := &above.permits
		if p.keepsPlace() {
			add(resource{permits: p.limiter.places}, returnPermit, p.giveBackPlace)
		}
		group := resource{permits: p.group.semaphore}
		sameGroup := p.group.semaphore == h.permits.group.semaphore
		canBorrow := sameGroup && (wanted == group || wanted == h.permits.line())
		if p.loan != nil && !p.loan.hasEnded() && !canBorrow {
			add(group, returnPermit, p.loan.endAll)
		}
	}
	return edges
}

// A graph has the edges of the calls that wait at the moment.
type graph struct {
	mu    sync.Mutex
	edges map[resource]map[resource]edgeSet // by what is held, and then by what is wanted
}

// add adds the edges of a wait, and breaks the cycles that they close.
func (g *graph) add(edges []*edge) {
	var broken []*edge
	g.mu.Lock()
	for _, e := range edges {
		g.link(e)
		broken = append(broken, g.breakCycles(e)...)
	}
	g.mu.Unlock()
	for _, e := range broken {
		e.giveWay() // without the lock: this can be the code of any domain
	}
}

// remove removes the edges of a wait that has ended.
func (g *graph) remove(edges []*edge) (leaseGivenUp bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, e := range edges {
		g.unlink(e)
		leaseGivenUp = leaseGivenUp || e.broken && e.remedy == requeue
	}
	return leaseGivenUp
}

// breakCycles removes edges until the added one is in no cycle, and returns them.
func (g *graph) breakCycles(added *edge) (broken []*edge) {
	for !added.broken {
		path, found := g.path(added.wanted, added.held, map[resource]bool{})
		if !found {
			break
		}
		best, bestRemedy := edgeSet{added: {}}, added.remedy
		for _, parallel := range path {
			if r := parallel.worstRemedy(); r > bestRemedy {
				best, bestRemedy = parallel, r
			}
		}
		if bestRemedy == noRemedy { // only claims of several domains: see [In]
			break
		}
		for e := range best {
			e.broken = true
			g.unlink(e)
			broken = append(broken, e)
		}
	}
	return broken
}

// worstRemedy returns what it takes to break all the edges.
func (s edgeSet) worstRemedy() remedy {
	worst := requeue
	for e := range s {
		worst = min(worst, e.remedy)
	}
	return worst
}

// path returns the steps of a way between two resources, last step first.
func (g *graph) path(from, to resource, seen map[resource]bool) (steps []edgeSet, found bool) {
	if from == to {
		return nil, true
	}
	if seen[from] {
		return nil, false
	}
	seen[from] = true
	for next, step := range g.edges[from] {
		rest, found := g.path(next, to, seen)
		if found {
			return append(rest, step), true
		}
	}
	return nil, false
}

func (g *graph) link(e *edge) {
	if g.edges[e.held] == nil {
		g.edges[e.held] = map[resource]edgeSet{}
	}
	byWanted := g.edges[e.held]
	if byWanted[e.wanted] == nil {
		byWanted[e.wanted] = edgeSet{}
	}
	byWanted[e.wanted][e] = struct{}{}
}

func (g *graph) unlink(e *edge) {
	byWanted := g.edges[e.held]
	delete(byWanted[e.wanted], e)
	if len(byWanted[e.wanted]) == 0 {
		delete(byWanted, e.wanted)
	}
	if len(byWanted) == 0 {
		delete(g.edges, e.held)
	}
}
