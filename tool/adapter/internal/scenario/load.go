package scenario

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// LoadConfig returns the settings that the README recommends for a service, for [RunLoad].
func LoadConfig() adapter.Config {
	return adapter.Config{
		Rules: rules.Rules{
			"read": rules.ReadsKey("record", "file"),
			"edit": rules.WritesKey("record", "file"),
		},
		RefuseBadCalls: true,
		Options:        []exec.Option{exec.Tenant(tenantOf)},
	}
}

// A Caller makes one call, and returns its result or its error as text.
type Caller func(ctx context.Context, c adapter.Call) string

// Waits say how long some calls have waited.
type Waits []time.Duration

func (w Waits) String() string {
	sorted := slices.Sorted(slices.Values(w))
	percentile := func(p int) float64 { return sorted[(len(w)-1)*p/100].Seconds() }
	return fmt.Sprintf("%5d calls wait %.1f s (median), %.1f s (99th percentile), %.1f s (longest)",
		len(w), percentile(50), percentile(99), percentile(100))
}

// A LoadResult has the wait of every call of [RunLoad].
type LoadResult struct {
	NoConflict Waits // the good calls of tenants 1 to 9
	Tenant0    Waits // the good calls of the tenant whose undeclared tool conflicts with them all
	Bad        Waits
}

// RunLoad simulates ten tenants in virtual time, and logs the waits. Each session makes four calls
// on a record of its own, with pauses of up to 20 s. One call in five writes. A call takes 100 ms,
// and 1 % take 30 s. Another 0.1 % are bad: they name an unknown tool, or are an edit without its
// argument. One session of tenant 0 calls the undeclared tool "shell".
func RunLoad(t *testing.T, sessions int, serve func(*testing.T, Body) Caller) LoadResult {
	var l load
	synctest.Test(t, func(t *testing.T) {
		l.caller = serve(t, new(service).body)
		var wg sync.WaitGroup
		for session := range sessions {
			wg.Go(func() { l.runSession(t, session) })
		}
		wg.Wait()
	})
	require.NotEmpty(t, l.result.Bad, "there are too few sessions")
	t.Logf("%d sessions\nno conflict: %v\ntenant 0:    %v\nbad:         %v",
		sessions, l.result.NoConflict, l.result.Tenant0, l.result.Bad)
	return l.result
}

type load struct {
	caller Caller

	mu     sync.Mutex
	result LoadResult
}

func (l *load) runSession(t *testing.T, session int) {
	random, tenant := rand.New(rand.NewPCG(1, uint64(session))), session%10
	ctx := context.WithValue(t.Context(), tenantKey{}, strconv.Itoa(tenant))
	for range 4 {
		time.Sleep(time.Duration(random.Int64N(int64(20 * time.Second))))
		c, takes, isBad := drawCall(random, session)
		start := time.Now()
		answer := l.caller(ctx, c)
		wait := time.Since(start) - takes
		assert.Equal(t, isBad, answer != "did "+c.Name, answer)

		l.mu.Lock()
		switch {
		case isBad:
			l.result.Bad = append(l.result.Bad, wait)
		case tenant == 0:
			l.result.Tenant0 = append(l.result.Tenant0, wait)
		default:
			l.result.NoConflict = append(l.result.NoConflict, wait)
		}
		l.mu.Unlock()
	}
}

func drawCall(random *rand.Rand, session int) (c adapter.Call, takes time.Duration, isBad bool) {
	tool := "read"
	if random.IntN(5) == 0 {
		tool = "edit"
	}
	takes = 100 * time.Millisecond
	switch chance := random.Float64(); {
	case session == 0:
		tool = "shell"
	case chance < 0.0005:
		return adapter.Call{Name: "raed", Arguments: "{}"}, 0, true
	case chance < 0.001:
		return adapter.Call{Name: "edit", Arguments: "{}"}, 0, true
	case chance < 0.011:
		takes = 30 * time.Second
	}
	return call(tool, strconv.Itoa(session), takes), takes, false
}
