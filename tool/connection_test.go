package tool_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// These tests check the advice on a single connection in step 2 of DECLARING.md.

// A slowBank takes a second for each statement. Like package sql, it starts none after a cancel.
type slowBank struct {
	running, debits, credits atomic.Int32
	overlapped               atomic.Bool
}

func (b *slowBank) execute(ctx context.Context, statement string) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	running := b.running.Add(1)
	defer b.running.Add(-1)
	if running > 1 {
		b.overlapped.Store(true)
	}
	time.Sleep(time.Second)
	switch statement {
	case "debit":
		b.debits.Add(1)
	case "credit":
		b.credits.Add(1)
	}
	return nil
}

func (b *slowBank) connect(permits int64) singleConnection {
	return singleConnection{inUse: semaphore.NewWeighted(permits), execute: b.execute}
}

func transferTool(t *testing.T, c singleConnection) *tool.Tool { return newTool(t, c.spec()) }

// sendTwice sends two calls of a tool, stops them after a while, and returns how long the stop took.
func sendTwice(t *testing.T, transfer *tool.Tool, stopAt time.Duration, options ...exec.Option) time.Duration {
	ctx, cancel := context.WithTimeout(t.Context(), stopAt)
	defer cancel()
	start := time.Now()
	calls := []tool.Call{{Name: transfer.Name}, {Name: transfer.Name}}
	_, err := tool.Run(ctx, newSet(t, transfer), calls, options...)
	assert.ErrorIs(t, err, ctx.Err())
	return time.Since(start) - stopAt
}

// The calls conflict, so only their look-ups can overlap.
func TestLookupsNeedALockForASingleConnection(t *testing.T) {
	for permits, want := range map[int64]bool{1: false, 100: true} {
		synctest.Test(t, func(t *testing.T) {
			bank := new(slowBank)
			sendTwice(t, transferTool(t, bank.connect(permits)), time.Hour, exec.In(exec.NewDomain()))
			assert.EqualValues(t, 2, bank.credits.Load())
			assert.Equal(t, want, bank.overlapped.Load())
		})
	}
}

func TestALookupThatWaitsForTheConnectionDelaysNoStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		connection := new(slowBank).connect(1)
		require.True(t, connection.inUse.TryAcquire(1)) // as another user's long report would
		time.AfterFunc(10*time.Minute, func() { connection.inUse.Release(1) })
		grace := exec.GracePeriod(5 * time.Second)
		assert.Zero(t, sendTwice(t, transferTool(t, connection), time.Second, grace))

		withMutex := connection.spec()
		withMutex.ClassifyContext = func(ctx context.Context, in struct{}) (plan.Call, error) {
			return connection.findAccounts(context.WithoutCancel(ctx), in)
		}
		assert.Greater(t, sendTwice(t, newTool(t, withMutex), time.Second, grace), 9*time.Minute)
	})
}

func TestAStopLeavesNoTransferHalfDone(t *testing.T) {
	acquiringTwice := func(t *testing.T, c singleConnection) *tool.Tool {
		spec := c.spec()
		spec.Run = func(ctx context.Context, _ struct{}) (string, error) {
			for _, statement := range []string{"debit", "credit"} {
				if err := c.inUse.Acquire(ctx, 1); err != nil {
					return "", err
				}
				assert.NoError(t, c.execute(context.WithoutCancel(ctx), statement))
				c.inUse.Release(1)
			}
			return "transferred", nil
		}
		return newTool(t, spec)
	}
	halfDone := func(newTransfer func(*testing.T, singleConnection) *tool.Tool, otherBegins time.Duration) (count int) {
		for stopAt := 500 * time.Millisecond; stopAt < 20*time.Second; stopAt += time.Second {
			synctest.Test(t, func(t *testing.T) {
				bank, inDomain := new(slowBank), exec.In(exec.NewDomain())
				transfer := newTransfer(t, bank.connect(1))
				var otherUser sync.WaitGroup
				otherUser.Go(func() {
					time.Sleep(otherBegins)
					sendTwice(t, transfer, time.Hour, inDomain)
				})
				sendTwice(t, transfer, stopAt, inDomain)
				otherUser.Wait()
				assert.False(t, bank.overlapped.Load())
				assert.GreaterOrEqual(t, bank.credits.Load(), int32(2), "those of the other user")
				count += int(bank.debits.Load() - bank.credits.Load())
			})
		}
		return count
	}
	assert.Zero(t, halfDone(transferTool, 0))
	// When the other user comes later, the time of each debit is fixed, so some stop must hit one.
	assert.Zero(t, halfDone(transferTool, time.Minute))
	assert.Positive(t, halfDone(acquiringTwice, time.Minute))
}
