package service

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/keywave-go/keywave/harness/internal/hooks"
	"github.com/keywave-go/keywave/tool"
)

const (
	leaseTime     = 15 * time.Second
	renewInterval = leaseTime / 3 // also bounds one attempt to write
	pollInterval  = 100 * time.Millisecond
	maxPause      = 2 * time.Second // between two attempts; short beside the lease

	// outageTime is how long a request tries to store its results, which nobody else has. That can
	// outlast its lease, because the version keeps a late write from replacing a newer one.
	outageTime = 5 * time.Minute
)

var (
	errTaken      = errors.New("another request has taken over the conversation")
	errUnreadable = errors.New("it cannot be read")
)

// A request is one use of a conversation. It reads the state, and if it has work to do, acquires
// the lease, records what the calls do, and releases the lease.
//
// The lease only says when to stop waiting for a request. What keeps a call from running twice is
// the version: every write replaces exactly the state that its request has last seen.
type request struct {
	id     string // random
	store  Store
	key    key
	outer  *request // in whose hook or body this one is made, or nil
	grants *hooks.Grants

	client   context.Context         // as the host has passed it
	cancel   context.CancelCauseFunc // stops the calls
	renewing sync.WaitGroup

	// While the request holds the lease, its calls and the renewal use these at the same time.
	// mu is held during a write, so that an older state cannot overtake a newer one.
	mu      mutex
	state   state
	version int64
	phase   phase
	done    chan struct{} // is closed to end the renewal
}

// A mutex is a channel with room for one value. It is held while a write waits for its next
// attempt, and under testing/synctest, a wait for a sync.Mutex would stop the clock.
type mutex chan struct{}

func (m mutex) Lock()   { m <- struct{}{} }
func (m mutex) Unlock() { <-m }

type phase int

const (
	reading phase = iota
	holding
	released
)

// context returns the context for the work of the request. It has the deadline of ctx, but not its
// cancel: a client that hangs up must not stop a payment halfway.
func (r *request) context(ctx context.Context) (_ context.Context, stop func()) {
	r.client = ctx
	deadline, hasDeadline := ctx.Deadline()
	ctx = context.WithoutCancel(ctx)
	stopTimer := func() {}
	if hasDeadline {
		ctx, stopTimer = context.WithDeadline(ctx, deadline)
	}
	ctx, r.cancel = context.WithCancelCause(ctx)
	return ctx, func() {
		r.cancel(nil)
		stopTimer()
	}
}

func (r *request) acquired() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.phase != reading
}

func (r *request) holdsLease() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.phase == holding
}

// acquire stores the state with a lease. If it succeeds, release must follow.
func (r *request) acquire(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.phase = holding
	if err := r.writePatiently(ctx); err != nil {
		r.phase = reading
		return err
	}
	r.done = make(chan struct{})
	r.renewing.Go(func() { r.renew(ctx) })
	return nil
}

// renew keeps the lease until release.
func (r *request) renew(ctx context.Context) {
	ticker := time.NewTicker(renewInterval)
	defer ticker.Stop()
	for {
		select {
		case <-r.done:
			return
		case <-ticker.C:
		}
		r.mu.Lock()
		err := r.write(ctx)
		r.mu.Unlock()
		if errors.Is(err, errTaken) { // the model is told that the calls were interrupted
			r.cancel(err)
			return
		}
	}
}

// record keeps in the state what would be the result of a call if the process died now.
func (r *request) record(ctx context.Context, e tool.Event) error {
	if e.Stage == tool.Progressed || e.Stage == tool.Waiting {
		return nil // a body that reports can be in a transaction for which a write waits
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.phase != holding { // the event is of an abandoned body, whose result is final
		return errors.New("the message has ended")
	}
	if e.Stage == tool.Answered && e.Answer.Allow && e.Answer.Session {
		r.state.allow(grantOf(e.Call.Tool, e.Ask.Scope))
	}
	if e.Call.Parent != nil { // it is enough to know that the parent has started
		return nil
	}
	entry := &r.state.Entries[e.Call.Index]
	goesOut := e.Stage == tool.Asked && e.Ask.External
	if goesOut {
		entry.HandedOut = e.Ask.ID
	}
	switch {
	case e.Stage == tool.Started, goesOut:
		// The work begins only after this write. If another request has reported the call as not
		// run, that has changed the version, and the write fails.
		entry.Result = tool.Result{Code: tool.Interrupted}
		return r.writePatiently(ctx)
	case e.Stage == tool.Settled && !isPending(e.Result):
		entry.Result = e.Result
		_ = r.write(ctx) // if it fails, the next write has the result too
	case e.Stage == tool.Committed && !isPending(e.Result):
		entry.Result, entry.Final = e.Result, true
	}
	return nil
}

// release stores the results and ends the lease. workErr is the error that came with the results.
// If they are nil, the next request finds the message abandoned.
func (r *request) release(ctx context.Context, results []tool.Result, workErr error) (Message, error) {
	close(r.done)
	r.renewing.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.phase = released
	r.state.setResults(results)
	write := func() error {
		r.state.Unread = errors.Is(r.client.Err(), context.Canceled) // the client can also go during an outage
		return r.write(ctx)
	}
	if err := retry(context.WithoutCancel(ctx), outageTime, write); err != nil {
		// Without workErr: ErrPending would promise questions that nobody can answer.
		return Message{}, fmt.Errorf("calls may have run, but their results were not stored: %w", err)
	}
	return r.state.message(), workErr
}

// writePatiently repeats a write that the store fails, for as long as a lease lasts.
func (r *request) writePatiently(ctx context.Context) error {
	return retry(ctx, leaseTime, func() error { return r.write(ctx) })
}

// retry repeats an attempt for as long as the store fails it, but not beyond the limit or the end
// of ctx. The pauses grow with the outage, because more load keeps a store from recovering.
func retry(ctx context.Context, limit time.Duration, attempt func() error) error {
	start := time.Now()
	for {
		err := attempt()
		isFinal := err == nil || errors.Is(err, errTaken) || errors.Is(err, errUnreadable)
		outage := time.Since(start)
		if isFinal || outage >= limit {
			return err
		}
		pause := min(max(pollInterval, outage/5), maxPause)
		select {
		case <-time.After(min(pause, limit-outage)): // the last attempt comes at the limit
		case <-ctx.Done():
			return err
		}
	}
}

// write stores the state, unless another request has written since this one has. It is called with
// the lock held. It outlasts ctx, so that calls that are stopped still get their results.
func (r *request) write(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), renewInterval)
	defer cancel()
	r.state.Writer, r.state.LeasedUntil = r.id, time.Time{}
	if r.phase == holding {
		r.state.LeasedUntil = time.Now().Add(leaseTime).UTC()
	}
	data, err := r.state.encode()
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		swapped, err := r.store.CompareAndSwap(ctx, r.key.tenant, r.key.conversation, r.version, data)
		if err != nil {
			return fmt.Errorf("store conversation: %w", err)
		}
		if swapped {
			r.version++
			return nil
		}
		// An earlier write of this request can have arrived although its reply has not.
		stored, version, err := r.read(ctx)
		if err != nil {
			return err
		}
		if stored.Writer != r.id {
			return errTaken
		}
		r.version = version
	}
	return fmt.Errorf("store conversation: %w", ctx.Err())
}

func (r *request) read(ctx context.Context) (state, int64, error) {
	data, version, err := r.store.Load(ctx, r.key.tenant, r.key.conversation)
	if err != nil {
		return state{}, 0, fmt.Errorf("load conversation: %w", err)
	}
	if version == 0 {
		return state{Format: format}, 0, nil
	}
	stored, err := decode(data)
	if err != nil {
		return state{}, 0, fmt.Errorf("load conversation: %w: %w", errUnreadable, err)
	}
	return stored, version, nil
}
