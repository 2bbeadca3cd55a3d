package plan_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/plantest"
)

func tree(a plan.Access, key string) plan.Call {
	return plan.Call{ConcurrencySafe: true, Claims: []plan.Claim{{Key: key, Access: a, Tree: true}}}
}

// forMessages calls check with every message of three calls of a few kinds, and with random messages.
func forMessages(t *testing.T, check func(t require.TestingT, calls []plan.Call)) {
	kinds := []plan.Call{
		{}, plan.Free(), plan.Reads("src/a"), plan.Writes("src/a"), plan.Writes("src/b"), plan.Writes("src/a", "src/b"),
		tree(plan.Read, "src"), tree(plan.Write, "src"),
	}
	for _, a := range kinds {
		for _, b := range kinds {
			for _, c := range kinds {
				if check(t, []plan.Call{a, b, c}); t.Failed() {
					t.Fatalf("calls:\n%+v\n%+v\n%+v", a, b, c)
				}
			}
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		messages := rapid.SliceOfN(rapid.SliceOfN(anyCall, 1, 5), 0, 5).Draw(t, "calls")
		check(t, slices.Concat(messages...))
	})
}

func ordered(calls []plan.Call) [][]int  { return plan.Waves(plan.NewWaves(), calls...) }
func firstFit(calls []plan.Call) [][]int { return plan.Waves(plan.NewFirstFit(), calls...) }
func rolling(calls []plan.Call) [][]int  { return plan.Waves(plan.NewRolling(), calls...) }

// waveOf returns the wave of each call.
func waveOf(waves [][]int) map[int]int {
	of := map[int]int{}
	for w, wave := range waves {
		for _, i := range wave {
			of[i] = w
		}
	}
	return of
}

// forConflicts calls f with every two calls that conflict. Call i comes before call j.
func forConflicts(calls []plan.Call, f func(i, j int)) {
	for j := range calls {
		for i := range j {
			if plantest.Conflict(calls[i], calls[j]) {
				f(i, j)
			}
		}
	}
}

// Six calls of one message: Read(a), Read(b), Edit(c), Grep(*), Read(a), Stat(*). It is the published example of first-fit
// waves. There all keys are exclusive, so reads write their keys here.
func TestPublishedExample(t *testing.T) {
	calls := []plan.Call{plan.Writes("a"), plan.Writes("b"), {}, plan.Free(), plan.Writes("a"), plan.Free()}
	assert.Equal(t, [][]int{{0, 1, 3, 5}, {2}, {4}}, firstFit(calls))
	assert.Equal(t, [][]int{{0, 1}, {2}, {3, 4, 5}}, ordered(calls))

	// With keys that can be read, reads of one file share a wave.
	calls[0], calls[1], calls[4] = plan.Reads("a"), plan.Reads("b"), plan.Reads("a")
	assert.Equal(t, [][]int{{0, 1, 3, 4, 5}, {2}}, firstFit(calls))
	assert.Equal(t, [][]int{{0, 1}, {2}, {3, 4, 5}}, ordered(calls))
}

func TestP1EveryCallIsInOneWaveAndExclusiveCallsAreAlone(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		for _, waves := range [][][]int{ordered(calls), firstFit(calls)} {
			assert.Len(t, slices.Concat(waves...), len(calls))
			assert.Len(t, waveOf(waves), len(calls))
			for _, wave := range waves {
				exclusive := slices.ContainsFunc(wave, func(i int) bool { return calls[i].Exclusive() })
				assert.False(t, exclusive && len(wave) > 1, "%v", waves)
			}
		}
	})
}

func TestP2CallsOfAWaveDoNotConflict(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		for _, waves := range [][][]int{ordered(calls), firstFit(calls)} {
			wave := waveOf(waves)
			forConflicts(calls, func(i, j int) { assert.NotEqual(t, wave[i], wave[j], "wave of the calls %d and %d", i, j) })
		}
	})
}

func TestP3OrderedWavesKeepTheOrder(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		wave := waveOf(ordered(calls))
		forConflicts(calls, func(i, j int) {
			assert.Less(t, wave[i], wave[j], "waves of the calls %d and %d", i, j)
		})
	})
}

func TestP4OrderedWavesAreAsEarlyAsPossible(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		wave := waveOf(ordered(calls))
		earliest := make([]int, len(calls))
		forConflicts(calls, func(i, j int) { earliest[j] = max(earliest[j], wave[i]+1) })
		for j := range calls {
			assert.LessOrEqual(t, wave[j], earliest[j], "wave of call %d", j)
		}
	})
}

func TestP5FirstFitTakesTheFirstWaveWithoutAConflict(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		wave := waveOf(firstFit(calls))
		conflicts := map[[2]int]bool{} // of a call with an earlier one in a wave
		forConflicts(calls, func(i, j int) { conflicts[[2]int{j, wave[i]}] = true })
		for j := range calls {
			first := 0
			for conflicts[[2]int{j, first}] {
				first++
			}
			assert.Equal(t, first, wave[j], "wave of call %d", j)
		}
	})
}

func TestP6BothKindsOfWavesAreTheSameForPlainWrites(t *testing.T) {
	kinds := []plan.Call{plan.Free(), plan.Writes("a"), plan.Writes("b"), plan.Writes("a/b"), plan.Writes("c")}
	rapid.Check(t, func(t *rapid.T) {
		calls := rapid.SliceOfN(rapid.SampledFrom(kinds), 0, 20).Draw(t, "calls")
		assert.Equal(t, ordered(calls), firstFit(calls))
	})
}

func TestP7TheSameCallsGiveTheSameWaves(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		before := fmt.Sprint(calls)
		assert.Equal(t, ordered(calls), ordered(calls))
		assert.Equal(t, firstFit(calls), firstFit(calls))
		assert.Equal(t, before, fmt.Sprint(calls))
	})
}

func TestP8ACallDoesNotConflictWithItself(t *testing.T) {
	readAndWrite := plan.Call{ConcurrencySafe: true, Claims: []plan.Claim{
		{Key: "src/a", Access: plan.Read}, {Key: "src/a"}, {Key: "src", Tree: true}, {Key: "src/a/"},
	}}
	for name, open := range admissions {
		assert.Equal(t, [][]int{{0}}, plan.Waves(open(), readAndWrite), name)
		assert.Equal(t, [][]int{{0}, {1}}, plan.Waves(open(), readAndWrite, plan.Reads("src/a")), "%s: it writes the key", name)
		assert.Equal(t, [][]int{{0}, {1}}, plan.Waves(open(), plan.Reads("a", "/"), plan.Free()), "%s: an empty key", name)
	}
}

func TestP9KeysAreComparedNameByName(t *testing.T) {
	lib := tree(plan.Write, "lib")
	for key, conflict := range map[string]bool{
		"lib": true, "lib/": true, "lib/a": true, "lib/a/b": true, "lib//a": true,
		"library": false, "li": false, "lib.go": false, "/lib": false, "LIB": false, "a/lib": false,
	} {
		assert.Equal(t, conflict, len(ordered([]plan.Call{lib, plan.Reads(key)})) == 2, key)
		assert.Equal(t, conflict, len(firstFit([]plan.Call{plan.Reads(key), lib})) == 2, key)
	}
}

func TestP10ClaimsOfExclusiveCallsDoNotMatter(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		without := slices.Clone(calls)
		for i, c := range calls {
			if !c.ConcurrencySafe {
				without[i] = plan.Call{}
			}
		}
		assert.Equal(t, ordered(without), ordered(calls))
		assert.Equal(t, firstFit(without), firstFit(calls))
	})
}

func TestP11FirstFitChangesTheOrder(t *testing.T) {
	for name, calls := range map[string][]plan.Call{
		"around an exclusive call": {plan.Writes("a"), {}, plan.Writes("b")},
		"of a write and a read":    {plan.Reads("a"), plan.Writes("a"), plan.Reads("a")},
		"with two keys":            {plan.Writes("a"), plan.Writes("a", "b"), plan.Writes("b")},
		"with a tree":              {plan.Writes("src/a"), tree(plan.Write, "src"), plan.Writes("src/b")},
	} {
		assert.Equal(t, [][]int{{0, 2}, {1}}, firstFit(calls), name)
		assert.Equal(t, [][]int{{0}, {1}, {2}}, ordered(calls), name)
	}
}

func TestP12WithoutClaimsOrderedWavesAreThoseOfTheRollingPool(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		without := slices.Clone(calls)
		for i := range without {
			without[i].Claims = nil
		}
		assert.Equal(t, rolling(without), ordered(without))
	})
}

func TestNoPlanNeedsMoreWavesThanTheRollingPool(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		most := len(rolling(calls))
		assert.LessOrEqual(t, len(ordered(calls)), most)
		assert.LessOrEqual(t, len(firstFit(calls)), most)
		assert.LessOrEqual(t, len(plan.Waves(plan.NewKeyed(), calls...)), most)
	})
}

// A person who takes time to answer holds up only the calls that conflict.
func TestNextWaveDoesNotWaitForAnApproval(t *testing.T) {
	a, calls := plan.NewWaves(), []plan.Call{plan.Writes("a"), plan.Writes("b"), plan.Writes("b"), plan.Writes("a")}
	a.Submit(calls...)
	assert.Equal(t, []int{0, 1}, start(a, calls))
	a.Wait(0)
	assert.Empty(t, start(a, calls))
	a.Settle(1)
	assert.Equal(t, []int{2}, start(a, calls))
	a.Settle(2)
	assert.Empty(t, start(a, calls), "the last call conflicts with the one that waits")
	a.Settle(0)
	assert.Equal(t, []int{3}, start(a, calls))
}

func TestWavesAreThoseOfTheExamplesLoop(t *testing.T) {
	forMessages(t, func(t require.TestingT, calls []plan.Call) {
		assert.Equal(t, wavesByRule(calls), plan.Waves(plan.NewWaves(), calls...))
	})
}
