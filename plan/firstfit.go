package plan

import (
	"fmt"
	"slices"
)

// NewFirstFit returns an Admission that runs plain greedy first-fit waves: each call joins the
// first wave that holds no conflicting call. Conflicting calls never overlap, but their order can
// change. For example, given a write of a, an exclusive call and a write of b, both writes run
// first.
//
// Use it if calls need only be kept apart and their order does not matter, as with increments of
// counters or independent jobs. It often needs fewer waves than the default, [NewWaves], which
// keeps conflicting calls in order.
//
// Planning takes essentially linear time for plain keys. It can be slower if calls claim trees, or
// many different combinations of popular keys.
func NewFirstFit() Admission { return new(firstFit) }

type firstFit struct {
	ledger
	waves   []*fitWave // nil before the current one
	current int

	// Waves after the current one only fill up, so no search needs to be repeated there.
	skip  map[attempt]int // a wave to go on with, because all before it are taken
	found map[string]int  // by a combination of claims: where the last search for it ended
}

type fitWave struct {
	unsettled Queue[int]
	waiting   indexes
}

// An attempt is a look at a wave for a part of a classification.
type attempt struct {
	part
	wave int
}

// A part is a classification with at most one claim.
type part struct {
	safe  bool
	claim Claim // zero: none
}

func (p part) call() Call {
	if p.claim == (Claim{}) {
		return Call{ConcurrencySafe: p.safe}
	}
	return Call{ConcurrencySafe: true, Claims: []Claim{p.claim}}
}

func (f *firstFit) Submit(calls ...Call) {
	first := f.submitted()
	f.submit(calls)
	for i := first; i < f.submitted(); i++ {
		f.place(i)
	}
}

func (f *firstFit) place(i int) {
	c, w := f.call(i).Call, f.current
	if !f.fits(c, w) {
		w = f.search(c)
	}
	if w == len(f.waves) {
		f.waves = append(f.waves, new(fitWave))
	}
	f.call(i).entry, f.call(i).wave = f.waves[w].unsettled.Add(c, i), w
	f.waves[w].waiting.add(i)
}

func (f *firstFit) fits(c Call, w int) bool {
	return w == len(f.waves) || f.waves[w].unsettled.lastConflict(c) == nil
}

// search returns the first wave after the current one that c fits into.
func (f *firstFit) search(c Call) int {
	if f.skip == nil {
		f.skip, f.found = map[attempt]int{}, map[string]int{}
	}
	w := f.current + 1
	switch {
	case c.Exclusive() || len(c.Claims) == 0:
		return f.searchPart(part{safe: !c.Exclusive()}, w)
	case len(c.Claims) == 1:
		return f.searchPart(part{true, c.Claims[0]}, w)
	}
	w = f.searchPart(part{safe: true}, w)
	// Only claims that are in the way count: a key that one call uses would make its combination new.
	for inTheWay := Free(); !f.fits(c, w); w = f.searchAll(inTheWay, w) {
		i := slices.IndexFunc(c.Claims, func(claim Claim) bool { return !f.fits(part{true, claim}.call(), w) })
		inTheWay.Claims = append(inTheWay.Claims, c.Claims[i])
	}
	return w
}

// searchAll is search for a call that is known to fit into no wave before w.
func (f *firstFit) searchAll(c Call, w int) int {
	claims := fmt.Sprintf("%#v", c.Claims)
	for w = max(w, f.found[claims]); !f.fits(c, w); {
		for _, claim := range c.Claims {
			w = f.searchPart(part{true, claim}, w)
		}
	}
	f.found[claims] = w
	return w
}

// searchPart returns the first wave from w on that p fits into. It shortens the way for the next
// search, as union-find does.
func (f *firstFit) searchPart(p part, w int) int {
	var taken []int
	for c := p.call(); !f.fits(c, w); {
		taken = append(taken, w)
		w = max(w+1, f.skip[attempt{p, w}])
		if len(c.Claims) > 0 { // all keys share the way over the waves of exclusive calls
			w = f.searchPart(part{safe: true}, w)
		}
	}
	for _, from := range taken {
		f.skip[attempt{p, from}] = w
	}
	return w
}

func (f *firstFit) remove(i int) {
	w := f.call(i).wave
	f.waves[w].unsettled.Remove(f.call(i).entry)
	f.waves[w].waiting.remove(i)
	if w != f.current { // it has room again
		f.skip, f.found = nil, nil
	}
}

func (f *firstFit) Next() (int, bool) {
	if f.current == len(f.waves) || len(f.waves[f.current].waiting) == 0 {
		return -1, false
	}
	return f.waves[f.current].waiting[0], true
}

func (f *firstFit) Start(i int, c Call) bool {
	if !f.in(i, waiting) {
		return false
	}
	if f.reclassify(i, c) {
		f.remove(i)
		f.place(i)
	}
	if !f.waves[f.current].waiting.remove(i) {
		return false
	}
	f.start(i)
	return true
}

func (f *firstFit) Settle(i int) {
	if !f.settle(i) {
		return
	}
	f.remove(i)
	// An exclusive call fits only into an empty wave.
	for ; f.current < len(f.waves) && f.fits(Call{}, f.current); f.current++ {
		f.waves[f.current] = nil
	}
	if f.current == len(f.waves) { // no call is left, so the waves can be counted from 0 again
		*f = firstFit{ledger: f.ledger}
	}
}

func (f *firstFit) Commit(i int) { f.commit(i) }

func (f *firstFit) Blocked(i int) (Blocker, bool) {
	if !f.in(i, waiting) || f.call(i).wave == f.current {
		return Blocker{}, false
	}
	wave := &f.waves[f.current].unsettled
	by := wave.lastConflict(f.call(i).Call)
	if by == nil {
		by = wave.lastConflict(Call{})
	}
	return f.blocker(i, by.Value), true
}
