package plan_test

import (
	"crypto/sha3"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/plantest"
)

var admissions = map[string]func() plan.Admission{
	"waves": plan.NewWaves, "keyed": plan.NewKeyed, "rolling": plan.NewRolling, "serial": plan.NewSerial, "first-fit": plan.NewFirstFit,
}

// start starts all calls that may start, and returns them.
func start(a plan.Admission, calls []plan.Call) (started []int) {
	for i, ok := a.Next(); ok; i, ok = a.Next() {
		if a.Start(i, calls[i]) {
			started = append(started, i)
		}
	}
	return started
}

func finish(a plan.Admission, calls ...int) {
	for _, i := range calls {
		a.Settle(i)
		a.Commit(i)
	}
}

// compare compares an Admission with a naive one in random histories.
func compare(t *testing.T, open, naive func() plan.Admission, opts ...plantest.Option) {
	t.Helper()
	plantest.Test(t, func() plan.Admission { return &repeating{Admission: open()} }, append(opts, plantest.Like(naive))...)
}

// A repeating Admission reports everything twice, and also calls that do not exist. This must change nothing.
type repeating struct {
	plan.Admission
	unused int // the index that the next call gets
}

func (r *repeating) Submit(calls ...plan.Call) {
	r.unused += len(calls)
	r.Admission.Submit(calls...)
}

func (r *repeating) Start(i int, c plan.Call) bool {
	return r.Admission.Start(i, c) && !r.Admission.Start(i, c) && !r.Admission.Start(-1, c) && !r.Admission.Start(1000, c)
}

func (r *repeating) Settle(i int) {
	for _, i := range []int{i, i, -1, r.unused, 1000} {
		r.Admission.Settle(i)
	}
}

func (r *repeating) Commit(i int) {
	for _, i := range []int{i, i, -1, r.unused, 1000} {
		r.Admission.Commit(i)
	}
}

// This test comes before the random histories, because their calls of Blocked can hang if it fails.
func TestA11AnApprovalHoldsUpOnlyTheCallsThatConflict(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.SampledFrom([]string{"waves", "keyed"}).Draw(t, "admission")
		a := admissions[name]()
		var calls []plan.Call
		var heldUp []plan.Call // the calls that wait for an approval, directly or through others
		for _, message := range rapid.SliceOfN(plantest.Messages(), 2, 6).Draw(t, "messages") {
			message = slices.DeleteFunc(message, plantest.Exclusive) // these also wait for commits
			first := len(calls)
			calls = append(calls, message...)
			a.Submit(message...)
			started, asks := map[int]bool{}, map[int]bool{}
			for i, ok := a.Next(); ok; i, ok = a.Next() {
				require.True(t, a.Start(i, calls[i]))
				started[i], asks[i] = true, rapid.Bool().Draw(t, "asks")
				if asks[i] {
					a.Wait(i)
				} else {
					a.Settle(i)
				}
			}
			for i := first; i < len(calls); i++ {
				mustWait := slices.ContainsFunc(heldUp, func(c plan.Call) bool { return plantest.Conflict(c, calls[i]) })
				require.Equal(t, !mustWait, started[i], "call %d has started", i+1)
				if mustWait || asks[i] {
					heldUp = append(heldUp, calls[i])
				}
			}
		}
	})
}

func TestA1ConflictingCallsNeverRunAtTheSameTime(t *testing.T) {
	for name, open := range admissions {
		a, calls := open(), []plan.Call{plan.Writes("a"), plan.Writes("a"), plan.Writes("a")}
		a.Submit(calls...)
		for i := range calls {
			assert.Equal(t, []int{i}, start(a, calls), name)
			finish(a, i)
		}
	}
}

func TestA2ConflictingCallsKeepTheirOrder(t *testing.T) {
	calls := []plan.Call{plan.Reads("a"), plan.Writes("a"), plan.Reads("a")}
	for name, open := range admissions {
		a := open()
		a.Submit(calls...)
		if name == "first-fit" {
			assert.Equal(t, []int{0, 2}, start(a, calls), "the second read does not see the write")
			continue
		}
		for i := range calls {
			assert.Equal(t, []int{i}, start(a, calls), name)
			finish(a, i)
		}
	}
}

func TestA3TheRollingPoolStartsCallsInOrder(t *testing.T) {
	compare(t, plan.NewRolling, plantest.NewRolling)
	assert.Equal(t, [][]int{{0, 1}, {2}, {3}}, rolling([]plan.Call{plan.Reads("a"), plan.Free(), plan.Writes("b"), plan.Free()}))
}

// Any call can be skipped, and all others run.
func TestA4SomeCallMayAlwaysStart(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		for name, open := range admissions {
			for skipped := range calls {
				a := open()
				a.Submit(calls...)
				a.Settle(skipped)
				committed, settled := 0, map[int]bool{skipped: true}
				for {
					for ; settled[committed]; committed++ {
						a.Commit(committed)
					}
					started := start(a, calls)
					if len(started) == 0 {
						break
					}
					for _, i := range started {
						a.Settle(i)
						settled[i] = true
					}
				}
				assert.Equal(t, len(calls), committed, "%s without call %d", name, skipped)
			}
		}
	})
}

func TestA5WavesAndSerialStartNothingBeforeKeyed(t *testing.T) {
	t.Run("waves", func(t *testing.T) { compare(t, plan.NewWaves, plantest.NewWaves) })
	t.Run("serial", func(t *testing.T) { compare(t, plan.NewSerial, plantest.NewSerial) })
}

func TestA6KeyedWaitsOnlyForConflicts(t *testing.T) {
	compare(t, plan.NewKeyed, plantest.NewKeyed)

	a, calls := plan.NewKeyed(), []plan.Call{plan.Writes("a"), plan.Writes("b"), plan.Writes("a"), {}, plan.Free()}
	a.Submit(calls...)
	assert.Equal(t, []int{0, 1}, start(a, calls))
	a.Settle(0)
	assert.Equal(t, []int{2}, start(a, calls), "call 1 still runs")
	a.Settle(1)
	a.Settle(2)
	assert.Empty(t, start(a, calls), "an exclusive call waits for the commits")
}

func TestA7ACallStartsWithItsNewClassification(t *testing.T) {
	for name, open := range admissions {
		for _, now := range []plan.Call{plan.Writes("a"), {}} {
			a, calls := open(), []plan.Call{plan.Reads("a"), plan.Free()}
			a.Submit(calls...)
			require.True(t, a.Start(0, calls[0]))
			calls[1] = now
			assert.Empty(t, start(a, calls), "%s: call 1 conflicts with call 0 now", name)
			finish(a, 0)
			assert.Equal(t, []int{1}, start(a, calls), name)
		}
	}

	a, calls := plan.NewWaves(), []plan.Call{plan.Writes("a"), plan.Writes("a"), plan.Writes("b")}
	a.Submit(calls...)
	require.True(t, a.Start(0, calls[0]))
	finish(a, 0)
	calls[2] = plan.Writes("a")
	assert.Equal(t, []int{1}, start(a, calls), "call 2 leaves its wave, which ends")
}

func TestA8CallsCanBeSubmittedAtAnyTime(t *testing.T) {
	for name, open := range admissions {
		a, calls := open(), []plan.Call{plan.Writes("a"), plan.Writes("a"), plan.Reads("a")}
		for i, c := range calls {
			a.Submit(c)
			assert.Equal(t, i == 0, len(start(a, calls)) == 1, name)
		}
		finish(a, 0)
		assert.Equal(t, []int{1}, start(a, calls), name)
	}
}

func TestA9NoCallWaitsForOneThatWasSubmittedLater(t *testing.T) {
	calls := []plan.Call{plan.Writes("a"), plan.Writes("a"), plan.Free()}
	a := plan.NewWaves()
	a.Submit(calls[:2]...)
	assert.Equal(t, []int{0}, start(a, calls))
	a.Submit(calls[2])
	assert.Empty(t, start(a, calls), "in the current wave, the new call would hold up call 1")
	finish(a, 0)
	assert.Equal(t, []int{1, 2}, start(a, calls))
}

func TestFirstFitIsLikeItsDefinition(t *testing.T) {
	compare(t, plan.NewFirstFit, plantest.NewFirstFit, plantest.Unordered())
}

func TestBlockedDoesNotNameASkippedCall(t *testing.T) {
	a := plan.NewRolling()
	a.Submit(plan.Free(), plan.Free(), plan.Free())
	a.Settle(1)
	by, _ := a.Blocked(2)
	assert.Equal(t, "call 1 (order)", by.String())
}

func TestBlockedNamesTheCallAndTheReason(t *testing.T) {
	read, write := plan.Reads("a"), plan.Writes("a")
	for _, tt := range []struct {
		admission string
		calls     []plan.Call
		want      string // what the last call waits for
	}{
		{"keyed", []plan.Call{plan.Writes("b"), write, read}, "call 2 (write a)"},
		{"keyed", []plan.Call{read, read, write}, "call 2 (read a)"},
		{"keyed", []plan.Call{{}, read}, "call 1 (exclusive)"},
		{"keyed", []plan.Call{read, {}}, "call 1 (exclusive)"},
		{"waves", []plan.Call{write, read}, "call 1 (write a)"},
		{"rolling", []plan.Call{{}, plan.Free()}, "call 1 (exclusive)"},
		{"rolling", []plan.Call{write, read}, "call 1 (write a)"},
		{"rolling", []plan.Call{read, plan.Free()}, "call 1 (order)"},
		{"serial", []plan.Call{read, plan.Free()}, "call 1 (order)"},
		{"first-fit", []plan.Call{plan.Free(), write, plan.Free(), write}, "call 2 (write a)"},
	} {
		last := len(tt.calls) - 1
		for _, changes := range []bool{false, true} {
			a, submitted := admissions[tt.admission](), slices.Clone(tt.calls)
			if changes { // the reason follows the latest classification
				submitted[last] = plan.Call{}
			}
			a.Submit(submitted...)
			if changes {
				assert.False(t, a.Start(last, tt.calls[last]), tt.admission)
			}
			by, blocked := a.Blocked(last)
			assert.True(t, blocked, tt.admission)
			assert.Equal(t, tt.want, by.String(), "%s: %v", tt.admission, submitted)
		}
	}
}

func FuzzWaves(f *testing.F) {
	for i := range byte(100) {
		f.Add(sha3.SumSHAKE256([]byte{i}, 16384))
	}
	f.Fuzz(rapid.MakeFuzz(plantest.Property(plan.NewWaves, plantest.Like(plantest.NewWaves))))
}

// counting counts the events that only some histories have.
type counting struct {
	plan.Admission
	calls  []plan.Call
	events map[string]int
}

func (c *counting) Submit(calls ...plan.Call) {
	c.calls = append(c.calls, calls...)
	c.Admission.Submit(calls...)
}

func (c *counting) Start(i int, call plan.Call) bool {
	started := c.Admission.Start(i, call)
	if started && call.Exclusive() != c.calls[i].Exclusive() {
		c.events["changed claims"]++
	}
	return started
}

func (c *counting) Wait(i int) {
	c.events["waits"]++
	c.Admission.Wait(i)
}

// Rapid skips an input that ends before the property does, and the fuzzer would not say so.
func TestTheSeedsOfFuzzWavesAreWholeHistoriesOfEveryKind(t *testing.T) {
	events := map[string]int{}
	property := plantest.Property(func() plan.Admission { return &counting{Admission: plan.NewWaves(), events: events} })
	for i := range byte(100) {
		t.Run("seed", func(t *testing.T) {
			rapid.MakeFuzz(property)(t, sha3.SumSHAKE256([]byte{i}, 16384))
			events["whole"]++
		})
	}
	assert.Greater(t, events["whole"], 70)
	assert.Positive(t, events["changed claims"])
	assert.Positive(t, events["waits"])
}
