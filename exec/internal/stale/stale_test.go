package stale

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
)

var subAgent = plan.Call{ConcurrencySafe: true, MakesCalls: true}

// An order is a tracker with its calls.
type order struct {
	Tracker
	calls []*Call
}

func newOrder(classes ...plan.Call) *order {
	o := new(order)
	for _, class := range classes {
		o.add(class)
	}
	return o
}

func (o *order) add(class plan.Call) *Call {
	c := &Call{Index: len(o.calls)}
	o.calls = append(o.calls, c)
	o.Update(c, class)
	o.Add(c)
	return c
}

// settle settles a call, and returns the calls that must be classified before a new one passes them.
func (o *order) settle(i int) []int {
	o.Settle(o.calls[i], true)
	return o.staleBefore(len(o.calls))
}

func (o *order) staleBefore(i int) []int {
	found := []int{}
	for range o.calls {
		if c := o.Next(i, slices.Values(o.calls)); c != nil {
			found = append(found, c.Index)
			o.Update(c, c.Class())
		}
	}
	return found
}

func TestOnlyTheLastWriterOfAClaimMakesACallStale(t *testing.T) {
	o := newOrder(plan.Writes("x"), plan.Writes("a"), plan.Writes("a"), plan.Reads("a"), plan.Reads("a", "d/f"), plan.Reads("b"))
	assert.Empty(t, o.staleBefore(6))
	assert.Nil(t, o.queue, "nothing has been written")
	assert.Equal(t, []int{1, 2, 3, 4, 5}, o.settle(0), "the first write is not told from others")
	assert.Equal(t, []int{2}, o.settle(1))
	assert.Equal(t, []int{3, 4}, o.settle(2))
	assert.Empty(t, o.settle(3), "a read changes nothing")

	queue := o.queue
	o.add(plan.Join(plan.Writes("d/f"), plan.Reads("b")))
	o.add(plan.ReadsTree("d"))
	o.add(plan.Reads("b"))
	assert.Equal(t, []int{7}, o.settle(6))
	o.add(plan.Call{})
	o.add(plan.Free())
	assert.Equal(t, []int{10}, o.settle(9))
	assert.Same(t, queue, o.queue)
}

func TestNextNamesACallUntilItIsUpdatedOrSettled(t *testing.T) {
	o := newOrder(plan.Call{}, plan.Free(), plan.Free(), plan.Free(), plan.Free())
	o.Settle(o.calls[0], true)
	assert.Nil(t, o.Next(1, slices.Values(o.calls)))
	for range 2 {
		assert.Same(t, o.calls[1], o.Next(2, slices.Values(o.calls)))
	}
	o.Update(o.calls[3], plan.Free())
	assert.Equal(t, []int{1, 4}, o.settle(2))
}

func TestAChangedCallIsFollowedWithItsNewClaims(t *testing.T) {
	o := newOrder(plan.Writes("x"), plan.Writes("a"), plan.Reads("b", "c"))
	o.settle(0)
	assert.False(t, o.Update(o.calls[2], plan.Reads("c", "b")))
	assert.Equal(t, plan.Reads("b", "c"), o.calls[2].Class())
	for _, class := range []plan.Call{plan.Free(), {}, plan.Reads("b"), plan.Reads("a")} {
		assert.True(t, o.Update(o.calls[2], class))
	}
	assert.Empty(t, o.staleBefore(3))
	assert.Equal(t, []int{2}, o.settle(1))
}

func TestARescanNamesTheCallsThatWaitForAnotherWriter(t *testing.T) {
	o := newOrder(plan.Writes("x"), plan.Call{}, plan.Call{}, plan.Free())
	o.settle(0)
	assert.Empty(t, o.settle(2))
	o.Rescan()
	assert.Equal(t, []int{1, 3}, o.staleBefore(4))
}

func TestACallCanBeAddedLateOrTwice(t *testing.T) {
	o := newOrder(plan.Writes("x"), plan.Writes("a"), plan.Reads("a"), plan.Writes("y"))
	late := &Call{Index: 4}
	o.Update(late, plan.Reads("y"))
	assert.Equal(t, []int{0, 2, 3}, o.settle(1))
	assert.Empty(t, o.settle(3))
	o.calls = append(o.calls, late)
	o.Add(late)
	assert.Equal(t, []int{4}, o.staleBefore(5), "it has missed a write")

	queue := o.queue
	o.Add(o.calls[0])
	o.Settle(late, true)
	o.Update(late, plan.Reads("y"))
	o.Add(late)
	assert.Same(t, queue, o.queue, "the order is the same")

	o.Update(o.calls[1], plan.Writes("a")) // a retry
	o.Add(o.calls[1])
	o.staleBefore(5)
	assert.Equal(t, []int{2}, o.settle(1))
}

// The model keeps every call that has run since a look-up began.
func TestVerdictsAreThoseOfComparingEveryWrite(t *testing.T) {
	classes := rapid.SampledFrom([]plan.Call{
		{}, plan.Free(), subAgent, plan.Reads("a"), plan.Writes("a"), plan.Writes("d/f"), plan.ReadsTree("d"),
		plan.Join(plan.Reads("a"), plan.Writes("b")),
	})
	type watched struct {
		*Call
		answer *plan.Call
		missed []*Call
	}
	verdict := func(w *watched) (v Verdict) {
		if w.answer == nil {
			return Outdated
		}
		for _, c := range w.missed {
			if isWriter(c.class) && plan.Conflict(writesOf(c.class), *w.answer) {
				return Outdated
			}
			if c.class.MakesCalls && c.Index < w.Index {
				v = Doubtful
			}
		}
		return v
	}
	rapid.Check(t, func(t *rapid.T) {
		var tracker Tracker
		var lookups [3]*watched
		for i := range lookups {
			lookups[i] = &watched{Call: &Call{Index: 2 * i}}
			require.Equal(t, Current, tracker.Lookup(lookups[i].Call))
			tracker.BeginLookup(lookups[i].Call)
		}
		t.Repeat(map[string]func(*rapid.T){
			"begin or end": func(t *rapid.T) {
				w := lookups[rapid.IntRange(0, 2).Draw(t, "call")]
				if w.answer != nil {
					w.answer, w.missed = nil, nil
					tracker.BeginLookup(w.Call)
					return
				}
				w.answer = new(classes.Draw(t, "answer"))
				tracker.EndLookup(w.Call, *w.answer)
			},
			"settle": func(t *rapid.T) {
				c, ran := &Call{Index: rapid.IntRange(0, 5).Draw(t, "index")}, rapid.IntRange(0, 3).Draw(t, "ran") < 3
				tracker.Update(c, classes.Draw(t, "class"))
				tracker.Settle(c, ran)
				for _, w := range lookups {
					if ran {
						w.missed = append(w.missed, c)
					}
				}
			},
			"ask": func(t *rapid.T) {
				for _, w := range lookups {
					require.Equal(t, verdict(w), tracker.Lookup(w.Call))
				}
			},
		})
	})
}

func TestTheLogOfWritesStaysShort(t *testing.T) {
	o := newOrder(plan.Reads("a"))
	write := func() (logged int) {
		o.Settle(o.add(plan.Writes("b")), true)
		return len(o.log.writes)
	}
	assert.Zero(t, write(), "there is no look-up")

	o.BeginLookup(o.calls[0])
	var prunedAt []int
	for i := range 20 {
		require.Equal(t, i+1, write(), "a running look-up needs all writes")
		prunedAt = append(prunedAt, o.log.kept)
	}
	assert.Equal(t, []int{0, 2, 6, 14}, slices.Compact(prunedAt), "so they are pruned ever less often")

	o.EndLookup(o.calls[0], plan.Reads("a"))
	for range 100 {
		write()
	}
	assert.Less(t, len(o.log.writes), 2)
	assert.Equal(t, Current, o.Lookup(o.calls[0]))
	o.Settle(o.calls[0], true)
	assert.Empty(t, o.log.lookups)
}
