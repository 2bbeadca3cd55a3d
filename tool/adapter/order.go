package adapter

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

// ErrResult is what an adapter reports when a tool has marked its result as a failure.
var ErrResult = errors.New("the result of the tool is a failure")

var errPanic = errors.New("the tool panicked")

// An Order holds the calls of one message or connection. It is for a loop with a tool type of its
// own, and for adapters. Call [Order.Expect] where the order of the calls is visible, and
// [Order.Run] around each tool. It is safe for concurrent use, and needs no Close.
//
// A call takes the first expected place that has its id, name and arguments. An id that no other
// call has is enough, because a framework may repair arguments. Name and arguments are enough if
// one side has no id. Calls that are equal in all three can therefore get each other's results,
// but their effects are in order. Arguments are compared as JSON values, with all digits of their
// numbers.
//
// A call without a place, such as a retry, is kept apart from conflicting calls but has no order.
type Order struct {
	guard   *Guard
	gate    *exec.Gate
	name    string
	watched sync.Map // from the index of a place to its func(Event), while it enters

	mu       sync.Mutex
	expected []*place
	held     []*inputRequest
}

type place struct {
	*exec.Place
	order      *Order                         // whose gate has the place
	call       atomic.Pointer[Call]           // the gate can classify it while the arguments are replaced
	classified atomic.Pointer[classification] // the last one, or nil
	sharedID   bool
	arguments  string // in canonical form; indexByArguments sets it at its first use
}

// NewOrder returns an Order without calls.
func (g *Guard) NewOrder() *Order { return g.newOrder() }

func (g *Guard) newOrder(overrides ...exec.Option) *Order {
	o := &Order{guard: g, name: fmt.Sprintf("message %s-%d", g.name, g.orders.Add(1))}
	opts := append(slices.Concat(g.config.Options, overrides), exec.Name(o.name))
	if g.config.Observer != nil {
		opts = append(opts, exec.Observe(o.observe))
	}
	o.gate, _ = exec.NewGate(opts...) // New has checked the options
	return o
}

// Expect gives calls the next places. Each must later run or be skipped. Otherwise, calls that
// conflict with it fail with [exec.ErrAbsent], after 10 seconds in which no call of the Order runs,
// or the time of [exec.Patience]. If it comes after such a call has passed it, it fails with
// [exec.ErrOvertaken] instead of overwriting newer data. A call whose claims need its context, for
// a [ContextFunc] or a path with RootContext, conflicts with all later calls until it comes.
func (o *Order) Expect(calls ...Call) {
	for _, c := range calls {
		p := o.reserve(c)
		o.mu.Lock()
		for _, other := range o.expected {
			if other.call.Load().ID == c.ID {
				p.sharedID, other.sharedID = true, true
			}
		}
		o.expected = append(o.expected, p)
		o.mu.Unlock()
	}
}

func (o *Order) reserve(c Call) *place {
	g := o.guard
	p := &place{order: o}
	p.call.Store(&c)
	if g.config.rule(c.Name).Immediate {
		// Alone in a gate and a domain it waits for nothing, yet its tenant and claims are checked.
		p.order = g.newOrder(exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(math.MaxInt64)))
	}
	if g.config.needsContext(c.Name) {
		p.Place = p.order.gate.ReserveContext(c.Name, func(ctx context.Context) (plan.Call, error) {
			return g.classifyForGate(ctx, *p.call.Load())
		})
		return p
	}
	classify := p.classify
	if g.config.hasFixedClaims(c.Name) {
		classify = p.lastClassification // the gate asks three times or more
	}
	p.Place = p.order.gate.Reserve(c.Name, func() plan.Call { return classify(context.Background()).class })
	return p
}

// Skip gives up the place of a call that the framework will not run, if it still has one.
func (o *Order) Skip(c Call) {
	p := o.take(c)
	if p == nil {
		p = o.takeHeld(func(r *inputRequest) bool { return r.place.call.Load().ID == c.ID })
	}
	if p != nil {
		p.Skip()
	}
}

// take removes the place of c from the expected ones. It returns nil if there is none.
func (o *Order) take(c Call) *place {
	o.mu.Lock()
	defer o.mu.Unlock()
	i := slices.IndexFunc(o.expected, func(p *place) bool {
		return c.ID != "" && p.call.Load().ID == c.ID && !p.sharedID
	})
	if i < 0 {
		i = o.indexByArguments(c)
	}
	if i < 0 {
		return nil
	}
	p := o.expected[i]
	o.expected = slices.Delete(o.expected, i, i+1)
	return p
}

// indexByArguments returns the first expected place with the name and the arguments of c, or -1.
// One with the same id comes before one where a side has none.
func (o *Order) indexByArguments(c Call) int {
	arguments := canonical.Arguments(c.Arguments)
	withoutID := -1
	for i, p := range o.expected {
		e := p.call.Load()
		if p.arguments == "" {
			p.arguments = canonical.Arguments(e.Arguments)
		}
		switch {
		case e.Name != c.Name || p.arguments != arguments:
		case e.ID == c.ID:
			return i
		case withoutID < 0 && (e.ID == "" || c.ID == ""):
			withoutID = i
		}
	}
	return withoutID
}

// Run waits for the turn of c, and calls body. It returns the error of body, except [ErrResult], or
// why body was not called. Retries keep their place if body makes them.
//
// The next conflicting call can start as soon as body returns. So the result must have nothing that
// a later call changes: copy or encode the tool's own state within body.
//
// If the framework has interrupted the tool and will run it again, body must return an error that
// wraps [exec.ErrPaused]. For later calls that conflict with it, Run then returns ErrPaused too. To
// resume, expect all these calls in a new Order.
func (o *Order) Run(ctx context.Context, c Call, body func(context.Context) error) error {
	ctx, leave, err := o.Enter(ctx, c)
	if err != nil {
		return err
	}
	err = errPanic
	defer func() { leave(err) }()
	if err = body(ctx); err == ErrResult {
		return nil
	}
	return err
}

// Enter is the first half of [Order.Run], for a tool that ends in another hook or goroutine. Unless
// there is an error, run the tool with the returned context, and call leave once when it has ended.
func (o *Order) Enter(ctx context.Context, c Call) (_ context.Context, leave func(error), err error) {
	ctx, facts := hint.Take(ctx)
	p := o.placeFor(c, facts)
	c.Name = p.call.Load().Name // the hook around the tool may show an alias
	p.call.Store(&c)
	ctx, end := p.order.watch(ctx, c, p.Index())
	defer p.order.unwatch(p.Index())

	release := func() {}
	if facts.FromClient {
		ctx, release, err = p.enterFromClient(ctx, facts)
	} else {
		ctx, err = p.enter(ctx, facts)
	}
	if err != nil {
		release()
		end(err)
		return nil, nil, err
	}
	if !facts.FromClient {
		o.guard.agents.add(&c)
	}
	return ctx, func(err error) {
		defer o.leave(p, err)
		o.guard.agents.remove(&c)
		release()
		end(err) // before the next call starts
	}, nil
}

// placeFor returns the place in which a call enters.
func (o *Order) placeFor(c Call, facts hint.Facts) *place {
	if facts.Repeat {
		if first := o.takeRepeated(c); first != nil {
			o.Skip(c) // the place that the repeat got as a new request
			return first
		}
	}
	if expected := o.take(c); expected != nil {
		return expected
	}
	// In the last place of o, it could wait for calls that the framework starts only after it.
	return o.guard.NewOrder().reserve(c)
}

// leave ends a call whose body has returned err.
func (o *Order) leave(p *place, err error) {
	hasOrder := p.order == o
	switch {
	case errors.Is(err, hint.ErrInputRequired) && hasOrder:
		o.holdForInput(p)
	case errors.Is(err, exec.ErrPaused):
		p.Pause()
	default:
		p.Leave()
	}
}
