package exec

import (
	"context"
	"errors"
	"time"
)

// EnterYielding is Enter for a call that lets those of other gates go first. It waits for its turn
// in its own gate as usual. But it waits outside the queues for claims and permits, and looks at
// least once a second whether the way is free. If that takes longer than limit, it leaves with
// [ErrBusy]. With a limit of 0, it looks once.
//
// If new calls keep coming, the way may never be free. The call then queues at times: for 0.1 s
// after one second, for 0.2 s after two more, and so on. So it delays others during at most a tenth
// of its own wait. For the first half hour, it does not queue while it sees a call in its way that
// takes longer than it would queue.
func (p *Place) EnterYielding(ctx context.Context, limit time.Duration) (body context.Context, err error) {
	return p.enter(ctx, func(ctx context.Context) error {
		if limit <= 0 {
			return p.acquire(ctx, false)
		}
		ctx, cancel := context.WithTimeoutCause(ctx, limit, ErrBusy)
		defer cancel()
		return p.acquireYielding(ctx)
	})
}

// From this period on, a yielding call always queues: what looks like one slow call can be many
// quick ones in lanes of the same name.
const alwaysQueueFrom = 15 * time.Minute

func (p *Place) acquireYielding(ctx context.Context) error {
	for period := time.Second; ; period *= 2 {
		slowest, err := p.pollFor(ctx, period)
		timeInQueue := period / 10
		isWorthQueueing := slowest < timeInQueue || period >= alwaysQueueFrom
		if errors.Is(err, ErrBusy) && isWorthQueueing {
			err = p.queueFor(ctx, timeInQueue)
		}
		if !errors.Is(err, ErrBusy) || ctx.Err() != nil {
			return err
		}
	}
}

// pollFor takes the lease and the permits if it finds them free. After d, it returns ErrBusy, and
// the longest time for which it has seen one call in the way.
func (p *Place) pollFor(ctx context.Context, d time.Duration) (slowest time.Duration, err error) {
	interval := min(d/10, time.Second)
	firstSeen := map[Caller]time.Time{}
	for range d / interval {
		err := p.acquire(ctx, false)
		if !errors.Is(err, ErrBusy) {
			return 0, err
		}
		p.leaveQueues()
		var blocked *blockedError
		if errors.As(err, &blocked) {
			other := blocked.block.By
			if firstSeen[other].IsZero() {
				firstSeen[other] = time.Now()
			}
			slowest = max(slowest, time.Since(firstSeen[other]))
			p.report(Waiting, Wait{For: WaitDomain, Block: blocked.block})
		}
		p.unlocked(func() {
			select {
			case <-time.After(interval):
			case <-ctx.Done():
			}
		})
		if ctx.Err() != nil {
			return slowest, context.Cause(ctx)
		}
	}
	return slowest, ErrBusy
}

// queueFor waits for the lease and the permits as any call does. After d, it returns ErrBusy.
func (p *Place) queueFor(ctx context.Context, d time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, d, ErrBusy)
	defer cancel()
	err := p.acquire(ctx, true)
	if err == nil || ctx.Err() == nil {
		return err
	}
	p.leaveQueues()
	return context.Cause(ctx)
}

// leaveQueues gives back what the call has acquired so far. It keeps its turn in the gate.
func (p *Place) leaveQueues() {
	h := p.holder
	p.release()
	p.holder = h.scope.newHolder(p.gate.limiter, h.request)
	p.notify() // the graph of waits knows the call by its holder: see waitBehind
}

// A blockedError is ErrBusy with the call that is in the way.
type blockedError struct{ block Block }

func (e *blockedError) Error() string { return ErrBusy.Error() + ": " + e.block.String() }
func (e *blockedError) Unwrap() error { return ErrBusy }

// tryLease waits for the lease only until the domain names a call that is in the way. A domain on a
// server needs a moment for that.
func (h *holder) tryLease(ctx context.Context, by Block) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	giveUpIfBlocked := func(w Wait) {
		if w.Block != (Block{}) {
			cancel(&blockedError{w.Block})
		}
	}
	giveUpIfBlocked(Wait{Block: by})
	return h.awaitLease(ctx, giveUpIfBlocked)
}
