package exec_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

var messageCalls = []plan.Call{
	plan.Writes("a"), plan.Free(), plan.Writes("a"), plan.Reads("b"), plan.Free(), plan.Call{}, plan.Free(),
}

// message returns jobs with everything that can happen to a call: conflicts, a refusal, an approval, claims that another
// agent holds, a wait for a place in the limit, an exclusive call.
func message(j *journal) []*job {
	jobs := j.jobs(messageCalls...)
	for i, b := range jobs {
		b.takes = time.Duration(10+7*i) * time.Second
		b.commit = func(ctx context.Context) error { <-time.After(time.Second); return ctx.Err() }
	}
	jobs[1].prepare = func(context.Context) (exec.Decision, error) { return exec.Refuse, nil }
	jobs[3].asks(3 * time.Second)
	jobs[6].prepare = func(context.Context) (exec.Decision, error) { <-time.After(time.Second); return exec.Proceed, nil }
	return jobs
}

// atEveryPoint runs the message again and again, and calls do at the first event, then at the second, and so on.
func atEveryPoint(
	t *testing.T, do func(l *exec.Lane, e event), check func(t *testing.T, j *journal, err error), opts ...exec.Option,
) {
	for name, admission := range ordered {
		for point, points := -1, 0; point < points && !t.Failed(); point++ { // -1: nothing happens, and the events are counted
			synctest.Test(t, func(t *testing.T) {
				j, timeline := newJournal(), new(exec.Timeline)
				domain, permits := exec.NewDomain(), semaphore.NewWeighted(2)
				other, err := domain.Enqueue(exec.Request{Call: plan.Writes("b")})
				require.NoError(t, err)
				time.AfterFunc(15*time.Second, other.Release)

				var l *exec.Lane
				ready := make(chan struct{})
				j.on = func(n int, e event) {
					if n == point {
						<-ready
						do(l, e)
					}
				}
				l = submit(t, t.Context(), message(j), append(slices.Clone(opts),
					exec.Limit(2), exec.Admit(admission), exec.In(domain), exec.Shared(permits), exec.Observe(timeline.Add))...)
				close(ready)
				err = wait(l)
				if point < 0 {
					require.NoError(t, err)
					points = len(j.all())
				} else {
					check(t, j, err)
				}
				if !errors.As(err, new(*exec.PanicError)) {
					checkTimeline(t, timeline.Spans())
				}
				<-time.After(time.Minute) // until the other agent has released its lease
				last, err := domain.Enqueue(exec.Request{Call: plan.Call{}})
				require.NoError(t, err)
				_, blocked := last.Blocked()
				assert.False(t, blocked, "all claims are released")
				assert.True(t, permits.TryAcquire(2), "all permits are given back")
				if t.Failed() {
					t.Logf("%s, point %d: %v", name, point, j.all())
				}
			})
		}
	}
}

// checkOrder checks what holds for every run of the message: bodies do not overlap if they conflict, no more than two run,
// commits come in order, and every call has one outcome and one commit.
func checkOrder(t *testing.T, j *journal) {
	running, settled, committed := map[int]bool{}, map[int]bool{}, 0
	for _, e := range j.all() {
		switch e.stage {
		case "run":
			for other := range running {
				assert.False(t, plan.Conflict(messageCalls[e.call], messageCalls[other]), "calls %d and %d overlap", e.call, other)
			}
			running[e.call] = true
			assert.LessOrEqual(t, len(running), 2)
		case "returned":
			delete(running, e.call)
		case "settled":
			assert.False(t, settled[e.call], "call %d has two outcomes", e.call)
			settled[e.call] = true
		case "commit":
			assert.Equal(t, committed, e.call, "commits in order")
			assert.True(t, settled[e.call], "the outcome comes first")
			committed++
		}
	}
	assert.Equal(t, len(messageCalls), committed)
}

// checkTimeline checks that the waits of each call have no gaps and end with its start, or with its outcome if it has not run.
func checkTimeline(t *testing.T, spans []exec.Span) {
	for i, s := range spans {
		now := s.Submitted
		for _, w := range s.Waits {
			assert.Equal(t, now, w.From, "call %d waits for %v", i, w)
			now = w.To
		}
		if !s.Started.IsZero() {
			assert.Equal(t, s.Started, now, "start of call %d", i)
		} else {
			assert.Equal(t, s.Settled, now, "outcome of call %d", i)
		}
		assert.False(t, s.Committed.Before(s.Settled) || s.Settled.Before(now))
	}
}

func TestE5CancelAtEveryPoint(t *testing.T) {
	var cancelled time.Time
	cancel := func(l *exec.Lane, _ event) {
		cancelled = time.Now()
		l.Cancel(errTest)
	}
	for name, opts := range map[string][]exec.Option{"without a grace period": nil, "with one": {exec.GracePeriod(time.Second)}} {
		t.Run(name, func(t *testing.T) {
			atEveryPoint(t, cancel, func(t *testing.T, j *journal, err error) {
				require.Equal(t, errTest, err)
				checkOrder(t, j)
				for _, e := range j.all() {
					if e.stage == "prepare" || e.stage == "run" {
						assert.LessOrEqual(t, e.at, cancelled.Sub(j.start), "%v after the cancel", e)
					}
				}
			}, opts...)
		})
	}
}

func TestE5CancelOneCallAtEveryPoint(t *testing.T) {
	for i := range messageCalls {
		atEveryPoint(t, func(l *exec.Lane, _ event) { l.CancelCall(i, errTest) }, func(t *testing.T, j *journal, err error) {
			require.NoError(t, err)
			checkOrder(t, j)
			for _, e := range j.all() {
				if e.err != nil && e.call != 1 {
					assert.Equal(t, i, e.call, "the other calls run")
				}
			}
		})
	}
}

func TestE9PanicAtEveryPoint(t *testing.T) {
	for name, fail := range map[string]func(){"panic": func() { panic(errTest) }, "goexit": runtime.Goexit} {
		t.Run(name, func(t *testing.T) {
			var at event
			atEveryPoint(t, func(_ *exec.Lane, e event) { at = e; fail() }, func(t *testing.T, j *journal, err error) {
				if err == nil {
					err = j.outcome(at.call) // of a panic in Approve or Run
				}
				var p *exec.PanicError
				require.ErrorAs(t, err, &p)
				assert.Equal(t, at.call, p.Call)
				assert.Equal(t, strings.Replace(at.stage, "returned", "run", 1), strings.ToLower(p.In))
				for _, e := range j.all() {
					if e.stage == "run" {
						assert.NotEqual(t, errNoOutcome, j.outcome(e.call))
					}
				}
			})
		})
	}
}

// A fullJob also has the optional methods, and notes their calls in its journal.
type fullJob struct{ *job }

func (b fullJob) note(method string) { b.j.add(b.i, method, nil) }

func (b fullJob) Tool() string      { b.note("tool"); return "edit" }
func (b fullJob) Arguments() []byte { b.note("arguments"); return []byte(`{"n": 1}`) }
func (b fullJob) Starting()         { b.note("starting") }

func (b fullJob) Lookup(bool) func(context.Context) {
	b.note("lookup")
	return func(context.Context) {}
}

// A noting admission notes in a journal that it is called.
type noting struct {
	plan.Admission
	j *journal
}

func (n noting) note() plan.Admission {
	n.j.add(-1, "admission", nil)
	return n.Admission
}

func (n noting) Submit(calls ...plan.Call)          { n.note().Submit(calls...) }
func (n noting) Next() (int, bool)                  { return n.note().Next() }
func (n noting) Start(i int, c plan.Call) bool      { return n.note().Start(i, c) }
func (n noting) Wait(i int)                         { n.note().Wait(i) }
func (n noting) Settle(i int)                       { n.note().Settle(i) }
func (n noting) Commit(i int)                       { n.note().Commit(i) }
func (n noting) Blocked(i int) (plan.Blocker, bool) { return n.note().Blocked(i) }

func TestE9APanicNamesTheOptionalMethodOrTheAdmission(t *testing.T) {
	for point, reached := 0, true; reached && !t.Failed(); point++ {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			j.on = func(n int, _ event) {
				if n == point {
					panic(errTest)
				}
			}
			admission := func() plan.Admission { return noting{plan.NewKeyed(), j} }
			l := submit(t, t.Context(), nil, exec.Admit(admission), exec.In(exec.NewDomain()))
			jobs := j.jobs(plan.Writes("a"), plan.Reads("a"), plan.Reads("a"))
			jobs[0].takes = time.Second
			jobs[1].asks(time.Second)
			_, _ = l.Submit(fullJob{jobs[0]}, fullJob{jobs[1]}, fullJob{jobs[2]}) // the lane can have failed
			err := wait(l)
			reached = point < len(j.all())
			if p, failed := errors.AsType[*exec.PanicError](err); failed {
				at := j.all()[point]
				assert.Equal(t, at.call, p.Call, "%v", at)
				assert.Equal(t, at.stage, strings.ToLower(p.In))
			}
		})
	}
}
