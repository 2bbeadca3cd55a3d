// Package pace says how long a waiting process can leave a shared queue unread. If every process
// read every change, a queue would get slower as it grows.
package pace

import "time"

// The bounds of the time that is expected for a handover of claims from one process to the next.
const (
	minHandover = 3 * time.Millisecond  // a write, and a read by the next process
	maxHandover = 25 * time.Millisecond // slow calls can be followed by quick ones
)

const maxDelay = time.Second

// A Pace measures how fast a queue moves. The zero value is ready for use.
type Pace struct {
	handovers int // that were ahead at the time below
	since     time.Time
	each      time.Duration // how long they have taken lately
}

// Delay returns about half of the time that the handovers ahead will take.
func (p *Pace) Delay(handovers int) time.Duration {
	if handovers < p.handovers {
		p.each = time.Since(p.since) / time.Duration(p.handovers-handovers)
	}
	if handovers != p.handovers {
		p.handovers, p.since = handovers, time.Now()
	}
	expected := min(max(p.each/2, minHandover), maxHandover)
	return min(time.Duration(handovers)*expected, maxDelay)
}
