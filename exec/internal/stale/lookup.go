package stale

import "github.com/keywave-go/keywave/plan"

// A Verdict says whether the answer of a look-up still holds.
type Verdict uint8

const (
	// Current: it holds, or the call has had no look-up.
	Current Verdict = iota

	// Doubtful: an earlier call that only makes calls has settled since, and its claims do not show
	// what those have written. Such a call promises no order, so later calls may trust the answer.
	// It must be repeated before its own call starts.
	Doubtful

	// Outdated: a call has since written something that the answer claims, or there is no answer
	// yet. No later call may trust it.
	Outdated
)

// A lookup is the last look-up of a call.
type lookup struct {
	running bool
	answer  plan.Call
	verdict Verdict
	asOf    int // the time of the tracker up to which the verdict has seen all writes
}

// A writeLog has the writes that look-ups have yet to be compared with. To compare each write with
// all look-ups at once would take quadratic time, and a running look-up has no claims yet.
type writeLog struct {
	lookups map[*Call]struct{} // the unsettled calls that have one
	index   plan.Queue[int]    // the value of a write is the time after it
	writes  []*plan.Entry[int] // in the order of their times
	kept    int                // how many of them the last pruning has left
}

// BeginLookup notes that a look-up begins. Calls can settle while it runs.
func (t *Tracker) BeginLookup(c *Call) {
	if t.log.lookups == nil {
		t.log.lookups = map[*Call]struct{}{}
	}
	t.log.lookups[c] = struct{}{}
	c.lookup = &lookup{running: true, asOf: t.now}
}

// EndLookup notes the classification that the look-up has led to. It is no Update.
func (t *Tracker) EndLookup(c *Call, answer plan.Call) {
	c.lookup.running, c.lookup.answer = false, answer
}

// Lookup returns the verdict on the last look-up of a call.
func (t *Tracker) Lookup(c *Call) Verdict {
	l := c.lookup
	if l == nil {
		return Current
	}
	if l.running {
		return Outdated
	}
	if l.asOf < t.now && t.log.lastWriteTo(l.answer) > l.asOf {
		l.verdict = Outdated
	}
	l.asOf = t.now
	return l.verdict
}

// lastWriteTo returns the time after the last write to something that class claims, or 0.
func (log *writeLog) lastWriteTo(class plan.Call) int {
	probe := log.index.Add(class, 0)
	defer log.index.Remove(probe)
	if !probe.Waits() {
		return 0
	}
	return probe.Blocker().Value
}

func (t *Tracker) settleLookups(settled *Call, ran bool) {
	log := &t.log
	delete(log.lookups, settled)
	settled.lookup = nil
	if !ran || len(log.lookups) == 0 {
		return
	}
	if settled.class.MakesCalls {
		for c := range log.lookups {
			if c.Index > settled.Index {
				c.lookup.verdict = max(c.lookup.verdict, Doubtful)
			}
		}
	}
	if isWriter(settled.class) {
		log.writes = append(log.writes, log.index.Add(writesOf(settled.class), t.now))
	}
	// A pruning visits all look-ups and writes, so it waits for as many new writes.
	if len(log.writes) > 2*log.kept+len(log.lookups) {
		t.prune()
	}
}

// prune brings all verdicts up to date, and forgets the writes that no running look-up needs.
// Otherwise one call that waits for long would make the log grow without end.
func (t *Tracker) prune() {
	log, oldest := &t.log, t.now
	for c := range log.lookups {
		t.Lookup(c)
		oldest = min(oldest, c.lookup.asOf)
	}
	for len(log.writes) > 0 && log.writes[0].Value <= oldest {
		log.index.Remove(log.writes[0])
		log.writes = log.writes[1:]
	}
	log.kept = len(log.writes)
}
