package exec_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A service is random sessions that use all of the package at once: lanes, gates, look-ups,
// approvals, yielding, holds, slow hooks, groups, sub-agents, tenants, Detach and cancels.
type service struct {
	t        *testing.T
	sessions sync.WaitGroup
	tenants  [2]serviceTenant
	clock    atomic.Int64 // orders the starts and ends of bodies
	queries  gauge        // bodies of the tool "query", which makes no calls
	ordinary gauge        // bodies that need a shared permit
}

type serviceTenant struct {
	name      string
	running   scope
	customers [2]atomic.Int32 // by order; exclusive calls change them
}

// A level is where a message runs.
type level struct {
	*service
	tenant  *serviceTenant
	running *scope // the bodies that its calls must not overlap
	depth   int    // how many levels may follow
}

// dice are random numbers for one goroutine at a time.
type dice struct{ *rand.Rand }

func newDice(seed uint64) dice { return dice{rand.New(rand.NewPCG(seed, 0))} }

func (d dice) fork() dice       { return newDice(d.Uint64()) }
func (d dice) oneIn(n int) bool { return d.IntN(n) == 0 }

func pick[T any](d dice, from ...T) T { return from[d.IntN(len(from))] }

// nap sleeps for a time on either side of that for which a call may be parked.
func (d dice) nap(ctx context.Context) {
	_ = sleep(ctx, pick[time.Duration](d, 0, 0, 1, 30, 100, 150, 1000, 3000)*time.Millisecond)
}

// A mixedCall is a job, or the call of a gate.
type mixedCall struct {
	level
	tool              string
	class             plan.Call
	order             int // whose customer it looks up; -1: it has no look-up
	asks, isSlow      bool
	hooks, body, more dice

	lookedUp     bool
	lookupErr    error
	began, ended int64
}

func (lv level) newCall(d dice, isSlow bool) *mixedCall {
	c := &mixedCall{level: lv, order: -1, asks: d.oneIn(6), isSlow: isSlow, hooks: d.fork(), body: d.fork(), more: d.fork()}
	c.tool = pick(d, "", "", "query", "agent", "agent", "coder")
	if d.oneIn(4) {
		c.order = d.IntN(2)
		return c
	}
	c.class = pick(d, plan.Free(), plan.Reads("a"), plan.Writes("a"), plan.Writes("a", "c/0"), plan.Writes("c/1"),
		plan.ReadsTree("c"), plan.WritesTree("c"), plan.Call{}, plan.Call{MakesCalls: true}, subAgent, subAgent)
	return c
}

// uses returns what the call would use if it ran now.
func (c *mixedCall) uses() plan.Call {
	if c.order < 0 {
		return c.class
	}
	customer := c.tenant.customers[c.order].Load()
	return plan.Join(plan.Reads(fmt.Sprint("o/", c.order)), plan.Writes(fmt.Sprint("c/", customer)))
}

func (c *mixedCall) lookUp(ctx context.Context) (plan.Call, error) {
	class := c.uses()
	c.more.nap(ctx)
	if ctx.Err() != nil || c.more.oneIn(15) {
		return plan.Call{}, errTest
	}
	return class, nil
}

func (c *mixedCall) Run(ctx context.Context) exec.Outcome {
	class, inner := c.uses(), c.level
	c.began = c.clock.Add(1)
	defer func() { c.ended = c.clock.Add(1) }()
	if c.order >= 0 {
		assert.NoError(c.t, exec.CheckClaims(ctx, class), "the look-up is out of date")
	}
	if !class.MakesCalls {
		defer c.running.enter(c.t, class)()
		inner.running = new(scope)
	}
	if class.Exclusive() && !class.MakesCalls && c.running == &c.tenant.running {
		c.tenant.customers[c.body.IntN(2)].Store(c.body.Int32N(2))
	}
	if c.tool == "query" {
		c.queries.add(1)
		defer c.queries.add(-1)
	}
	if c.tool != "query" && c.depth > 0 && (class.MakesCalls || c.body.oneIn(3)) {
		inner.depth--
		inner.makeCalls(ctx, c.body)
	} else if !class.MakesCalls {
		c.ordinary.add(1)
		defer c.ordinary.add(-1)
	}
	c.body.nap(ctx)
	return exec.Outcome{}
}

func (lv level) makeCalls(ctx context.Context, d dice) {
	if d.oneIn(12) {
		detached, own, top := exec.Detach(ctx), d.fork(), lv
		top.running = &lv.tenant.running
		lv.sessions.Go(func() { top.message(detached, own) })
	}
	var messages sync.WaitGroup
	for range 1 + d.IntN(2) {
		own := d.fork()
		messages.Go(func() { lv.message(ctx, own) })
	}
	messages.Wait()
}

func (c *mixedCall) Tool() string        { return c.tool }
func (c *mixedCall) Classify() plan.Call { return c.class }

func (c *mixedCall) Lookup(outdated bool) func(context.Context) {
	if c.order < 0 || c.lookedUp && !outdated {
		return nil
	}
	return func(ctx context.Context) {
		c.class, c.lookupErr = c.lookUp(ctx)
		c.lookedUp = true
	}
}

func (c *mixedCall) hook() {
	if c.isSlow && c.hooks.oneIn(3) {
		c.hooks.nap(context.Background())
	}
}

func (c *mixedCall) Prepare(context.Context) (exec.Decision, error) {
	c.hook()
	switch {
	case c.lookupErr != nil:
		return exec.Refuse, nil
	case c.asks:
		return exec.Ask, nil
	}
	return exec.Proceed, nil
}

func (c *mixedCall) Approve(ctx context.Context) bool {
	c.more.nap(ctx)
	return !c.more.oneIn(5)
}

func (c *mixedCall) Settled(context.Context, exec.Outcome) error {
	c.hook()
	return nil
}

func (c *mixedCall) Commit(context.Context) error {
	c.hook()
	if c.hooks.oneIn(100) {
		return errTest
	}
	return nil
}

// message runs random calls, and checks that those that conflict have run in their order.
func (lv level) message(ctx context.Context, d dice, opts ...exec.Option) {
	if d.oneIn(8) {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, time.Duration(d.IntN(3000))*time.Millisecond)
		defer cancel()
	}
	opts = append(slices.Clip(opts), exec.Limit(1+d.IntN(4)))
	if d.oneIn(3) {
		opts = append(opts, exec.Observe(func(exec.Event) {}))
	}
	calls, isSlow := make([]*mixedCall, 1+d.IntN(5)), d.oneIn(2)
	for i := range calls {
		calls[i] = lv.newCall(d, isSlow)
	}
	pick(d, lv.inLane, lv.atGate)(ctx, d, calls, opts)

	// Another session can change what a call with a look-up uses, so its order is open.
	calls = slices.DeleteFunc(calls, func(c *mixedCall) bool { return c.order >= 0 || c.began == 0 })
	for i, first := range calls {
		for _, second := range calls[i+1:] {
			if plan.Conflict(first.class, second.class) {
				assert.Less(lv.t, first.ended, second.began, "%v before %v", first.class, second.class)
			}
		}
	}
}

func (lv level) inLane(ctx context.Context, d dice, calls []*mixedCall, opts []exec.Option) {
	l, err := exec.NewLane(ctx, append(opts, exec.Admit(pick(d, plan.NewKeyed, plan.NewWaves, plan.NewRolling)))...)
	if !assert.NoError(lv.t, err) {
		return
	}
	for together := range slices.Chunk(calls, 1+d.IntN(5)) {
		var jobs []exec.Job
		for _, c := range together {
			jobs = append(jobs, c)
		}
		_, _ = l.Submit(jobs...) // a Commit can have failed
		if d.oneIn(4) {
			d.nap(ctx)
		}
	}
	if d.oneIn(4) {
		d.nap(ctx)
		l.CancelCall(d.IntN(len(calls)), nil)
	}
	if err := wait(l); ctx.Err() == nil && !errors.Is(err, errTest) {
		assert.NoError(lv.t, err)
	}
}

func (lv level) atGate(ctx context.Context, _ dice, calls []*mixedCall, opts []exec.Option) {
	g := newGate(lv.t, append(opts, exec.Patience(time.Hour))...)
	var framework sync.WaitGroup
	for _, c := range calls {
		var p *exec.Place
		if c.order >= 0 {
			p = g.ReserveContext(c.tool, c.lookUp)
		} else {
			p = g.Reserve(c.tool, c.Classify)
		}
		framework.Go(func() { c.visit(ctx, p) })
	}
	framework.Wait()
}

// visit skips a place, or enters it once or more.
func (c *mixedCall) visit(ctx context.Context, p *exec.Place) {
	d := c.hooks
	d.nap(ctx)
	if d.oneIn(10) {
		p.Skip()
		return
	}
	yield := func(ctx context.Context) (context.Context, error) {
		return p.EnterYielding(ctx, pick(d, 0, 5*time.Second, math.MaxInt64))
	}
	for {
		enter := p.Enter
		if d.oneIn(6) {
			enter = yield
		}
		body, err := enter(ctx)
		if err != nil {
			assert.NotErrorIs(c.t, err, exec.ErrAbsent)
			assert.NotErrorIs(c.t, err, exec.ErrPaused)
			return
		}
		c.Run(body)
		if !d.oneIn(8) {
			p.Leave()
			return
		}
		p.Hold()
		d.nap(ctx)
	}
}

func runService(t *testing.T, d dice) {
	s := &service{t: t, tenants: [2]serviceTenant{{name: "A"}, {name: "B"}}}
	domain := exec.NewDomain()
	if d.oneIn(4) {
		domain = opaque{domain}
	}
	sizes := []int64{1 + d.Int64N(4), 2, 1 + d.Int64N(2), 1 + d.Int64N(2)}
	var permits []*semaphore.Weighted
	for _, size := range sizes {
		permits = append(permits, semaphore.NewWeighted(size))
	}
	opts := []exec.Option{exec.In(domain), byTenant, exec.StrictNesting(), exec.Shared(permits[0]),
		exec.Group(permits[1], "query"), exec.Group(permits[2], "agent"), exec.Group(permits[3], "coder")}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Hour)
	defer cancel()
	for range 2 + d.IntN(5) {
		tenant, own := &s.tenants[d.IntN(2)], d.fork()
		s.sessions.Go(func() { level{s, tenant, &tenant.running, 2}.message(as(ctx, tenant.name), own, opts...) })
	}
	s.sessions.Wait()

	assert.NoError(t, ctx.Err(), "the calls have hung")
	assert.LessOrEqual(t, s.ordinary.peak, int(sizes[0]))
	assert.LessOrEqual(t, s.queries.peak, 2)
	for i, size := range sizes {
		assert.True(t, permits[i].TryAcquire(size), "a permit is lost")
	}
	last, _ := domain.Enqueue(exec.Request{})
	_, blocked := last.Blocked()
	assert.False(t, blocked, "a lease is left")
	assert.Zero(t, exec.WaitsInGraph())
}

func TestE13RandomMixes(t *testing.T) {
	seeds := uint64(50)
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		seeds = 1000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runService(t, newDice(seed)) })
		})
	}
}
