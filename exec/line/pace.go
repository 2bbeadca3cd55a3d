package line

import "time"

// The bounds of the time that a host expects for each handover of claims from one host to the next.
const (
	minHandover  = 3 * time.Millisecond  // a write to the log and a read
	maxHandover  = 25 * time.Millisecond // slow calls can be followed by quick ones
	maxHandovers = 128
	maxDelay     = time.Second
)

// A pace says how long a waiting host can leave the log unread. If every host read every change, a
// queue would get slower as it grows.
type pace struct {
	handovers int // that were ahead at the time below
	since     time.Time
	each      time.Duration // how long they have taken lately
}

// delay returns about half of the time that some handovers will take.
func (p *pace) delay(handovers int) time.Duration {
	if handovers < p.handovers {
		p.each = time.Since(p.since) / time.Duration(p.handovers-handovers)
	}
	if handovers != p.handovers {
		p.handovers, p.since = handovers, time.Now()
	}
	expected := min(max(p.each/2, minHandover), maxHandover)
	return min(time.Duration(handovers)*expected, maxDelay)
}

// handovers returns how often claims must pass between hosts before a request of this one is next.
func (d *Domain) handovers() int {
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
