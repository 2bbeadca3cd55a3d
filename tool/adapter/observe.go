package adapter

import (
	"context"

	"github.com/keywave-go/keywave/exec"
)

// An Observer is called when the framework starts a call, which can then have to wait. It returns
// the context for the tool, and a function for the events of this call. Both functions must be
// quick and safe for concurrent use. The waits of other calls name this one as at.
type Observer func(ctx context.Context, c Call, at exec.Caller) (context.Context, func(Event))

// An Event is a step of a call: any number of [exec.Waiting], then [exec.Started] if the tool runs,
// and always [exec.Settled].
type Event struct {
	Step exec.Step
	Wait exec.Wait // with Waiting
	Err  error     // with Settled: why the call failed or did not run
}

// watch tells the observer about a call, and returns the function that reports its end.
func (o *Order) watch(ctx context.Context, c Call, index int) (context.Context, func(error)) {
	observer := o.guard.config.Observer
	if observer == nil {
		return ctx, func(error) {}
	}
	ctx, report := observer(ctx, c, exec.Caller{Lane: o.name, Call: index})
	o.watched.Store(index, report)
	return ctx, func(err error) { report(Event{Step: exec.Settled, Err: err}) }
}

func (o *Order) unwatch(index int) {
	if o.guard.config.Observer != nil { // even Delete allocates in a new sync.Map
		o.watched.Delete(index)
	}
}

func (o *Order) observe(e exec.Event) {
	if report, ok := o.watched.Load(e.Call); ok && (e.Step == exec.Waiting || e.Step == exec.Started) {
		report.(func(Event))(Event{Step: e.Step, Wait: e.Wait})
	}
}
