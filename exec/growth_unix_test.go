//go:build unix

package exec_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func returnsAtOnce(context.Context) error { return nil }

// lookups returns one message of calls with look-ups, which write one key or each its own.
func lookups(w way, oneKey bool) func(b *testing.B, n int) {
	return func(b *testing.B, n int) {
		message := make([]work, n)
		for i := range message {
			class := plan.Writes("k")
			if !oneKey {
				class = plan.Writes(fmt.Sprint(i))
			}
			message[i] = work{body: returnsAtOnce, lookup: func(context.Context) (plan.Call, error) {
				runtime.Gosched() // so that the answers come in any order
				return class, nil
			}}
		}
		assert.NoError(b, errors.Join(w(b.Context(), message)...))
	}
}

// subAgents returns sessions of which half wait for a shared permit, each with a key of its own.
// In each of the others, a sub-agent waits for one of these keys, or for its group.
func subAgents(groupSize int64) func(b *testing.B, n int) {
	return func(b *testing.B, n int) {
		w, shared := way(inLane), semaphore.NewWeighted(16)
		shared.TryAcquire(16)
		var sessions sync.WaitGroup
		domain := exec.NewDomain()
		opts := []exec.Option{exec.In(domain), exec.Shared(shared), exec.Group(semaphore.NewWeighted(groupSize), "agent")}
		session := func(call work) {
			sessions.Go(func() { assert.NoError(b, w.one(b.Context(), call, opts...)) })
		}
		write := func(i int) work { return work{class: plan.Writes(fmt.Sprint(i)), body: returnsAtOnce} }
		for i := range n / 2 {
			session(write(i))
		}
		for i := range n / 2 {
			for !isClaimed(domain, write(i).class) {
				time.Sleep(time.Millisecond)
			}
		}
		for i := range n / 2 {
			session(work{tool: "agent", class: subAgent, body: calling(w, write(i))})
		}
		for exec.WaitsInGraph() < min(n/2, int(groupSize)) {
			time.Sleep(time.Millisecond)
		}
		shared.Release(16)
		sessions.Wait()
	}
}

func isClaimed(d exec.Domain, class plan.Call) bool {
	probe, _ := d.Enqueue(exec.Request{Call: class})
	defer probe.Release()
	_, blocked := probe.Blocked()
	return blocked
}

func processorTime(f func()) time.Duration {
	used := func() time.Duration {
		var usage syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	runtime.GC()
	before := used()
	f()
	return used() - before
}

// BenchmarkGrowth reports by what factor the processor time grows with ten times as many calls.
func BenchmarkGrowth(b *testing.B) {
	size := 500
	if testing.Short() {
		size = 10
	}
	for _, c := range []struct {
		name string
		run  func(b *testing.B, n int)
	}{
		{"look-ups/lane/own-keys", lookups(inLane, false)},
		{"look-ups/lane/one-key", lookups(inLane, true)},
		{"look-ups/gate/own-keys", lookups(atGate, false)},
		{"look-ups/gate/one-key", lookups(atGate, true)},
		{"sub-agents/full-shared", subAgents(1 << 30)},
		{"sub-agents/full-shared-and-group", subAgents(4)},
	} {
		b.Run(c.name, func(b *testing.B) {
			var small, large time.Duration
			for b.Loop() {
				small += processorTime(func() {
					for range 10 {
						c.run(b, size)
					}
				})
				large += processorTime(func() { c.run(b, 10*size) })
			}
			b.ReportMetric(10*float64(large)/float64(small), "x-growth")
			b.ReportMetric(float64(large)/float64(b.N*10*size), "cpu-ns/call")
		})
	}
}
