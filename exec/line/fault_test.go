package line_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/line"
	"github.com/keywave-go/keywave/plan"
)

const leaseTime = 15 * time.Second

// A fault is a time in which a host cannot use the log as it should.
type fault struct {
	Host  int
	Kind  string
	From  time.Duration
	Until time.Duration
}

var faults = []string{
	"requests are lost",       // the log does not get them
	"answers are lost",        // the log has added the records, but the host does not know it
	"requests arrive later",   // also those that the host has given up
	"answers arrive later",    // as if the host had been stopped before it reads them
	"requests arrive again",   // a while later
	"the host does not learn", // that there is something new
}

// A job is a request that holds its lease for a while.
type job struct {
	Host  int
	Call  int // in calls
	At    time.Duration
	Holds time.Duration
}

var calls = []plan.Call{plan.Writes("a"), plan.Reads("a"), plan.Writes("a", "b"), plan.Writes("b/c"), {}, plan.Free()}

var errLost = errors.New("lost on the way")

// A faultyLog is the log as one host sees it.
type faultyLog struct {
	line.Log
	start  time.Time
	faults []fault
	late   *sync.WaitGroup // requests on their way
}

// cutOff returns a log that a host cannot reach from then on, for an hour.
func cutOff(log line.Log, from time.Duration) line.Log {
	return &faultyLog{Log: log, start: time.Now(), faults: []fault{{Kind: "requests are lost", From: from, Until: time.Hour}}}
}

// now returns the end of the current fault, if there is one.
func (l *faultyLog) now(kind string) (left time.Duration, faulty bool) {
	for _, f := range l.faults {
		if at := time.Since(l.start); f.Kind == kind && at >= f.From && at < f.Until {
			return f.Until - at, true
		}
	}
	return 0, false
}

func (l *faultyLog) Append(ctx context.Context, after uint64, records ...line.Record) ([]line.Entry, error) {
	sleep(ctx, 10*time.Millisecond)
	if _, faulty := l.now("requests are lost"); faulty {
		return nil, errLost
	}
	if left, faulty := l.now("requests arrive again"); faulty {
		l.later(left, records)
	}
	if left, faulty := l.now("requests arrive later"); faulty {
		l.later(left, records)
		sleep(ctx, left)
		return nil, errLost
	}
	entries, err := l.Log.Append(ctx, after, records...)
	if _, faulty := l.now("answers are lost"); faulty {
		return nil, errLost
	}
	if left, faulty := l.now("answers arrive later"); faulty {
		<-time.After(left) // whatever ctx says
	}
	return entries, err
}

func (l *faultyLog) later(wait time.Duration, records []line.Record) {
	l.late.Go(func() {
		<-time.After(wait)
		_, _ = l.Log.Append(context.Background(), 0, records...)
	})
}

func (l *faultyLog) Wait(ctx context.Context, after uint64) error {
	if left, faulty := l.now("the host does not learn"); faulty {
		sleep(ctx, left)
		return errLost
	}
	return l.Log.Wait(ctx, after)
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// Whatever happens to the connections, conflicting leases that are not lost never overlap, their tokens grow, a host without
// faults loses no lease, and every request is granted in the end.
func TestFaults(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		times := rapid.Custom(func(r *rapid.T) time.Duration {
			return time.Duration(rapid.IntRange(0, 60_000).Draw(r, "ms")) * time.Millisecond
		})
		host := rapid.IntRange(0, 2)
		planned := rapid.SliceOfN(rapid.Custom(func(r *rapid.T) fault {
			from := times.Draw(r, "from")
			return fault{host.Draw(r, "host"), rapid.SampledFrom(faults).Draw(r, "kind"), from, from + times.Draw(r, "takes")}
		}), 0, 6).Draw(r, "faults")
		jobs := rapid.SliceOfN(rapid.Custom(func(r *rapid.T) job {
			return job{host.Draw(r, "host"), rapid.IntRange(0, len(calls)-1).Draw(r, "call"), times.Draw(r, "at"), times.Draw(r, "holds")}
		}), 1, 12).Draw(r, "jobs")
		var err error
		synctest.Test(t, func(t *testing.T) { err = storm(planned, jobs) })
		if err != nil {
			r.Fatal(err)
		}
	})
}

type closingDomain interface {
	exec.Domain
	Close(context.Context) error
}

// An onlyDomain uses one domain of a set.
type onlyDomain struct{ *line.Set }

func (d onlyDomain) Enqueue(r exec.Request) (exec.Lease, error) { return d.Domain("a").Enqueue(r) }

func storm(planned []fault, jobs []job) error {
	var late, all sync.WaitGroup
	log := line.NewLog()
	hosts := make([]closingDomain, 3)
	faulty := make([]bool, len(hosts))
	for i := range hosts {
		mine := &faultyLog{Log: log, start: time.Now(), late: &late}
		for _, f := range planned {
			if f.Host == i {
				mine.faults = append(mine.faults, f)
				faulty[i] = true
			}
		}
		if i == 0 {
			hosts[i] = line.NewDomain(mine, line.LeaseTime(leaseTime))
		} else {
			hosts[i] = onlyDomain{line.NewSet(func(string) line.Log { return mine }, line.LeaseTime(leaseTime))}
		}
	}
	h := holders{leases: map[exec.Lease]plan.Call{}, tokens: map[string]uint64{}}
	errs := make([]error, len(jobs))
	for i, j := range jobs {
		all.Go(func() { errs[i] = h.do(hosts[j.Host], j, faulty[j.Host]) })
	}
	all.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	for _, d := range hosts {
		errs = append(errs, d.Close(ctx))
	}
	late.Wait()
	return errors.Join(errs...)
}

// holders are the leases that were granted and have not ended.
type holders struct {
	mu     sync.Mutex
	leases map[exec.Lease]plan.Call
	tokens map[string]uint64 // the highest one with which each key was written
}

func (h *holders) do(d exec.Domain, j job, faulty bool) error {
	<-time.After(j.At)
	l, err := d.Enqueue(exec.Request{Call: calls[j.Call]})
	if err != nil {
		return err
	}
	defer l.Release()
	ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	if err := l.Wait(ctx); err != nil {
		return fmt.Errorf("%+v: %w", j, err)
	}
	if err := h.add(l, calls[j.Call]); err != nil {
		return fmt.Errorf("%+v: %w", j, err)
	}
	defer h.remove(l)
	select {
	case <-l.Lost():
		if !faulty {
			return fmt.Errorf("%+v has lost its lease", j)
		}
		<-time.After(j.Holds) // the body need not stop
	case <-time.After(j.Holds):
	}
	return nil
}

func (h *holders) add(l exec.Lease, c plan.Call) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for other, claims := range h.leases {
		if !lost(other) && !lost(l) && plan.Conflict(c, claims) {
			return fmt.Errorf("overlaps the lease for %v", claims)
		}
	}
	for _, claim := range c.Claims {
		if claim.Access == plan.Write && l.Token() <= h.tokens[claim.Key] {
			return fmt.Errorf("has the token %d, but %v was written with %d", l.Token(), claim, h.tokens[claim.Key])
		}
		h.tokens[claim.Key] = max(h.tokens[claim.Key], l.Token())
	}
	h.leases[l] = c
	return nil
}

func (h *holders) remove(l exec.Lease) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.leases, l)
}

func lost(l exec.Lease) bool {
	select {
	case <-l.Lost():
		return true
	default:
		return false
	}
}

// The claims of a host that dies or is cut off are free after 1.25 times the lease time, and a second for the log. Before that,
// the body that held them is cancelled.
func TestTakeover(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		dies := time.Duration(rapid.IntRange(1_000, 30_000).Draw(r, "dies")) * time.Millisecond
		asks := time.Duration(rapid.IntRange(1_000, 60_000).Draw(r, "next call")) * time.Millisecond
		var lost, taken time.Duration
		synctest.Test(t, func(t *testing.T) {
			start, log := time.Now(), line.NewLog()
			dead := line.NewDomain(cutOff(log, dies))
			polls := newHost(t, &faultyLog{Log: log, start: start, faults: []fault{{Kind: "the host does not learn", Until: time.Hour}}})
			var both sync.WaitGroup
			both.Go(func() {
				err := write(dead, func(ctx context.Context) {
					<-ctx.Done()
					lost = time.Since(start)
				})
				assert.ErrorIs(t, err, exec.ErrLeaseLost)
			})
			both.Go(func() {
				<-time.After(asks)
				assert.NoError(t, write(polls, func(context.Context) { taken = time.Since(start) }))
			})
			both.Wait()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			assert.ErrorIs(t, dead.Close(ctx), context.DeadlineExceeded, "the others do not know that it has ended")
		})
		if lost > taken || taken > max(dies+leaseTime*5/4, asks)+time.Second {
			r.Fatalf("the host died after %v, its body was cancelled after %v, and the next one started after %v", dies, lost, taken)
		}
	})
}

// write runs a call that writes "a".
func write(d exec.Domain, body func(ctx context.Context)) error {
	_, err := exec.Run(context.Background(), []plan.Call{plan.Writes("a")}, func(ctx context.Context, _ int) (struct{}, error) {
		body(ctx)
		return struct{}{}, exec.LeaseError(ctx)
	}, exec.In(d))
	return err
}

// A call says that the log cannot be reached. It runs as soon as that has changed.
func TestLogThatCannotBeReached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		d := newHost(t, cutOff(line.NewLog(), 0))
		l, err := d.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		defer l.Release()
		<-time.After(time.Minute)
		b, blocked := l.Blocked()
		assert.True(t, blocked)
		assert.Equal(t, "the domain, which cannot be reached: lost on the way", b.String())
		require.NoError(t, l.Wait(t.Context()))
		assert.InDelta(t, time.Hour, time.Since(start), float64(time.Second))
	})
}

// A host that joins reads what others have now, not what has happened before.
func TestLogStaysShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := line.NewLog()
		stays, other := newHost(t, log), newHost(t, log)
		held, err := other.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		require.NoError(t, held.Wait(t.Context()))
		free, err := stays.Enqueue(exec.Request{Call: plan.Writes("b")})
		require.NoError(t, err)
		require.NoError(t, free.Wait(t.Context()))
		free.Release()
		synctest.Wait()
		held.Release() // the other host does not read that
		for range 100 {
			<-time.After(10 * time.Minute)
			d := line.NewDomain(log)
			for range 10 {
				require.NoError(t, write(d, func(context.Context) {}))
			}
			require.NoError(t, d.Close(t.Context()))
		}
		entries, err := log.Append(t.Context(), 0)
		require.NoError(t, err)
		assert.LessOrEqual(t, len(entries), 7, "those of the last hour")
		require.NoError(t, write(stays, func(context.Context) {}), "although the log has forgotten both hosts")
	})
}

// The timers of a machine that wakes up can be late. A body that asks knows at once that its lease is lost.
func TestLeaseThatHasExpiredIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		d := line.NewDomain(cutOff(line.NewLog(), time.Second))
		first, err := d.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		require.NoError(t, first.Wait(t.Context()))
		<-time.After(500 * time.Millisecond)
		second, err := d.Enqueue(exec.Request{Call: plan.Writes("b")}) // the last that the log hears of the host
		require.NoError(t, err)
		asked := time.Since(start)
		require.NoError(t, second.Wait(t.Context()))
		<-time.After(asked + leaseTime*3/4 - time.Since(start) - 1)
		assert.False(t, lost(first) || lost(second))
		<-time.After(1)
		assert.True(t, lost(first) && lost(second))
		first.Release()
		second.Release()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		assert.Error(t, d.Close(ctx))
	})
}

// If another host has removed this one, its leases are lost, whatever its clock says. Its calls that wait go on waiting.
func TestHostThatWasRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := line.NewLog()
		d := newHost(t, log)
		held, err := d.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		require.NoError(t, held.Wait(t.Context()))
		waits, err := d.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		defer waits.Release()
		synctest.Wait()
		entries, err := log.Append(t.Context(), 0)
		require.NoError(t, err)
		_, err = log.Append(t.Context(), 0, line.Record{Host: entries[0].Host, Replaces: entries[0].Seq})
		require.NoError(t, err)
		synctest.Wait()
		assert.True(t, lost(held))
		held.Release()
		assert.NoError(t, waits.Wait(t.Context()))
		assert.False(t, lost(waits))
	})
}

func TestClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := line.NewLog()
		d := line.NewDomain(log)
		held, err := d.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		require.NoError(t, held.Wait(t.Context()))
		time.AfterFunc(time.Hour, held.Release)
		start := time.Now()
		require.NoError(t, d.Close(t.Context()))
		assert.Equal(t, time.Hour, time.Since(start), "the call has ended")
		_, err = d.Enqueue(exec.Request{Call: plan.Free()})
		assert.ErrorIs(t, err, line.ErrClosed)
		require.NoError(t, write(newHost(t, log), func(context.Context) {}))
		assert.Equal(t, time.Hour, time.Since(start), "nobody waits for a host that has closed its domain")

		idle := line.NewDomain(cutOff(log, 0))
		<-time.After(time.Minute)
		start = time.Now()
		require.NoError(t, idle.Close(t.Context()))
		assert.Less(t, time.Since(start), time.Second, "there is nothing that the log must know")
	})
}
