package adapter_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
	"github.com/keywave-go/keywave/tool/rules"
)

// A load is a service with ten tenants, in which each session edits a record of its own. A call
// takes 100 ms, and 1 % take 30 s. Another 0.1 % name an unknown tool or lack their argument. One
// session of tenant 0 calls an undeclared tool, so only calls of that tenant have a true conflict.
type load struct {
	sessions int
	tenants  bool // the guard is told the tenant
	schemas  bool // the guard is told about bad calls, as the adapters do
}

var editSchema = validate.Strict(json.RawMessage(`{"required": ["key"]}`))

// waits returns how long the good calls of tenants 1 to 9 have waited, sorted.
func (l load) waits(t *testing.T) []time.Duration {
	config := adapter.Config{Rules: rules.Rules{"edit": rules.WritesKey("k", "key")}}
	if l.tenants {
		config.Options = []exec.Option{exec.Tenant(tenantOf)}
	}
	guard := guardOf(t, config)
	bySession := make([][]time.Duration, l.sessions)
	var wg sync.WaitGroup
	for i := range l.sessions {
		wg.Go(func() { bySession[i] = l.session(t, guard, i) })
	}
	wg.Wait()
	return slices.Sorted(slices.Values(slices.Concat(bySession...)))
}

func (l load) session(t *testing.T, guard *adapter.Guard, session int) (waits []time.Duration) {
	random, tenant := rand.New(rand.NewPCG(1, uint64(session))), session%10
	for range 4 {
		time.Sleep(time.Duration(random.Int64N(int64(20 * time.Second))))
		good := edit("", strconv.Itoa(session))
		call, takes := good, 100*time.Millisecond
		switch chance := random.Float64(); {
		case session == 0:
			call.Name = "undeclared"
		case chance < 0.0005:
			call.Name, takes = "unknown", 0
		case chance < 0.001:
			call.Arguments, takes = "{}", 0
		case chance < 0.011:
			takes = 30 * time.Second
		}
		ctx := context.WithValue(t.Context(), userKey{}, &user{tenant: strconv.Itoa(tenant)})
		if l.schemas {
			check := func() error { return editSchema.Check(call.Arguments) }
			ctx = hint.With(ctx, hint.Facts{UnknownTool: call.Name == "unknown", Validate: check})
		}
		start := time.Now()
		err := guard.NewOrder().Run(ctx, call, sleep(takes))
		if call == good && tenant != 0 {
			assert.NoError(t, err)
			waits = append(waits, time.Since(start)-takes)
		}
	}
	return waits
}

// This benchmark is a test because only tests can run in virtual time.
func TestManySessions(t *testing.T) {
	sessions := 1000
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		sessions = 10_000
	}
	for _, l := range []load{
		{sessions: sessions, tenants: true, schemas: true},
		{sessions: sessions, tenants: true},
		{sessions: sessions},
	} {
		synctest.Test(t, func(t *testing.T) {
			waits := l.waits(t)
			percentile := func(p int) float64 { return waits[(len(waits)-1)*p/100].Seconds() }
			t.Logf("%+v: %d calls without a conflict wait %.1f s (median), %.1f s (99th percentile), %.1f s (longest)",
				l, len(waits), percentile(50), percentile(99), percentile(100))
			if l.schemas {
				assert.Zero(t, percentile(100))
			} else {
				assert.Positive(t, percentile(100), "the control")
			}
		})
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
