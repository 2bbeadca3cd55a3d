package exec

import (
	"context"
	"runtime/debug"

	"github.com/keywave-go/keywave/exec/internal/stale"
	"github.com/keywave-go/keywave/plan"
)

// A placeLookup is the classifier of [Gate.ReserveContext] with its last answer. It needs the
// context of the call, so only the goroutine that is in Enter can run it.
type placeLookup struct {
	classify func(context.Context) (plan.Call, error)
	class    plan.Call // exclusive without an answer
	err      error
	answered bool // false: the look-up is due, and no later call passes this one
}

func (p *Place) lacksAnswer() bool { return p.lookup != nil && !p.lookup.answered }

// wantLookup asks the call to repeat its look-up, now or when it enters.
func (p *Place) wantLookup() {
	if p.lookup.answered {
		p.lookup.answered = false
		p.notify()
	}
}

// refreshLookup makes the look-up of a call that waits for its turn, and plans the call with it.
func (p *Place) refreshLookup(ctx context.Context) {
	g := p.gate
	p.lookUp(ctx)
	if g.tracker.Lookup(&p.order) != stale.Current {
		return // a call that has left meanwhile can have changed the answer, so it is still needed
	}
	p.lookup.answered = true
	changed := g.tracker.Update(&p.order, p.lookup.class)
	if changed && p.entry != nil {
		g.requeue()
	}
	g.plan()
	p.notify()
}

// lookUp calls the classifier without the lock of the gate, and keeps its answer.
func (p *Place) lookUp(ctx context.Context) {
	var class plan.Call
	var err error
	p.gate.tracker.BeginLookup(&p.order)
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{Call: p.Index(), In: "Classify", Value: v, Stack: debug.Stack()}
		}
		if err != nil {
			class = plan.Call{}
		}
		p.lookup.class, p.lookup.err = class, err
		p.gate.tracker.EndLookup(&p.order, class)
	}()
	p.unlocked(func() { class, err = p.lookup.classify(WithoutChecks(ctx)) })
}
