package line

import (
	"context"
	"slices"
	"time"
)

// start starts run unless it is running.
func (d *Domain) start() {
	if d.running {
		return
	}
	d.running = true
	d.expiry = time.AfterFunc(d.leaseTime/16, d.expire)
	go d.run()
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
