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

// A slowBank takes a second for each statement.
type slowBank struct {
	running, debits, credits atomic.Int32
	overlapped               atomic.Bool
}

func (b *slowBank) execute(statement string) {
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
}

func (b *slowBank) connect(permits int64) singleConnection {
	return singleConnection{inUse: semaphore.NewWeighted(permits), execute: b.execute}
}

func transferTool(t *testing.T, c singleConnection) *tool.Tool {
	transfer, err := c.transferTool()
	require.NoError(t, err)
	return transfer
}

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

		withMutex := newTool(t, tool.Spec[none, string]{
			Name: "control",
			ClassifyContext: func(ctx context.Context, _ none) (plan.Call, error) {
				return plan.Free(), connection.use(context.WithoutCancel(ctx))
			},
			Run: func(context.Context, none) (string, error) { return "", nil },
		})
		assert.Greater(t, sendTwice(t, withMutex, time.Second, grace), 9*time.Minute)
	})
}

func TestAStopLeavesNoTransferHalfDone(t *testing.T) {
	acquiringTwice := func(t *testing.T, c singleConnection) *tool.Tool {
		return newTool(t, tool.Spec[none, string]{
			Name: "control",
			Run: func(ctx context.Context, _ none) (string, error) {
				if err := c.use(ctx, "debit"); err != nil {
					return "", err
				}
				return "transferred", c.use(ctx, "credit")
			},
		})
	}
	halfDone := func(newTransfer func(*testing.T, singleConnection) *tool.Tool) (count int) {
		for stopAt := 500 * time.Millisecond; stopAt < 20*time.Second; stopAt += time.Second {
			synctest.Test(t, func(t *testing.T) {
				bank, inDomain := new(slowBank), exec.In(exec.NewDomain())
				transfer := newTransfer(t, bank.connect(1))
				var otherUser sync.WaitGroup
				otherUser.Go(func() { sendTwice(t, transfer, time.Hour, inDomain) })
				sendTwice(t, transfer, stopAt, inDomain)
				otherUser.Wait()
				assert.False(t, bank.overlapped.Load())
				assert.GreaterOrEqual(t, bank.credits.Load(), int32(2), "those of the other user")
				count += int(bank.debits.Load() - bank.credits.Load())
			})
		}
		return count
	}
	assert.Zero(t, halfDone(transferTool))
	assert.Positive(t, halfDone(acquiringTwice))
}
