// Package order decides when a call of an MCP client goes to its server. A gate keeps conflicting
// calls apart. This package adds that calls which may overlap are sent in the order of their
// arrival, as they would be without keywave.
package order

import (
	"container/list"
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A Queue has the calls of one client.
type Queue struct {
	gate   *exec.Gate
	warn   func(problem string)
	leaves atomic.Int64 // how many calls have left

	// The limit is not that of the gate, whose events do not tell a wait for it from an arrival.
	permits *semaphore.Weighted

	// The gate calls the Queue with its own lock held, so never call the gate with this one.
	mu      sync.Mutex
	tickets map[int]*Ticket // those in the gate, by the index of their place
	unsent  list.List       // of *Ticket, in the order of arrival
}

// NoLimit lets any number of calls enter.
const NoLimit = math.MaxInt64

// NewQueue returns a Queue that warns of long waits for other processes. The limit counts the calls
// between Enter and Leave, except immediate ones.
func NewQueue(warn func(problem string), limit int64) (*Queue, error) {
	q := &Queue{warn: warn, permits: semaphore.NewWeighted(limit), tickets: map[int]*Ticket{}}
	// Each call enters or leaves soon, so it is only late if this process was suspended.
	patience := exec.Patience(24 * time.Hour)
	var err error
	q.gate, err = exec.NewGate(exec.Observe(q.observe), patience)
	return q, err
}

// A Call is what is known of a call when it arrives.
type Call struct {
	Server, Tool string
	Immediate    bool             // it waits for no other call, and holds up none
	Classify     func() plan.Call // among the calls of the client
}

// A Hold says what a call holds against other clients.
type Hold struct {
	Domain    exec.Domain      // nil: nothing
	Claims    func() plan.Call // nil: those of Call.Classify
	By        exec.Caller
	Arguments []byte

	// Waits is called once, if the call has waited for a second. It gets a text for the client.
	Waits func(text string)
}

// A Ticket is the place of a call in a Queue. Each one needs a Leave.
type Ticket struct {
	queue  *Queue
	call   Call
	place  *exec.Place // nil for an immediate call
	hold   Hold
	latest atomic.Pointer[classification]

	hasPermit bool

	// Queue.mu guards these.
	element *list.Element // in Queue.unsent; nil once it is sent
	changed chan struct{} // is closed when later calls should look at this one again
	wait    *exec.Wait    // nil while it is not known to wait
	lease   exec.Lease
	notice  *time.Timer
	warning *time.Timer
}

// Reserve gives a call the next place.
func (q *Queue) Reserve(call Call) *Ticket {
	t := &Ticket{queue: q, call: call}
	if !call.Immediate {
		t.place = q.gate.Reserve(call.Tool, t.classify)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	t.element = q.unsent.PushBack(t)
	if t.place != nil {
		q.tickets[t.place.Index()] = t
	}
	return t
}

// A classification is a result of [Call.Classify], with the count of Queue.leaves at its time.
type classification struct {
	class  plan.Call
	leaves int64
}

// classify saves the work of following paths again while no call of the client has ended. The
// method claim notices what other clients have changed.
func (t *Ticket) classify() plan.Call {
	leaves := t.queue.leaves.Load()
	latest := t.latest.Load()
	if latest == nil || latest.leaves != leaves {
		latest = &classification{t.call.Classify(), leaves}
		t.latest.Store(latest)
	}
	return latest.class
}

// Index returns the number of the call, from 0. Immediate calls are not counted.
func (t *Ticket) Index() int {
	if t.place == nil {
		return 0
	}
	return t.place.Index()
}

// Enter waits until the call holds its claims, and the earlier calls that need not wait are sent.
// The caller then sends it and calls Sent.
func (t *Ticket) Enter(ctx context.Context, hold Hold) error {
	t.hold = hold
	defer t.stopNotices()
	if t.place != nil {
		if _, err := t.place.Enter(ctx); err != nil {
			return err
		}
		if err := t.awaitPermit(ctx); err != nil {
			return err
		}
		// Not through the gate, which would hold the claims while the call waits for a permit.
		if err := t.claim(ctx); err != nil {
			return err
		}
	}
	for {
		changed := t.earlierCall()
		if changed == nil {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (t *Ticket) awaitPermit(ctx context.Context) error {
	q := t.queue
	t.hasPermit = q.permits.TryAcquire(1)
	if t.hasPermit {
		return nil
	}
	q.mu.Lock()
	t.startWaiting(exec.Wait{For: exec.WaitPermit})
	q.mu.Unlock()

	err := q.permits.Acquire(ctx, 1)
	q.mu.Lock()
	defer q.mu.Unlock()
	t.wait, t.hasPermit = nil, err == nil
	return err
}

// earlierCall returns a channel to wait on if an earlier call may be about to be sent, or else nil.
func (t *Ticket) earlierCall() <-chan struct{} {
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	if t.element == nil {
		return nil
	}
	blockers := map[exec.Caller]bool{}
	for e := t.element.Prev(); e != nil; e = e.Prev() {
		earlier := e.Value.(*Ticket)
		if earlier.call.Server != t.call.Server || earlier.mustWait(blockers) {
			continue
		}
		if earlier.changed == nil {
			earlier.changed = make(chan struct{})
		}
		return earlier.changed
	}
	return nil
}

// mustWait reports whether the reason for the call's last wait still holds. If not, the call soon
// starts or reports another one. Asking the domain is slow, so blockers collects its answers.
func (t *Ticket) mustWait(blockers map[exec.Caller]bool) bool {
	switch {
	case t.wait == nil:
		return false
	case t.wait.For == exec.WaitCall:
		return t.queue.tickets[t.wait.Call.Call] != nil
	case t.wait.For == exec.WaitDomain && !blockers[t.wait.Block.By]:
		block, blocked := t.lease.Blocked()
		blockers[block.By] = blocked
		return blocked
	}
	return true
}

func (t *Ticket) wakeLaterCalls() {
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}

// Sent says that later calls can no longer overtake this one. It can be called more than once.
func (t *Ticket) Sent() {
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	if t.element != nil {
		t.queue.unsent.Remove(t.element)
		t.element = nil
		t.wakeLaterCalls()
	}
}

// Leave ends the call, whether it has entered or not. Enter must not be in progress.
func (t *Ticket) Leave() {
	t.Sent()
	if t.place == nil {
		return
	}
	t.queue.mu.Lock()
	delete(t.queue.tickets, t.place.Index())
	t.queue.mu.Unlock()
	t.queue.leaves.Add(1)
	t.Release()
	if t.hasPermit {
		t.hasPermit = false
		t.queue.permits.Release(1)
	}
	t.place.Leave()
	t.place.Skip()
	// The gate can remember a place for a while, which must not keep large arguments alive.
	t.stopNotices()
	t.call.Classify, t.hold = nil, Hold{}
}

func (q *Queue) observe(e exec.Event) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch t := q.tickets[e.Call]; {
	case t == nil:
	case e.Step == exec.Waiting:
		t.startWaiting(e.Wait)
	case e.Step == exec.Settled:
		delete(q.tickets, e.Call)
	default:
		t.wait = nil
	}
}

// startWaiting lets later calls pass. The caller holds Queue.mu.
func (t *Ticket) startWaiting(w exec.Wait) {
	t.wait = &w
	t.startNotices()
	t.wakeLaterCalls()
}
