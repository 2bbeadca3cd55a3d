package line_test

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/domaintest"
	"github.com/keywave-go/keywave/exec/line"
	"github.com/keywave-go/keywave/plan"
)

func newSet(t *testing.T, log line.Log) *line.Set {
	s := line.NewSet(func(string) line.Log { return log })
	t.Cleanup(func() { assert.NoError(t, s.Close(context.Background())) })
	return s
}

type countingLog struct {
	line.Log
	appends *atomic.Int64
}

func (l *countingLog) Append(ctx context.Context, after uint64, records ...line.Record) ([]line.Entry, error) {
	l.appends.Add(1)
	return l.Log.Append(ctx, after, records...)
}

func TestDomainOfASet(t *testing.T) {
	domaintest.Test(t, func(t *testing.T) exec.Domain { return newSet(t, line.NewLog()).Domain("a") })
}

func TestIdleDomainsCostNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tenants = 200
		var appends atomic.Int64
		var logs []weak.Pointer[countingLog]
		s := line.NewSet(func(string) line.Log {
			log := &countingLog{line.NewLog(), &appends}
			logs = append(logs, weak.Make(log))
			return log
		})
		goroutines := runtime.NumGoroutine()
		kept := s.Domain("0")
		program, err := kept.Enqueue(exec.Request{Call: plan.Call{MakesCalls: true}})
		require.NoError(t, err)
		for i := range tenants {
			require.NoError(t, write(s.Domain(fmt.Sprint(i)), func(context.Context) {}))
		}
		synctest.Wait()
		assert.Less(t, runtime.NumGoroutine(), goroutines+tenants/10)

		appends.Store(0)
		time.Sleep(2 * leaseTime)
		assert.Zero(t, appends.Load())
		runtime.GC()
		for _, log := range logs {
			require.Nil(t, log.Value(), "its domain is still in memory")
		}

		assert.NoError(t, write(program, func(context.Context) {}), "a sub-agent that has paused")
		assert.NoError(t, write(kept, func(context.Context) {}))
		assert.Len(t, logs, tenants+1)
		require.NoError(t, s.Close(t.Context()))
		assert.ErrorIs(t, write(kept, func(context.Context) {}), line.ErrClosed)
	})
}

func TestDomainsThatWereIdleKeepCallsApart(t *testing.T) {
	for _, idle := range []time.Duration{time.Second, leaseTime - 1, leaseTime, 2 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			log := line.NewLog()
			var running atomic.Int64
			var hosts sync.WaitGroup
			for range 2 {
				d := newSet(t, log).Domain("a")
				hosts.Go(func() {
					for range 3 {
						assert.NoError(t, write(d, func(context.Context) {
							assert.EqualValues(t, 1, running.Add(1))
							time.Sleep(2 * leaseTime)
							running.Add(-1)
						}))
						time.Sleep(idle)
					}
				})
			}
			hosts.Wait()
		})
	}
}

func TestSweepRemovesADeadHost(t *testing.T) {
	for swept, want := range map[string]time.Duration{"a": 0, "": leaseTime} {
		synctest.Test(t, func(t *testing.T) {
			log := line.NewLog()
			dead, s := line.NewDomain(log), newSet(t, log)
			held, err := dead.Enqueue(exec.Request{})
			require.NoError(t, err)
			require.NoError(t, held.Wait(t.Context()))
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			require.Error(t, dead.Close(ctx))
			for range 5 {
				if swept != "" {
					s.Sweep(swept)
				}
				time.Sleep(leaseTime / 4)
			}
			began := time.Now()
			require.NoError(t, write(s.Domain("a"), func(context.Context) {}))
			assert.Equal(t, want, time.Since(began))
		})
	}
}

func TestHostsFarBackDoNotReadEachChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hosts, body = 60, 10 * time.Millisecond
		var appends atomic.Int64
		log := &countingLog{line.NewLog(), &appends}
		began := time.Now()
		var all sync.WaitGroup
		for range hosts {
			d := newSet(t, log).Domain("a")
			all.Go(func() { assert.NoError(t, write(d, func(context.Context) { time.Sleep(body) })) })
		}
		all.Wait()
		assert.Equal(t, hosts*body, time.Since(began), "nobody misses their turn")
		assert.Less(t, appends.Load(), int64(hosts*12))
	})
}
