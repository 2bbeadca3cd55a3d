package adapter_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/adapter"
)

// BenchmarkCall measures what a guard adds to a message with one call.
func BenchmarkCall(b *testing.B) {
	guard, call := newGuard(b), edit("1", "a")
	b.ReportAllocs()
	for b.Loop() {
		order := guard.NewOrder()
		order.Expect(call)
		assert.NoError(b, order.Run(b.Context(), call, sleep(0)))
	}
}

const throughputKeys = 1000

// throughput returns how many calls 100 sessions finish in a second. One call in five writes.
func throughput(b *testing.B, call func(ctx context.Context, tool string, key int) error) float64 {
	ctx, cancel := context.WithTimeout(b.Context(), time.Second)
	defer cancel()
	var finished atomic.Int64
	var wg sync.WaitGroup
	for session := range uint64(100) {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(1, session))
			for {
				tool := "read"
				if random.IntN(5) == 0 {
					tool = "edit"
				}
				err := call(ctx, tool, random.IntN(throughputKeys))
				if ctx.Err() != nil {
					return
				}
				assert.NoError(b, err)
				finished.Add(1)
			}
		})
	}
	wg.Wait()
	return float64(finished.Load())
}

// BenchmarkThroughput compares a guard with one RWMutex for each key, and with one for everything.
// Calls take 10 ms. It takes three seconds for each iteration.
func BenchmarkThroughput(b *testing.B) {
	body, guard := sleep(10*time.Millisecond), newGuard(b)
	guarded := func(ctx context.Context, tool string, key int) error {
		call := adapter.Call{Name: tool, Arguments: fmt.Sprintf(`{"key":%d}`, key)}
		order := guard.NewOrder()
		order.Expect(call)
		return order.Run(ctx, call, body)
	}
	withMutexes := func(count int) func(context.Context, string, int) error {
		mutexes := make([]sync.RWMutex, count)
		return func(ctx context.Context, tool string, key int) error {
			var lock sync.Locker = &mutexes[key%count]
			if tool == "read" {
				lock = mutexes[key%count].RLocker()
			}
			lock.Lock()
			defer lock.Unlock()
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return body(ctx)
		}
	}
	var perKey, withGuard, oneMutex float64
	for b.Loop() {
		perKey += throughput(b, withMutexes(throughputKeys))
		withGuard += throughput(b, guarded)
		oneMutex += throughput(b, withMutexes(1))
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(perKey/float64(b.N), "calls/s-per-key")
	b.ReportMetric(withGuard/perKey, "guard/per-key")
	b.ReportMetric(oneMutex/perKey, "one-mutex/per-key")
}
