package plan_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/plantest"
)

// A call waits for the last earlier call in the queue that it conflicts with, also after other calls were removed.
func TestQueueKeepsConflictingCallsInOrder(t *testing.T) {
	type entry = *plan.Entry[int]
	rapid.Check(t, func(t *rapid.T) {
		var q plan.Queue[int]
		var entries []entry
		blocker := func(i int) (last entry) {
			for _, earlier := range entries[:i] {
				if plantest.Conflict(earlier.Call, entries[i].Call) {
					last = earlier
				}
			}
			return last
		}
		for range rapid.IntRange(0, 64).Draw(t, "removed before") { // the queue is tidied up from time to time
			q.Remove(q.Add(plan.Free(), -1))
		}
		added := 0
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				entries = append(entries, q.Add(anyCall.Draw(t, "call"), added))
				added++
			},
			"remove": func(t *rapid.T) {
				if len(entries) == 0 {
					t.Skip()
				}
				i := rapid.IntRange(0, len(entries)-1).Draw(t, "index")
				e, waiting := entries[i], slices.DeleteFunc(slices.Clone(entries), func(e entry) bool { return !e.Waits() })
				ready := q.Remove(e)
				entries = slices.Delete(entries, i, i+1)
				for i, other := range entries {
					if slices.Contains(ready, other) != (slices.Contains(waiting, other) && blocker(i) == nil) {
						t.Fatalf("call %d is among those that need not wait any more: %t", other.Value, slices.Contains(ready, other))
					}
				}
			},
			"": func(t *rapid.T) {
				for i, e := range entries {
					if want := blocker(i); e.Blocker() != want || e.Waits() != (want != nil) {
						t.Fatalf("call %d waits for %v, not for %v", e.Value, e.Blocker(), want)
					}
				}
			},
		})
	})
}

// When waiting calls are cancelled, those behind them still wait for the call that runs. This once took exponential time.
func TestQueueWithoutCancelledCalls(t *testing.T) {
	var q plan.Queue[int]
	var entries []*plan.Entry[int]
	for i := range 100 {
		entries = append(entries, q.Add(plan.Writes("from", "to"), i))
	}
	for _, e := range entries[1:99] {
		assert.Empty(t, q.Remove(e))
	}
	assert.Same(t, entries[0], entries[99].Blocker())
	assert.Equal(t, []*plan.Entry[int]{entries[99]}, q.Remove(entries[0]))
}

func TestQueueForgetsRemovedCalls(t *testing.T) {
	var q plan.Queue[int]
	memory := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	before := memory()
	first := q.Add(plan.Writes("a"), 0)
	for i := range 20_000 {
		q.Remove(q.Add(plan.Writes("a", fmt.Sprintf("dir/file%d", i)), i))
	}
	assert.Less(t, memory()-before, 1<<20, "bytes")
	assert.Empty(t, q.Remove(first))
}

// A model can write a key of any length.
func TestQueueTakesLongKeys(t *testing.T) {
	key := strings.Repeat("a/", 1<<19)
	var q plan.Queue[int]
	q.Add(plan.Writes(key), 0)
	assert.True(t, q.Add(plan.Reads(key+"/"), 1).Waits())
}

func TestARemovedEntryKeepsItsValue(t *testing.T) {
	var q plan.Queue[int]
	e := q.Add(plan.Writes("a"), 7)
	q.Remove(e)
	assert.Equal(t, 7, e.Value)
}
