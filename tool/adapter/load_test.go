package adapter_test

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
)

// decode is the check that a framework makes after the guard.
func decode(c adapter.Call) (in scenario.Args, err error) {
	err = json.Unmarshal([]byte(c.Arguments), &in)
	if err == nil && in.File == "" {
		err = errors.New("the argument file is missing")
	}
	return in, err
}

func textOf(result string, err error) string {
	if err != nil {
		return err.Error()
	}
	return result
}

// behindGuard tells the guard about bad calls as an adapter does. The test of kwgosdk runs the same
// load through a real server.
func behindGuard(config adapter.Config) func(*testing.T, scenario.Body) scenario.Caller {
	return func(t *testing.T, body scenario.Body) scenario.Caller {
		guard := guardOf(t, config)
		return func(ctx context.Context, c adapter.Call) string {
			in, invalid := decode(c)
			ctx = hint.With(ctx, hint.Facts{
				UnknownTool: !slices.Contains(scenario.ServiceTools, c.Name),
				Validate:    func() error { return invalid },
			})
			order := guard.NewOrder()
			order.Expect(c)
			var result string
			err := order.Run(ctx, c, func(ctx context.Context) (err error) {
				if invalid != nil {
					return invalid
				}
				result, err = body(ctx, c.Name, in)
				return err
			})
			return textOf(result, err)
		}
	}
}

// behindOneLock refuses bad calls, and gives the others one lock for readers and writers. It is a
// semaphore, because no virtual time passes while a goroutine waits for a sync.RWMutex. As in that
// type, writers first wait for each other, so all waiting readers run between two of them.
func behindOneLock(t *testing.T, body scenario.Body) scenario.Caller {
	writers, lock := semaphore.NewWeighted(1), semaphore.NewWeighted(math.MaxInt32)
	return func(ctx context.Context, c adapter.Call) string {
		in, err := decode(c)
		if err != nil {
			return err.Error()
		}
		weight := int64(1)
		if c.Name != "read" {
			weight = math.MaxInt32
			assert.NoError(t, writers.Acquire(ctx, 1))
			defer writers.Release(1)
		}
		assert.NoError(t, lock.Acquire(ctx, weight))
		defer lock.Release(weight)
		return textOf(body(ctx, c.Name, in))
	}
}

// This benchmark is a test because only tests can run in virtual time.
func TestManySessions(t *testing.T) {
	sessions := 1000
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		sessions = 10_000
	}
	t.Run("guard", func(t *testing.T) {
		waits := scenario.RunLoad(t, sessions, behindGuard(scenario.LoadConfig()))
		assert.Zero(t, slices.Max(waits.NoConflict))
		assert.Zero(t, slices.Max(waits.Bad))
		assert.Positive(t, slices.Max(waits.Tenant0), "the undeclared tool runs alone")
	})

	control := func(name string, serve func(*testing.T, scenario.Body) scenario.Caller) {
		t.Run(name, func(t *testing.T) {
			waits := scenario.RunLoad(t, sessions, serve)
			assert.Positive(t, slices.Max(waits.NoConflict))
		})
	}
	lenient, undivided := scenario.LoadConfig(), scenario.LoadConfig()
	lenient.RefuseBadCalls = false
	undivided.Options = nil
	control("without RefuseBadCalls", behindGuard(lenient))
	control("without Tenant", behindGuard(undivided))
	control("one RWMutex", behindOneLock)
}
