package exec_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A setup is a few calls, each in a lane or at a gate of its own.
type setup struct {
	calls []smallCall
	sizes [3]int // by group
}

type smallCall struct {
	parent int // -1: none
	group  int // 0: none
	tenant int
	writes bool // the one key; otherwise it claims nothing
}

func (s setup) isAbove(above, i int) bool {
	parent := s.calls[i].parent
	return parent >= 0 && (parent == above || s.isAbove(above, parent))
}

// setupsOf returns all setups with two groups and two tenants. A forest has the parent of each call.
func setupsOf(forests ...[]int) (all []setup) {
	var extend func(parents []int, calls []smallCall)
	extend = func(parents []int, calls []smallCall) {
		if len(calls) == len(parents) {
			all = append(all, withSizes(calls)...)
			return
		}
		parent := parents[len(calls)]
		tenants := []int{0, 1}
		if parent >= 0 {
			tenants = []int{calls[parent].tenant}
		}
		for _, tenant := range tenants {
			for group := range 3 {
				for _, writes := range []bool{false, true} {
					extend(parents, append(slices.Clip(calls), smallCall{parent, group, tenant, writes}))
				}
			}
		}
	}
	for _, parents := range forests {
		extend(parents, nil)
	}
	return all
}

// withSizes returns the setups with all sizes at which the groups can be full. It leaves out those
// that differ from another one only by names, or by a group or a key that a single call uses.
func withSizes(calls []smallCall) (setups []setup) {
	var members [3]int
	var writers [2]int
	for _, c := range calls {
		if c.group == 2 && members[1] == 0 {
			return nil
		}
		members[c.group]++
		if c.writes {
			writers[c.tenant]++
		}
	}
	twoTenants := slices.ContainsFunc(calls, func(c smallCall) bool { return c.tenant == 1 })
	needlessTenant := twoTenants && (writers[0] == 0 || writers[1] == 0)
	if calls[0].tenant == 1 || needlessTenant || members[2] == 1 || writers[0]+writers[1] == 1 {
		return nil
	}
	for size := 1; size < members[1]; size++ {
		setups = append(setups, setup{calls, [3]int{1: size, 2: 1}})
	}
	return setups
}

type phase = int32

const (
	notSubmitted phase = iota
	submitted
	runs
	ended
)

// A moment is the state of a setup when nothing more happens by itself.
type moment struct {
	setup
	phases  []phase
	excused []bool // the call has passed its limit in a deadlock
}

// overLimit reports whether too many calls of a group run. A call and one below it count as one.
func (m moment) overLimit(group int) bool {
	runsInGroup := func(i int) bool { return m.phases[i] == runs && m.calls[i].group == group }
	used := 0
	for i := range m.calls {
		lends := false
		for j := range m.calls {
			lends = lends || runsInGroup(j) && m.isAbove(i, j)
		}
		if runsInGroup(i) && !lends {
			used++
		}
		if runsInGroup(i) && m.excused[i] {
			used--
		}
	}
	return group != 0 && used > m.sizes[group]
}

func (m moment) conflicts(i int) bool {
	for j, other := range m.calls {
		related := i == j || m.isAbove(i, j) || m.isAbove(j, i)
		sameKey := m.calls[i].writes && other.writes && m.calls[i].tenant == other.tenant
		if m.phases[j] == runs && sameKey && !related {
			return true
		}
	}
	return false
}

// hasChildIn reports whether a call that i has made is in one of the phases.
func (m moment) hasChildIn(i int, phases ...phase) bool {
	for j, c := range m.calls {
		if c.parent == i && slices.Contains(phases, m.phases[j]) {
			return true
		}
	}
	return false
}

// waitWouldEnd reports whether call i, which has just started, would have got its turn by waiting.
// It lets all calls end that can, within the limits.
func (m moment) waitWouldEnd(i int) bool {
	m.phases = slices.Clone(m.phases)
	m.phases[i] = submitted
	for range len(m.calls) {
		for j, before := range m.phases {
			if before != submitted && before != runs {
				continue
			}
			m.phases[j] = runs
			canStart := before == runs || !m.overLimit(m.calls[j].group) && !m.conflicts(j)
			m.phases[j] = before
			if canStart && !m.hasChildIn(j, submitted, runs) {
				m.phases[j] = ended
			}
		}
	}
	return m.phases[i] == ended
}

// possibleEvents returns the calls that can be submitted or can end.
func (m moment) possibleEvents() (calls []int) {
	for i, c := range m.calls {
		canBegin := m.phases[i] == notSubmitted && (c.parent < 0 || m.phases[c.parent] == runs)
		canEnd := m.phases[i] == runs && !m.hasChildIn(i, notSubmitted, submitted, runs)
		if canBegin || canEnd {
			calls = append(calls, i)
		}
	}
	return calls
}

// advanceTo checks the calls that have started since the moment before.
func (m *moment) advanceTo(phases []phase) error {
	before := m.phases
	m.phases = phases
	for i, c := range m.calls {
		started := before[i] != runs && phases[i] == runs
		if started && m.conflicts(i) {
			return fmt.Errorf("call %d overlaps a conflicting one", i)
		}
		if started && m.overLimit(c.group) && !m.waitWouldEnd(i) {
			m.excused[i] = true
		}
	}
	if m.overLimit(1) || m.overLimit(2) {
		return fmt.Errorf("a limit is exceeded without a deadlock: %v", phases)
	}
	return nil
}

// A calm is a state in which no call waits and none has passed its limit, so that it does not
// matter how it has come about.
type calm struct {
	phases [5]phase
	free   [3]int // permits, by group
}

func (m moment) calm(groups [3]*semaphore.Weighted) (c calm, isCalm bool) {
	if slices.Contains(m.phases, submitted) || slices.Contains(m.excused, true) {
		return c, false
	}
	copy(c.phases[:], m.phases)
	for i, group := range groups {
		for group.TryAcquire(1) {
			c.free[i]++
		}
		group.Release(int64(c.free[i]))
	}
	return c, true
}

// play runs a setup. At each step, choose picks one of the possible events. It stops at a calm
// that other events have led to before, according to firstWay.
func (s setup) play(t *testing.T, w way, choose func(events int) int, firstWay map[calm]string) error {
	n := len(s.calls)
	opts := []exec.Option{exec.In(exec.NewDomain()), byTenant}
	var groups [3]*semaphore.Weighted
	for i, size := range s.sizes {
		groups[i] = semaphore.NewWeighted(int64(size))
	}
	opts = append(opts, exec.Group(groups[1], "1"), exec.Group(groups[2], "2"))
	var sessions sync.WaitGroup
	defer sessions.Wait()
	root, cancel := context.WithCancel(t.Context())
	defer cancel()
	m := moment{s, make([]phase, n), make([]bool, n)}
	phases, bodies, ends := make([]atomic.Int32, n), make([]context.Context, n), make([]chan struct{}, n)

	submit := func(i int) {
		c := s.calls[i]
		call := work{tool: fmt.Sprint(c.group), class: plan.Free(), body: func(ctx context.Context) error {
			bodies[i] = ctx
			phases[i].Store(runs)
			select {
			case <-ends[i]:
			case <-root.Done():
			}
			phases[i].Store(ended)
			return nil
		}}
		if c.writes {
			call.class = plan.Writes("k")
		} else if m.hasChildIn(i, notSubmitted) {
			call.class = subAgent
		}
		ctx := as(root, fmt.Sprint(c.tenant))
		if c.parent >= 0 {
			ctx = bodies[c.parent]
		}
		ends[i] = make(chan struct{})
		phases[i].Store(submitted)
		sessions.Go(func() { _ = w.one(ctx, call, opts...) })
	}
	history := ""
	for range 2 * n {
		events := m.possibleEvents()
		if len(events) == 0 {
			return fmt.Errorf("after the events of calls %s, the calls hang", history)
		}
		i := events[choose(len(events))]
		history += fmt.Sprint(i)
		if m.phases[i] == notSubmitted {
			submit(i)
		} else {
			close(ends[i])
		}
		synctest.Wait()
		now := make([]phase, n)
		for i := range now {
			now[i] = phases[i].Load()
		}
		if err := m.advanceTo(now); err != nil {
			return fmt.Errorf("after the events of calls %s: %w", history, err)
		}
		if c, isCalm := m.calm(groups); isCalm {
			firstWay[c] = cmp.Or(firstWay[c], history)
			if firstWay[c] != history {
				break
			}
		}
	}
	return nil
}

// inEveryOrder calls play until it has made every sequence of choices, and returns how often.
func inEveryOrder(play func(choose func(n int) int)) (orders int) {
	type choice struct{ taken, of int }
	var path []choice
	for orders == 0 || len(path) > 0 {
		step := 0
		play(func(n int) int {
			if step == len(path) {
				path = append(path, choice{0, n})
			}
			step++
			return path[step-1].taken % n // the scheduler can make another call win than last time
		})
		orders++
		for len(path) > 0 && path[len(path)-1].taken+1 == path[len(path)-1].of {
			path = path[:len(path)-1]
		}
		if len(path) > 0 {
			path[len(path)-1].taken++
		}
	}
	return orders
}

// These are all setups of four calls with two levels of nesting. Those with fewer calls are among
// them, because the other calls can come last.
func TestE11ALimitGivesWayOnlyInADeadlock(t *testing.T) {
	setups := setupsOf([]int{-1, -1, -1, -1}, []int{-1, 0, -1, -1}, []int{-1, 0, -1, 2}, []int{-1, 0, 0, -1},
		[]int{-1, 0, 1, -1}, []int{-1, 0, 0, 0}, []int{-1, 0, 1, 0}, []int{-1, 0, 1, 1})
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		playAll(t, setups, 1)
	} else {
		playAll(t, setups, 101)
	}
}

// It takes a fifth call for a cycle that ends by itself: that call has a permit or a key, and runs.
func TestE11ALimitHoldsInACycleThatEndsByItself(t *testing.T) {
	playAll(t, []setup{{
		calls: []smallCall{{parent: -1, group: 1}, {parent: 0, group: 2}, {parent: -1, group: 2}, {parent: 2, group: 1}, {parent: -1, group: 1}},
		sizes: [3]int{1: 2, 2: 1},
	}, {
		calls: []smallCall{{parent: -1, group: 1}, {parent: 0, writes: true}, {parent: -1, tenant: 1, writes: true},
			{parent: 2, tenant: 1, group: 1}, {parent: -1, writes: true}},
		sizes: [3]int{1: 1, 2: 1},
	}}, 1)
}

// playAll plays every n-th setup in every order. Lanes and gates take turns: they share the code
// that takes claims and permits.
func playAll(t *testing.T, setups []setup, n int) {
	orders := 0
	for i := 0; i < len(setups) && !t.Failed(); i += n {
		synctest.Test(t, func(t *testing.T) {
			w, firstWay := []way{atGate, inLane}[i%2], map[calm]string{}
			orders += inEveryOrder(func(choose func(int) int) {
				if !t.Failed() {
					assert.NoError(t, setups[i].play(t, w, choose, firstWay), "%+v", setups[i])
				}
			})
		})
	}
	t.Logf("%d setups, %d orders played", len(setups), orders)
}
