package machine

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// The pause between two looks at the other processes grows while the queue stands still.
const (
	minPause          = 200 * time.Microsecond
	maxPause          = 50 * time.Millisecond
	pausePerContender = 10 * time.Microsecond // a look takes time for each of them
	pausePerProcess   = 10 * time.Millisecond // so all together look about 100 times a second
	pausePerHandover  = 50 * time.Millisecond // for a process that is far from its turn
)

// A process sets the time of its files at an interval. If it stops, it counts as suspended. A wrong
// guess only changes the order, because a call looks for running calls before it starts.
const (
	heartbeatInterval = time.Second
	maxSilence        = 3 * time.Second
)

// addContender makes a lease wait for the calls of other Domains.
func (d *Domain) addContender(l *lease) {
	l.contends = time.Now()
	i, _ := slices.BinarySearchFunc(d.contenders, l, byPlace)
	d.contenders = slices.Insert(d.contenders, i, l)
	d.lookSoon()
}

func (d *Domain) shortestPause() time.Duration {
	return minPause + time.Duration(len(d.contenders))*pausePerContender
}

// lookSoon starts again with short pauses. It never puts off a look.
func (d *Domain) lookSoon() {
	d.pause = d.shortestPause()
	if d.timer == nil || time.Until(d.nextLook) > d.pause {
		d.schedule()
	}
}

// schedule sets the timer for the next look.
func (d *Domain) schedule() {
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
	d.contenders = slices.DeleteFunc(d.contenders, func(l *lease) bool { return !l.waits() })
	if len(d.contenders) == 0 {
		d.ahead, d.longestPause = 0, 0
		return
	}
	d.pause = min(d.pause, max(d.longestPause, maxPause))
	// The random part separates two processes that keep giving way to each other.
	pause := d.pause - rand.N(d.pause/4)
	d.nextLook = time.Now().Add(pause)
	d.timer = time.AfterFunc(pause, d.look)
}

// look grants the contenders that need not wait any more. While their blockers stay, it only probes
// those.
func (d *Domain) look() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pause = d.pause * 5 / 4
	d.others.round++
	moved := slices.ContainsFunc(d.contenders, func(l *lease) bool { return !l.keepsBlocker() })
	if moved || d.ahead == 0 {
		d.advance()
	}
	d.finishLook()
}

// finishLook ends the waits that are too long, and plans the next look.
func (d *Domain) finishLook() {
	for _, l := range d.contenders {
		l.expire()
	}
	d.schedule()
}

// advance reads the other calls, and grants the contenders that none of them blocks.
func (d *Domain) advance() {
	if err := d.others.refresh(); err != nil {
		return // Blocked reports it
	}
	for _, l := range d.contenders {
		l.advance()
	}
	if first := slices.IndexFunc(d.contenders, (*lease).waits); first >= 0 {
		d.followQueue(d.contenders[first])
	}
}

// followQueue sets the pause when the queue has moved: the nearer the turn, the shorter.
func (d *Domain) followQueue(first *lease) {
	q := d.others.entries
	ahead := q.processes(q.blocks(first.file.entry))
	if ahead != d.ahead {
		d.pause = d.shortestPause() + d.pace.Delay(max(ahead-1, 0))
	}
	d.ahead = ahead
	waiting := q.processes(func(e *entry) bool { return !e.Runs })
	forCrowd := time.Duration(waiting) * pausePerProcess
	forDistance := time.Duration(ahead-1) * pausePerHandover // beat still looks every second
	d.longestPause = max(forCrowd, forDistance)
}

// beat shows that this process is not suspended, and does what is too slow for each look.
func (d *Domain) beat() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.heartbeat == nil {
		return
	}
	d.store.touch()
	if len(d.contenders) > 0 {
		d.advance()
		d.breakDeadlocks()
		d.finishLook()
	}
	d.heartbeat.Reset(heartbeatInterval)
}

func (d *Domain) breakDeadlocks() {
	if len(d.template.Parents) == 0 {
		return
	}
	q, err := d.others.all()
	if err != nil {
		return // Blocked reports it
	}
	for l := range d.leases {
		if l.waits() && q.deadlocked(l.file.entry) {
			l.fail(fmt.Errorf("deadlock: %v waits for the call that started this process", l.explain().By))
		}
	}
}

// rest stops the timers when the last call has ended.
func (d *Domain) rest() {
	d.heartbeat.Stop()
	d.heartbeat = nil
	d.contenders = nil
	d.schedule()
}
