package exec

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/keywave-go/keywave/exec/internal/stale"
)

// A look-up is the slow part of a classification, such as a query. A lane classifies a call often,
// but repeats its look-up only if the answer can have changed (E20).

// lookupOf returns the look-up that must run before the call is classified, or nil.
func (l *Lane) lookupOf(c *call, outdated bool) func(context.Context) {
	j, ok := c.job.(interface {
		Lookup(outdated bool) func(context.Context)
	})
	if !ok {
		return nil
	}
	l.calling(c.Index, "Lookup")
	return j.Lookup(outdated)
}

func (l *Lane) needsLookup(c *call) bool { return l.tracker.Lookup(&c.Call) != stale.Current }

// lookUp runs the look-ups that the calls need, and tells the tracker their answers.
func (l *Lane) lookUp(calls ...*call) {
	start := time.Now()
	lookedUp := l.runLookups(calls)
	if len(lookedUp) > 0 {
		rounds := (len(lookedUp)-1)/l.limit + 1
		l.lookupTime = time.Since(start) / time.Duration(rounds)
	}
	for _, c := range lookedUp {
		l.calling(c.Index, "Classify")
		l.tracker.EndLookup(&c.Call, c.job.Classify())
	}
}

// runLookups runs as many at once as the limit allows, and returns the calls that had one.
func (l *Lane) runLookups(calls []*call) (lookedUp []*call) {
	var lookups *errgroup.Group // most calls need none
	for _, c := range calls {
		lookup := l.lookupOf(c, l.needsLookup(c))
		if lookup == nil {
			continue
		}
		if lookups == nil {
			lookups = new(errgroup.Group)
			lookups.SetLimit(min(l.limit, len(calls)))
			defer lookups.Wait() // also if the Lookup method of a later job panics
		}
		lookedUp = append(lookedUp, c)
		l.tracker.BeginLookup(&c.Call)
		lookups.Go(func() error {
			guarded(c.Index, "Lookup", func() { lookup(c.ctx) }, func(panicked error) {
				if panicked != nil {
					l.CancelCall(c.Index, panicked)
				}
			})
			return nil
		})
	}
	return lookedUp
}

// lookAhead is how many calls lookUpAgain looks through. All of them would take quadratic time.
const lookAhead = 64

// lookUpAgain repeats the look-up of c if it must be. The driver waits for that, so it repeats those
// of the next calls that the admission allows at the same time. A doubtful one is among them only if
// its call can start now, because the end of the next sub-agent would make it doubtful again.
func (l *Lane) lookUpAgain(c *call) {
	if !l.needsLookup(c) {
		l.lookUp(c) // the job can still ask for one, for example because its tool was replaced
		return
	}
	together := []*call{c}
	later := l.calls[c.Index-l.committed+1:]
	l.calling(-1, "Admission")
	for _, other := range later[:min(len(later), lookAhead)] {
		if other.state != waiting || len(together) == l.limit {
			continue
		}
		_, blocked := l.admission.Blocked(other.Index)
		verdict := l.tracker.Lookup(&other.Call)
		startsNow := l.active+len(together) < l.limit
		isDue := verdict == stale.Outdated || (verdict == stale.Doubtful && startsNow)
		if isDue && !blocked {
			together = append(together, other)
		}
	}
	l.lookUp(together...)
}

// preparesTooSlowly reports whether the lane must start no call until the last look-ups that run
// have returned. Their calls would lose their leases during its Prepare, and look up again.
// But the wait makes the look-ups serial. Unless they are much quicker than Prepare, that costs more.
func (l *Lane) preparesTooSlowly() bool {
	return l.lookingUp > 0 && l.lastPrepare >= max(maxParked, 2*l.lookupTime)
}
