package tooltest

import (
	"slices"
	"time"

	"pgregory.net/rapid"
)

// If worlds share data, the exploration uses up what calls can change, for example by cancelling every
// order. After that, all orders of calls give the same results, whatever the calls claim. So these
// checks run during the exploration.

const (
	sharedData = "A new world starts with changes that calls have made in the previous one, so wrong " +
		"claims could pass. Let World.New build all data anew, or reset every table, file and " +
		"global variable. A copy of a map or a struct still shares the maps, slices and pointers in it. " +
		"If only nil and empty differ, let New assign nil. " +
		orNormalize
	dataOutside = "No example changes the digest, yet one that claims to write gives another result " +
		"in a new world. So its data outlives the world, and wrong claims could pass. Let World.New " +
		"create or reset the store that the tools really use, and let World.Digest show that store. " +
		orNormalize
	orNormalize = "If only a time or a random value differs, remove it with World.Normalize.\n"
)

// A trail has the first and the latest state of a world, for a comparison with the next world.
type trail struct {
	start, latest string
	second        int64  // in which the world began
	resets        resets // of all worlds so far
}

// follow moves the trail to a new world. It ends the test if that world has kept a change of the
// previous one. Other differences, such as a new date, are no sign of shared data.
func (tr *trail) follow(w *instance) {
	w.t.Helper()
	second := time.Now().Unix()
	start := w.state()
	tr.resets.learn(tr.start, tr.latest, start)
	if tr.isLeftOverIn(start) && w.alwaysShows(start) {
		w.t.Fatalf("%sleft over (- at the start of the previous world, + in the new one):\n%s",
			sharedData, listChanges(tr.start, start))
	}
	tr.start, tr.latest, tr.second = start, start, second
	w.trail = tr
}

// note records a later state of the world, unless a clock in the digest can have changed it.
func (tr *trail) note(state string) {
	if time.Now().Unix() == tr.second {
		tr.latest = state
	}
}

// isLeftOverIn reports whether a state has some of the changes that calls have made along the trail.
func (tr *trail) isLeftOverIn(state string) bool {
	if tr.resets.explain(tr.start, state) {
		return false
	}
	switch state {
	case tr.start:
		return false
	case tr.latest:
		return true
	}
	removed, added := changedWords(tr.start, tr.latest)
	missing, extra := changedWords(tr.start, state)
	if len(extra) > 0 { // a word is also missing if New has put another time in its place
		return haveCommonWord(extra, added)
	}
	return haveCommonWord(missing, removed)
}

// A placedWord is a word in a digest, with the path of its [change].
type placedWord struct{ path, word string }

// changedWords is finer than diff, because one line of a digest can show both a table that is reset
// and one that is not.
func changedWords(before, after string) (removed, added []placedWord) {
	for _, c := range diff(before, after) {
		was, is := wordsOf(c.before), wordsOf(c.after)
		for _, word := range without(was, is) {
			removed = append(removed, placedWord{c.path, word})
		}
		for _, word := range without(is, was) {
			added = append(added, placedWord{c.path, word})
		}
	}
	return removed, added
}

func haveCommonWord(a, b []placedWord) bool {
	inB := setOf(b)
	return slices.ContainsFunc(a, func(w placedWord) bool { return inB[w] })
}

// alwaysShows reports whether the digest stays the same without any call. If it does not, compare
// gives better advice.
func (w *instance) alwaysShows(state string) bool {
	for range 100 { // a small map comes in the same order seven times out of eight
		if w.state() != state {
			return false
		}
	}
	return true
}

// requireOwnData ends the test if the tools write to something other than their world. If no
// example changes the digest, the probes have run one after another in one world. So they must have
// the same results as a second such run.
func requireOwnData(t rapid.TB, examples []*probe, again []result) {
	t.Helper()
	if slices.ContainsFunc(examples, (*probe).writes) {
		return
	}
	for i, p := range first(maxCallsPerWorld, examples) { // later probes have had another world
		mayHaveWritten := p.claimsWrite() && !p.result.failed
		if mayHaveWritten && p.result != again[i] {
			one, other := p.result.differingPart(again[i])
			t.Fatalf("%sresult of %s %s (- in one world, + in the next):\n%s",
				dataOutside, p.call.Name, p.call.Arguments, listChanges(one, other))
		}
	}
}
