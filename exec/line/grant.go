package line

import "time"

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
