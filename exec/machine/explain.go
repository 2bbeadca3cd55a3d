package machine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A Status describes a call that holds its claims or waits for them. The processes of older
// releases tell neither Summary, Dir nor Suspended.
type Status struct {
	Process int // the id of its process
	By      exec.Caller
	Call    plan.Call
	Summary string // the tool with its command or path, if known
	Dir     string // that of [Project], or else the working directory of the process

	Running   bool
	Suspended bool       // its process has not run for some seconds
	Since     time.Time  // when it began to run or to wait
	Block     exec.Block // what it waits for; zero if it runs or is about to
}

// Calls lists the calls of all processes and scopes, in the order of their arrival.
func (d *Domain) Calls() ([]Status, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	q, err := d.others.all()
	if err != nil {
		return nil, unusable(err)
	}
	q = slices.DeleteFunc(q, func(e *entry) bool { return e.Place == trialPlace })
	// A call that starts has two entries for a moment.
	q = slices.CompactFunc(q, func(a, b *entry) bool { return compare(a, b) == 0 })
	var calls []Status
	for _, e := range slices.Backward(q) {
		status := Status{
			Process: e.PID, By: e.By, Call: e.Call, Summary: e.Summary, Dir: e.Dir,
			Running: e.Runs, Suspended: e.suspended,
			Since: time.Unix(0, cmp.Or(e.Started, int64(e.Place))),
		}
		status.Call.Claims = slices.Clone(e.Call.Claims)
		if !e.Runs {
			status.Block = e.block(q.cause(e))
		}
		calls = append(calls, status)
	}
	return calls, nil
}

// explain returns what a lease waits for. Where another process is involved, that is the running
// call at the head of the queue, since nobody could find it otherwise.
func (l *lease) explain() exec.Block {
	others, e := l.domain.others, l.file.entry
	if err := others.refresh(); err != nil {
		return exec.Block{Problem: err.Error()}
	}
	last, errLast := others.blocker(e, queue.blocker)
	cause, waiter, errCause := l.cause()
	if err := cmp.Or(errLast, errCause); err != nil {
		return exec.Block{Problem: err.Error()}
	}
	if own := l.queued.Blocker(); own != nil {
		if last == nil || compare(own.Value.file.entry, last) > 0 {
			last = own.Value.file.entry
		}
	}
	if cause != nil && last != nil && (cause.Process != e.Process || last.Process != e.Process) {
		return e.block(cause, waiter)
	}
	return e.block(last, e)
}

// cause is [queue.cause] for a wait that involves another Domain. It does not build a queue of all
// calls, which would make each call pay for all that wait.
func (l *lease) cause() (cause, waiter *entry, err error) {
	others := l.domain.others
	if len(others.entries) == 0 {
		return nil, nil, nil
	}
	first := l.queued
	for first.Waits() {
		first = first.Blocker()
	}
	cause, err = others.find(func() (found *entry) {
		found, waiter = others.entries.cause(l.file.entry)
		if found == nil && first.Value.waits() {
			found, waiter = others.entries.cause(first.Value.file.entry)
		}
		return found
	})
	if cause != nil && !cause.Runs {
		blocksCause := others.entries.blocks(cause)
		for _, own := range l.domain.store.own {
			if own.Runs && blocksCause(own) {
				return own, cause, nil
			}
		}
	}
	return cause, waiter, err
}

// block describes that e waits for cause, which can be nil. The waiter conflicts with the cause: it
// is e, or a call that e is queued behind.
func (e *entry) block(cause, waiter *entry) exec.Block {
	if cause == nil {
		return exec.Block{}
	}
	b := exec.Block{By: cause.By}
	b.Mine, b.Other, _ = waiter.conflict(cause)
	if waiter != e {
		b.Mine = plan.Claim{}
	}
	if cause.Process == e.Process {
		return b
	}
	if b.By.Lane != "" {
		b.By.Lane += " in "
	}
	b.By.Lane += fmt.Sprint("process ", cause.PID)
	b.Process = cause.PID
	if cause.Summary != "" {
		b.Detail = fmt.Sprintf("%s in %s", cause.Summary, cause.Dir)
		if cause.suspended {
			b.Detail += "; that process is suspended"
		}
	}
	return b
}

// summarize returns the tool of a request with its command or path. Other arguments are left out,
// because other agents and their models get to read the summary.
func summarize(r exec.Request) string {
	const (
		maxArguments = 1 << 20 // bytes that are worth parsing
		maxSubject   = 160     // characters
	)
	var arguments struct{ Command, Path string }
	if len(r.Arguments) > 0 && len(r.Arguments) <= maxArguments {
		_ = json.Unmarshal(r.Arguments, &arguments) // other shapes have no subject
	}
	subject := strings.TrimSpace(cmp.Or(arguments.Command, arguments.Path))
	if subject == "" {
		return r.Tool
	}
	shown := fmt.Sprintf("%.*s", maxSubject, subject)
	if shown != subject {
		shown += "…"
	}
	return fmt.Sprintf("%s %q", r.Tool, shown)
}
