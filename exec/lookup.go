package exec

import (
	"context"
	"runtime/debug"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/keywave-go/keywave/plan"
)

// A look-up is the slow part of a classification, such as a query. Lanes and gates classify a call
// often, but repeat its look-up only if the answer can have changed.

// lookupOf returns the look-up that must run before the call is classified, or nil.
func (l *Lane) lookupOf(c *call, outdated bool) func(context.Context) {
	j, ok := c.job.(interface {
		Lookup(outdated bool) func(context.Context)
	})
	if !ok {
		return nil
	}
	l.calling(c.index, "Lookup")
	return j.Lookup(outdated)
}

// lookUp runs the look-ups that the calls need, as many at once as the limit allows.
func (l *Lane) lookUp(calls ...*call) {
	var lookups errgroup.Group
	defer lookups.Wait()
	lookups.SetLimit(min(l.limit, len(calls)))
	for _, c := range calls {
		lookup := l.lookupOf(c, c.needsLookup())
		if lookup == nil {
			continue
		}
		l.tracker.watch(&c.classification)
		lookups.Go(func() error {
			guarded(c.index, "Lookup", func() { lookup(c.ctx) }, func(panicked error) {
				if panicked != nil {
					l.CancelCall(c.index, panicked)
				}
			})
			return nil
		})
	}
}

// lookUpAgain repeats the look-up of c if it is outdated. Those of other calls that may start now run
// at the same time, because the lane waits for them.
func (l *Lane) lookUpAgain(c *call) {
	var others []*call
	if c.needsLookup() {
		others = slices.DeleteFunc(l.outdatedAndAdmitted(), func(other *call) bool { return other == c })
	}
	l.lookUp(append(others, c)...)
	for _, other := range others {
		// Until the call is planned with new claims, nobody notes the writes to them.
		l.calling(other.index, "Classify")
		other.outdated = !sameClass(other.class, other.job.Classify())
		other.lookedUpEarly = true
	}
}

func (l *Lane) outdatedAndAdmitted() (calls []*call) {
	l.calling(-1, "Admission")
	for _, c := range l.calls {
		if !c.needsLookup() || c.lookedUpEarly || c.state != waiting || len(calls) == l.limit {
			continue
		}
		if _, blocked := l.admission.Blocked(c.index); !blocked {
			calls = append(calls, c)
		}
	}
	return calls
}

// A placeLookup is the classifier of [Gate.ReserveContext] with its last answer.
type placeLookup struct {
	classify func(context.Context) (plan.Call, error)
	class    plan.Call
	err      error
	due      bool // the gate has asked for an answer that is missing or outdated
}

// lookedUp returns the last answer. If that is outdated, the call counts as exclusive, so that no
// other passes it before its own goroutine has repeated the look-up.
func (p *Place) lookedUp() plan.Call {
	if p.order.outdated {
		p.lookup.due = true
		return plan.Call{}
	}
	return p.lookup.class
}

func (p *Place) lookupIsDue() bool { return p.lookup != nil && p.lookup.due }

// lookUp calls the classifier without the lock of the gate.
func (p *Place) lookUp(ctx context.Context) (class plan.Call, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{Call: p.index, In: "Classify", Value: v, Stack: debug.Stack()}
		}
		if err != nil {
			class = plan.Call{}
		}
	}()
	p.unlocked(func() { class, err = p.lookup.classify(WithoutChecks(ctx)) })
	return class, err
}

// refreshLookup makes the look-up of a call that waits for its turn.
func (p *Place) refreshLookup(ctx context.Context) {
	g := p.gate
	missed := g.tracker.recordSettled(func() {
		class, err := p.lookUp(ctx)
		p.lookup.class, p.lookup.err = class, err
	})
	class := p.lookup.class
	outdates := func(settled classification) bool {
		return settled.writesTo(class) || settled.makesCallsBefore(p.index)
	}
	if slices.ContainsFunc(missed, outdates) {
		return // it is still due
	}
	p.lookup.due = false
	g.tracker.watch(p.order)
	changed := g.tracker.update(p.order, class)
	if changed {
		g.requeue()
	}
}

// watch notes that a look-up is up to date, until a call writes what it claims.
func (t *tracker) watch(c *classification) {
	if t.watched == nil {
		t.watched = map[*classification]bool{}
	}
	t.watched[c] = true
	c.outdated, c.doubtful = false, false
}

// recordSettled returns the calls that settle during a look-up. Which of them matter is known only
// from its answer.
func (t *tracker) recordSettled(lookup func()) (missed []classification) {
	if t.recorders == nil {
		t.recorders = map[*[]classification]bool{}
	}
	t.recorders[&missed] = true
	defer delete(t.recorders, &missed)
	lookup()
	return missed
}

// outdate notes which look-ups a call that has settled can have changed.
func (t *tracker) outdate(settled *classification) {
	for missed := range t.recorders {
		*missed = append(*missed, *settled)
	}
	if !isWriter(settled.class) && !settled.class.MakesCalls {
		return // spares a look at all watched calls
	}
	for c := range t.watched {
		if settled.makesCallsBefore(c.index) {
			c.doubtful = true
		}
		if settled.writesTo(c.class) {
			c.outdated = true
			delete(t.watched, c)
		}
	}
}

// writesTo reports whether the call writes something that another one claims.
func (c *classification) writesTo(other plan.Call) bool {
	return isWriter(c.class) && plan.Conflict(writesOf(c.class), other)
}

// makesCallsBefore reports whether the call comes before call i, and can write what its claims do
// not show.
func (c *classification) makesCallsBefore(i int) bool { return c.class.MakesCalls && c.index < i }
