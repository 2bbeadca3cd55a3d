// Package line keeps conflicting calls on several machines apart. A [Domain] is an [exec.Domain] that several hosts share:
// processes on any machines. All they need in common is a [Log], such as a table in a database.
//
//	domain := line.NewDomain(log)
//	defer domain.Close(ctx)
//	results, err := tool.Run(ctx, tools, calls, exec.In(domain))
//
// For many domains of which most are idle, use a [Set].
//
// # How it works
//
// A host that wants to run a call writes its claims to the log, and reads what others have written. So all hosts see the
// same requests in the same order. Each one puts them into a queue in its own memory, and starts its call when that
// queue says so. A host that has not read everything yet starts its calls late, never early. The log knows nothing of
// claims: what conflicts is decided by the same code as on one machine.
//
// A call waits for one write to the log. The calls that its body makes do not need the log, which stays short: it keeps one
// entry for each host.
//
// # Hosts that end
//
// While a host has calls, it writes to the log at least every quarter of the [LeaseTime], and all hosts read it as often. If
// the writes fail for three quarters of the lease time, the leases of the host are lost, and exec cancels the bodies. After
// the whole lease time the other hosts remove it, and its claims go to the next calls: a host that dies holds them up for
// about 1.25 times the lease time at most. Each host measures with its own clock, and the clocks need not agree. If the clock
// of a host is set forward by that much, its leases are lost too, because the machine can have been suspended.
//
// # What a stopped machine can still do
//
// A process can be stopped at any instant, for example because its machine is suspended, and go on when another host has
// its claims. Its leases are lost then. The tools of package files ask [exec.LeaseError] right before they replace,
// move or remove a file, and refuse. Your own tools can do the same. But this cannot stop
//
//   - a change that has begun, or follows the question at once. Removing a large directory and shell commands take long.
//   - programs that the process has started. They can go on if only the process was killed. Those of package shell do not.
//   - a virtual machine that is restored from a snapshot, so that its clocks have not noticed the pause. Its calls go on until
//     its next write to the log, for up to a quarter of the lease time.
//
// Only the place that is written to can refuse such a write: a database, for example, that keeps the highest
// [exec.FencingToken] it has seen, and takes none that is lower.
package line

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/internal/nested"
	"github.com/keywave-go/keywave/exec/internal/pace"
	"github.com/keywave-go/keywave/plan"
)

// An Option is an option of [NewDomain].
type Option func(*Domain)

// LeaseTime sets how long the others wait for a host that is silent. The default is 15 seconds. Hosts can differ.
func LeaseTime(t time.Duration) Option { return func(d *Domain) { d.leaseTime = t } }

// A Domain is an [exec.Domain] that several hosts share through a [Log]. While the log cannot be reached, calls wait for it.
type Domain struct {
	log       Log
	leaseTime time.Duration
	ctx       context.Context // is done when run ends, or has to
	stop      context.CancelFunc
	ended     chan struct{} // closed when run has returned for good
	unload    *time.Timer   // removes it from its Set; nil: it is in none
	pace      pace.Pace     // only run uses it

	mu      sync.Mutex
	own     []*lease    // the requests of this host that have not ended, in order
	changed bool        // own has changed since it was last written to the log
	closed  bool        // no more requests come
	running bool        // run was started, and has not stopped for lack of work
	wake    func()      // ends a pause of run
	expiry  *time.Timer // calls expire
	problem string      // why the log cannot be reached

	view
}

// A view is what a host has read from the log.
type view struct {
	host      string    // the name of this host
	record    uint64    // the number of its last entry
	confirmed time.Time // when that was sent
	after     uint64    // the number of the last entry that was read
	hosts     map[string]*host
	queue     plan.Queue[origin] // the requests of all hosts
}

// An origin says where a request in the queue comes from.
type origin struct {
	host string
	by   exec.Caller
}

// A host is another process, or this one.
type host struct {
	entry     uint64    // the number of its last entry
	read      time.Time // when that was read
	leaseTime time.Duration
	places    map[uint64]*plan.Entry[origin] // its requests in the queue
}

// A state is the data of a [Record].
type state struct {
	LeaseTime time.Duration
	Requests  []request
}

type request struct {
	// Place orders the requests of all hosts. It is also the fencing token. A new request has none: it gets the number of
	// its first entry, followed by its index there.
	Place uint64 `json:",omitempty"`
	exec.Request
}

const (
	indexBits   = 16
	maxRequests = 1 << indexBits // in one record
)

// NewDomain returns a [Domain], which must be closed. It reads the log also while this host has no requests, so that the next one
// need not wait for a host that has ended long before.
func NewDomain(log Log, opts ...Option) *Domain {
	d := newDomain(log, opts)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.start()
	return d
}

func newDomain(log Log, opts []Option) *Domain {
	d := &Domain{log: log, leaseTime: 15 * time.Second, ended: make(chan struct{}), wake: func() {}}
	for _, opt := range opts {
		opt(d)
	}
	d.ctx, d.stop = context.WithCancel(context.Background())
	d.join()
	return d
}

// start starts run unless it is running.
func (d *Domain) start() {
	if d.running {
		return
	}
	d.running = true
	d.expiry = time.AfterFunc(d.leaseTime/16, d.expire)
	go d.run()
}

// join gives this host a new name, so that it starts without an entry in the log.
func (d *Domain) join() {
	d.view = view{host: rand.Text(), hosts: map[string]*host{}}
	for _, l := range d.own {
		l.place, l.queued = 0, nil
	}
}

// ErrClosed is the error of a request that is not granted because the domain is closed.
var ErrClosed = errors.New("domain is closed")

// Enqueue implements [exec.Domain].
func (d *Domain) Enqueue(r exec.Request) (exec.Lease, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil, ErrClosed
	}
	return nested.Enqueue(d, r, d.take)
}

// take adds a request to those of this host.
func (d *Domain) take(r exec.Request) (nested.Claims, error) {
	l := &lease{domain: d, request: r, granted: make(chan struct{})}
	l.lost, l.lose = context.WithCancel(context.Background())
	d.own = append(d.own, l)
	d.change()
	return l, nil
}

// Close waits until all leases have ended and the log has no request of this host any more. If ctx is done before that, the
// leases that are left are lost, and other hosts get their claims after the lease time.
func (d *Domain) Close(ctx context.Context) error {
	d.mu.Lock()
	d.closed = true
	d.start()
	d.wake()
	d.mu.Unlock()
	select {
	case <-d.ended:
		return nil
	case <-ctx.Done():
	}
	d.stop()
	<-d.ended
	return context.Cause(ctx)
}

// change makes run send the requests of this host.
func (d *Domain) change() {
	d.changed = true
	d.start()
	d.wake()
}

// run exchanges messages with the log until the domain is closed, or idle in a Set.
func (d *Domain) run() {
	for {
		m, ok := d.next()
		if !ok {
			close(d.ended)
			return
		}
		for !d.exchange(m) && m.writes && d.ctx.Err() == nil {
			sleep(d.ctx, d.retryDelay())
		}
		if d.stopIfIdle() {
			return
		}
		d.pause()
	}
}

// retryDelay is the time before the log is tried again.
func (d *Domain) retryDelay() time.Duration { return d.leaseTime / 64 }

func sleep(ctx context.Context, delay time.Duration) {
	select {
	case <-time.After(delay):
	case <-ctx.Done():
	}
}

// A message is what a host appends to the log at once. It is sent until the log answers, and does not change meanwhile:
// any of the attempts can have arrived.
type message struct {
	sent    time.Time // the first time
	records []Record
	writes  bool     // the first record is that of this host
	leases  []*lease // the requests in it
}

// next returns the next message, or false if there is nothing left to do.
func (d *Domain) next() (m message, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() != nil || d.done() {
		d.loseAll()
		d.expiry.Stop()
		d.stop()
		return m, false
	}
	m.sent = time.Now()
	if d.changed || len(d.own) > 0 && m.sent.Sub(d.confirmed) >= d.leaseTime/4 {
		d.changed = false
		m.writes = true
		m.leases = slices.Clone(d.own[:min(len(d.own), maxRequests)])
		m.records = append(m.records, Record{Host: d.host, Replaces: d.record, Data: d.encode(m.leases)})
	}
	for name, h := range d.hosts {
		if name != d.host && m.sent.Sub(h.read) >= h.leaseTime {
			m.records = append(m.records, Record{Host: name, Replaces: h.entry})
		}
	}
	return m, true
}

// done reports whether the domain is closed, and the log has no request of this host any more.
func (d *Domain) done() bool { return d.closed && !d.changed && len(d.own) == 0 }

func (d *Domain) encode(leases []*lease) []byte {
	if len(leases) == 0 {
		return nil
	}
	s := state{LeaseTime: d.leaseTime}
	for _, l := range leases {
		s.Requests = append(s.Requests, request{l.place, l.request})
	}
	data, _ := json.Marshal(s) // has only strings and numbers
	return data
}

// exchange sends a message and reads the answer. It returns false if there was none.
func (d *Domain) exchange(m message) bool {
	ctx, cancel := context.WithTimeout(d.ctx, d.leaseTime/4)
	defer cancel()
	entries, err := d.log.Append(ctx, d.after, m.records...)
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		err = d.receive(m, entries)
	}
	d.problem = ""
	if err != nil {
		d.problem = err.Error()
	}
	return err == nil
}

// receive updates the view.
func (d *Domain) receive(m message, entries []Entry) error {
	own := slices.IndexFunc(entries, func(e Entry) bool { return e.Host == d.host })
	leaves := m.writes && len(m.leases) == 0
	if own < 0 && m.writes || own >= 0 && len(entries[own].Data) == 0 && !leaves { // another host has removed this one
		d.loseAll()
		d.join()
		return nil
	}
	if leaves && d.unload != nil {
		// The next request reads these entries again, and most will have changed by then.
		d.record = entries[own].Seq
		return nil
	}
	states := make([]state, len(entries))
	for i, e := range entries {
		if len(e.Data) > 0 {
			if err := json.Unmarshal(e.Data, &states[i]); err != nil {
				return fmt.Errorf("entry %d of the log cannot be read: %w", e.Seq, err)
			}
		}
	}
	if m.writes {
		d.confirmed, d.record = m.sent, entries[own].Seq
	}
	d.update(entries, states)
	for i, l := range m.leases {
		if l.place == 0 {
			l.place = place(d.record, i)
		}
		l.queued = d.hosts[d.host].places[l.place]
	}
	d.grant()
	return nil
}

func place(entry uint64, index int) uint64 { return entry<<indexBits + uint64(index) }

// update brings the queue up to date with new entries.
func (d *Domain) update(entries []Entry, states []state) {
	type arrival struct {
		request
		host string
	}
	var arrivals []arrival
	for i, e := range entries {
		before := d.hosts[e.Host]
		h := &host{entry: e.Seq, read: time.Now(), leaseTime: states[i].LeaseTime, places: map[uint64]*plan.Entry[origin]{}}
		for j, r := range states[i].Requests {
			r.Place = cmp.Or(r.Place, place(e.Seq, j))
			if before != nil && before.places[r.Place] != nil {
				h.places[r.Place] = before.places[r.Place]
				delete(before.places, r.Place)
			} else {
				arrivals = append(arrivals, arrival{r, e.Host})
			}
		}
		if before != nil {
			for _, ended := range before.places {
				d.queue.Remove(ended)
			}
		}
		d.hosts[e.Host] = h
		if len(e.Data) == 0 {
			delete(d.hosts, e.Host)
		}
		d.after = max(d.after, e.Seq)
	}
	slices.SortFunc(arrivals, func(a, b arrival) int { return cmp.Compare(a.Place, b.Place) })
	for _, a := range arrivals {
		d.hosts[a.host].places[a.Place] = d.queue.Add(a.Call, origin{a.host, a.By})
	}
}

// pause returns when there can be something to send or to read.
func (d *Domain) pause() {
	d.mu.Lock()
	if d.changed || d.done() {
		d.mu.Unlock()
		return
	}
	until := time.Now().Add(d.leaseTime / 4)
	if len(d.own) > 0 {
		until = d.confirmed.Add(d.leaseTime / 4)
	}
	for name, h := range d.hosts {
		if end := h.read.Add(h.leaseTime); name != d.host && end.Before(until) {
			until = end
		}
	}
	ctx, cancel := context.WithDeadline(d.ctx, until)
	defer cancel()
	d.wake = cancel
	after := d.after
	waits := slices.ContainsFunc(d.own, func(l *lease) bool { return l.token == 0 })
	handovers := d.handovers()
	d.mu.Unlock()
	if !waits {
		<-ctx.Done()
		return
	}
	sleep(ctx, d.pace.Delay(handovers))
	if d.log.Wait(ctx, after) != nil {
		sleep(ctx, d.retryDelay())
	}
}

// handovers returns how often claims must pass between hosts before a request of this one is next.
func (d *Domain) handovers() int {
	const maxHandovers = 128 // more are not worth counting
	fewest := maxHandovers
	for _, l := range d.own {
		if l.token != 0 {
			continue
		}
		if l.queued == nil || !l.queued.Waits() {
			return 0
		}
		count := 0
		for e := l.queued.Blocker(); e.Waits() && count < fewest; e = e.Blocker() {
			if e.Value.host != e.Blocker().Value.host {
				count++
			}
		}
		fewest = count
	}
	return fewest
}

// grant grants the requests of this host that need not wait any more, unless its view may be out of date.
func (d *Domain) grant() {
	if d.expired() {
		return
	}
	for _, l := range d.own {
		if l.token != 0 || l.queued == nil {
			continue
		}
		if !l.queued.Waits() {
			l.token = l.place
			close(l.granted)
		}
	}
}

// expired reports whether the log has not confirmed a record of this host for so long that other hosts may remove it soon.
func (d *Domain) expired() bool {
	now := time.Now()
	passed := max(now.Sub(d.confirmed), now.Round(0).Sub(d.confirmed)) // the monotonic clock can stand still in a suspended machine
	return passed >= d.leaseTime*3/4
}

// expire loses the leases of this host if it has expired.
func (d *Domain) expire() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() != nil || !d.running {
		return
	}
	d.expiry.Reset(d.leaseTime / 16)
	if d.expired() {
		d.loseAll()
	}
}

func (d *Domain) loseAll() {
	for _, l := range d.own {
		if l.token != 0 {
			l.lose()
		}
	}
}
