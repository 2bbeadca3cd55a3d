package tool

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/asynccall"
)

// An Async runs the calls of a model that goes on writing while earlier calls are still running, as
// it does with the async tools of OpenAI and Anthropic. A call waits for each earlier call that it
// conflicts with, whichever message that came in. Any other call starts at once, within the limits,
// and each result is available as soon as its call has ended. Every call gets exactly one result,
// which has passed the pipeline's Review and Budget as in [Pipeline.Run].
//
// Create one for each conversation with [Pipeline.OpenAsync], and always close it. Its methods are
// safe for concurrent use. Package harness/sdks has a whole loop for each of the two providers.
//
// # What holds up other calls
//
// An exclusive call waits for all earlier calls, and all later calls wait for it. A call is also
// exclusive if its tool declares nothing, if its classification fails, or if a claim has an empty
// key. Even if such a call times out or is cancelled, the later calls wait until those before it
// have ended. So declare every tool. If the model has tools with which it waits for its calls or
// cancels them, answer those yourself instead of passing them to Start.
//
// A call with invalid arguments or an unknown tool holds up nobody, and waits only for earlier
// exclusive calls. So a call that adds tools for later calls must be exclusive.
//
// Slow calls can fill the [exec.Limit]. Put their tools into an [exec.Group] that is smaller.
//
// While a look-up, the Policy, the Review or Observe runs, no other call starts or gets its result,
// so keep those quick. Approve may take long, but the questions of a session are still asked one at
// a time. A look-up can run while an earlier call does, even an exclusive one, so the data that it
// reads must be safe for concurrent use.
//
// # Differences from Run
//
// The Review sees the results, and Observe the stage [Committed], in the order in which the calls
// end. The calls of a message also share [Budget].Message in that order. [Invocation].Index counts
// the calls of the whole conversation. [Spec.Timeout] includes the wait for earlier messages, so
// prefer RunTimeout.
//
// With [Pipeline.SkipDependents], a failed change skips the conflicting changes of every message
// that was started before Wait returned that failure. A skipped change counts as a failure of its
// own. A failed read skips nothing, so let a check such as a test write the key that it guards.
// Questions do not keep the model's order, because one would then wait for unrelated slow calls.
// So a rejection withdraws an earlier "always" only from those later calls of its message that have
// not started yet.
//
// A question cannot be postponed. If Approve returns [ErrPending], the call ends with
// [ApprovalUnavailable].
//
// # Memory
//
// An Async forgets a call once Wait has returned its result, and all earlier calls and all other
// calls of its message have ended. While a slow call runs, it therefore keeps the later calls with
// their results. Nothing is stored, so the calls end with the process.
type Async struct {
	id       uint64          // unique in the process
	outer    *asynccall.Call // whose body has opened this Async, or nil
	lane     *Lane
	setbacks []setback // only the goroutine that drives the lane uses them

	ended   chan struct{} // is closed when the lane has ended, and every call has its result
	laneErr error         // is set before that

	mu       sync.Mutex
	open     map[string]*asyncJob // by ID: the calls whose results have not been returned
	ready    []Finished           // those of them that have ended, in that order
	returned int                  // how many results have been returned
	changed  chan struct{}        // is closed and replaced when ready changes
	closed   bool
}

// conversations counts the Asyncs of this process.
var conversations atomic.Uint64

// Finished is a call of an [Async] that has ended, with its final result.
type Finished struct {
	Call   Call
	Result Result
}

// OpenAsync returns an [Async] for one conversation. Cancelling ctx stops its calls, so ctx should
// last as long as the conversation does, and not only for one request.
//
// The options are those of [Run], except that the admission is always [plan.NewKeyed]. OpenAsync
// refuses any other admission, [exec.Flush], the modes [AskFirst] and [AskInOrder], and tools that
// are [Spec.External]. If such a tool is added later, its calls are [NotRun].
func (p *Pipeline) OpenAsync(ctx context.Context, t Tools, opts ...exec.Option) (*Async, error) {
	l, err := p.Open(ctx, t, append([]exec.Option{exec.Admit(plan.NewKeyed)}, opts...)...)
	if err != nil {
		return nil, err
	}
	if err := checkAsync(l); err != nil {
		_ = l.Close() // it has no calls
		return nil, fmt.Errorf("open async: %w", err)
	}
	// The lane reads this only for a job, and none has been submitted yet.
	l.cannotPostpone = "an async call cannot be postponed, so the host must wait for the answer"

	a := &Async{
		id:      conversations.Add(1),
		outer:   asynccall.Of(ctx),
		lane:    l,
		ended:   make(chan struct{}),
		open:    map[string]*asyncJob{},
		changed: make(chan struct{}),
	}
	go a.awaitLane()
	return a, nil
}

// Start adds the calls of a message, and does not wait for them. It assumes that the model had read
// all results that Wait has returned so far when it wrote the message.
//
// Each call needs an ID that no other open call has. Otherwise, or after Close, Start returns an
// error and adds none of the calls.
//
// In all other cases, every call gets a result. If the context of OpenAsync is done, it says that the
// call did not run. The same holds once Observe has failed or a body has been abandoned (see
// [exec.GracePeriod]), but then Start also returns that error. No call of this Async will run
// again, so close it, give the model the results, and open another.
func (a *Async) Start(calls []Call) error {
	// Holding the lock until the lane has the jobs keeps Close from coming in between, and keeps
	// awaitLane from missing them.
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return fmt.Errorf("start: %w", exec.ErrClosed)
	}
	if err := a.checkIDs(calls); err != nil {
		return fmt.Errorf("start: %w", err)
	}
	stopped := a.lane.stopped.Load() // before Submit, so that it is never an error of these calls
	jobs, err := a.submit(calls)
	for _, j := range jobs {
		a.open[j.written.ID] = j
		if err != nil { // the lane has failed, and has not taken the job
			a.finish(j, j.undelivered(err))
		}
	}
	if err == nil && stopped != nil {
		return *stopped
	}
	return err
}

// checkIDs is called with the lock held.
func (a *Async) checkIDs(calls []Call) error {
	inMessage := map[string]bool{}
	for i, c := range calls {
		switch {
		case c.ID == "":
			return fmt.Errorf("call %d has no ID, and a late result needs one", i+1)
		case inMessage[c.ID] || a.open[c.ID] != nil:
			return fmt.Errorf("call %d has the ID %.100q, which another open call has too", i+1, c.ID)
		}
		inMessage[c.ID] = true
	}
	return nil
}

// Wait returns the new results, in the order in which their calls have ended. Each result is
// returned only once. Wait blocks while there is no new result, or while one of the given calls has
// not ended. It never blocks if [Async.Len] is 0.
//
// When ctx is done, Wait returns the results that there are, which may be none. That cancels no
// call. So a ctx that is already done collects results without waiting.
func (a *Async) Wait(ctx context.Context, calls ...Call) []Finished {
	a.mu.Lock()
	defer a.mu.Unlock()
	for ctx.Err() == nil && a.mustWait(calls) {
		changed := a.changed // read with the lock held, so that no change is missed
		a.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		a.mu.Lock()
	}
	return a.take()
}

// mustWait is called with the lock held.
func (a *Async) mustWait(calls []Call) bool {
	if len(a.ready) == 0 {
		return len(a.open) > 0
	}
	return slices.ContainsFunc(calls, func(c Call) bool {
		j := a.open[c.ID]
		return j != nil && !j.timing.HasResult()
	})
}

// Cancel cancels the open call with this ID, and does not wait. If the call is queued or waits for
// an approval, it never starts, and its result is [NotRun]. If it is running, its context is
// cancelled, and its result says that it may have had an effect. Wait returns that result like any
// other. The model reads the cause in it, which is [context.Canceled] if you pass nil. Cancel does
// nothing if the ID is unknown, or if the call has ended.
//
// With [Pipeline.SkipDependents], a cancelled change counts as failed. Otherwise the calls that
// were waiting for it can now start. So to cancel several calls, begin with the one that was added
// last. Even then, a call that lacks only a place in a limit can take that of a cancelled call
// before its own cancel comes. A call whose look-up the cancel interrupts has unknown claims, and
// so counts as exclusive.
//
// If the body outlasts the [exec.GracePeriod], it is abandoned, and no other call of this Async
// starts any more: see [Async.Start].
func (a *Async) Cancel(id string, cause error) {
	// Start holds the lock until the lane has its jobs, so the lane knows any job that is found here.
	a.mu.Lock()
	j := a.open[id]
	a.mu.Unlock()
	if j != nil {
		a.lane.Cancel(j.index, cause)
	}
}

// Len returns the number of open calls: those whose results have not been returned yet.
func (a *Async) Len() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.open)
}

// Close waits until all calls have ended, and returns the results that Wait has not returned. To
// stop the calls instead, first cancel the context of OpenAsync. Close then returns the cause, but
// the results are still complete: give them to the model if the conversation continues. The same
// holds for any other error.
func (a *Async) Close() ([]Finished, error) {
	a.mu.Lock()
	a.closed = true
	a.mu.Unlock()
	a.lane.lane.Close()
	<-a.ended

	a.mu.Lock()
	defer a.mu.Unlock()
	return a.take(), a.laneErr
}

// awaitLane waits for the end of the lane. If that has failed, some calls have no result, and the
// host may be waiting for them in Wait.
func (a *Async) awaitLane() {
	defer close(a.ended)
	a.laneErr = a.lane.Wait()

	a.mu.Lock()
	defer a.mu.Unlock()
	byIndex := func(x, y *asyncJob) int { return x.index - y.index }
	for _, j := range slices.SortedFunc(maps.Values(a.open), byIndex) {
		if !j.timing.HasResult() {
			a.finish(j, j.undelivered(a.laneErr))
		}
	}
}

// finish gives a call its final result. It is called with the lock held.
func (a *Async) finish(j *asyncJob, r Result) {
	j.timing.End(a.returned + len(a.ready))
	a.ready = append(a.ready, Finished{j.written, r})
	a.announce()
}

// take removes the results that are ready. It is called with the lock held.
func (a *Async) take() []Finished {
	taken := a.ready
	if len(taken) == 0 {
		return nil
	}
	for _, f := range taken {
		delete(a.open, f.Call.ID)
	}
	a.ready = nil
	a.returned += len(taken)
	a.announce() // another Wait may now have no open call left
	return taken
}

// announce wakes all calls of Wait. It is called with the lock held.
func (a *Async) announce() {
	close(a.changed)
	a.changed = make(chan struct{})
}
