package exec_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func TestE1ResultsHaveTheOrderOfTheCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, admission := range ordered {
			results, err := exec.Run(t.Context(), times(4, plan.Free()), func(ctx context.Context, i int) (int, error) {
				return i * i, sleep(ctx, time.Duration(4-i)*time.Second)
			}, exec.Admit(admission))
			require.NoError(t, err)
			assert.Equal(t, []int{0, 1, 4, 9}, results, name)
		}
	})
}

func TestE2CommitsInOrderAndEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(times(3, plan.Free())...)
		jobs[0].takes, jobs[1].takes, jobs[2].takes = 4*time.Second, 10*time.Second, 2*time.Second
		require.NoError(t, wait(submit(t, t.Context(), jobs)))
		assert.Equal(t, []string{
			"2s settled 2",
			"4s settled 0", "4s commit 0",
			"10s settled 1", "10s commit 1", "10s commit 2",
		}, j.of("settled", "commit"))
	})
}

func TestE3LimitIsKeptAndUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(times(5, plan.Free())...)
		for i, b := range jobs {
			b.takes = time.Duration(1+i) * time.Second
		}
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(2))))
		assert.ElementsMatch(t, []string{"0s run 0", "0s run 1", "1s run 2", "2s run 3", "4s run 4"}, j.of("run"))
	})
}

// Call 0 waits for its approval while calls 1 and 2 run. Then it is the first to run.
func TestE3LimitCountsApprovedCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(times(5, plan.Free())...)
		for _, b := range jobs {
			b.takes = time.Minute
		}
		jobs[0].asks(time.Second)
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(2))))
		assert.ElementsMatch(t, []string{"0s run 1", "0s run 2", "1m0s run 0", "1m0s run 3", "2m0s run 4"}, j.of("run"))
	})
}

// Call 0 returns after a second. Its outcome goes to a slow disk, and its commit finds that call 2 must run alone.
func TestE3RecordCommitThenStartTheNext(t *testing.T) {
	for _, admission := range []func() plan.Admission{plan.NewRolling, plan.NewWaves, plan.NewKeyed} {
		for range 20 {
			synctest.Test(t, func(t *testing.T) {
				j := newJournal()
				jobs := j.jobs(times(3, plan.Free())...)
				jobs[0].takes, jobs[1].takes = time.Second, 9*time.Second
				jobs[0].settled = func(context.Context, exec.Outcome) error { <-time.After(time.Second); return nil }
				jobs[0].commit = func(context.Context) error {
					<-time.After(time.Second)
					jobs[2].class = plan.Call{}
					return nil
				}
				require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(2), exec.Admit(admission))))
				events := j.of("commit", "run")
				require.Equal(t, []string{"9s commit 1", "9s run 2", "9s commit 2"}, events[len(events)-3:])
			})
		}
	}
}

// Call 0 returns while call 1 is being prepared. Its commit can change call 1, and comes first.
func TestE3CommitDuringPrepareComesBeforeTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(plan.Free(), plan.Free())
		jobs[0].takes = time.Second
		committed := false
		jobs[0].commit = func(context.Context) error { committed = true; return nil }
		jobs[1].prepare = func(context.Context) (exec.Decision, error) { time.Sleep(2 * time.Second); return exec.Proceed, nil }
		jobs[1].run = func(context.Context) exec.Outcome { assert.True(t, committed); return exec.Outcome{} }
		require.NoError(t, wait(submit(t, t.Context(), jobs)))
		assert.Equal(t, []string{"0s prepare 0", "0s prepare 1", "2s commit 0", "2s prepare 1", "4s commit 1"}, j.of("prepare", "commit"))
	})
}

func TestE3FlushOnceForWhatArrivesMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		jobs := j.jobs(times(4, plan.Free())...)
		recorded, durable := 0, 0
		for i, b := range jobs {
			b.takes = time.Second + time.Duration(i)*time.Millisecond
			b.settled = func(context.Context, exec.Outcome) error { recorded++; return nil }
			b.commit = func(context.Context) error { assert.Greater(t, durable, i); return nil }
		}
		flush := func(context.Context) error {
			j.add(-1, "flush", nil)
			<-time.After(time.Second)
			durable = recorded
			return nil
		}
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Flush(flush))))
		assert.Equal(t, []string{"1s settled 0", "1s flush -1", "2s settled 1", "2s settled 2", "2s settled 3", "2s flush -1"},
			j.of("settled", "flush"))
	})
}

// With a limit of 1, a call does not overtake another one that waits for its approval either.
func TestE3LimitOfOneIsSerial(t *testing.T) {
	ordered["first-fit"] = plan.NewFirstFit
	defer delete(ordered, "first-fit")
	for name, admission := range ordered {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			jobs := j.jobs(plan.Writes("a"), plan.Call{}, plan.Reads("b"), plan.Writes("c"))
			var want []string
			for i, b := range jobs {
				b.takes = time.Second
				b.asks(time.Second)
				want = append(want, fmt.Sprintf("%ds run %d", 2*i+1, i), fmt.Sprintf("%ds commit %d", 2*i+2, i))
			}
			require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(1), exec.Admit(admission))))
			assert.Equal(t, want, j.of("run", "commit"), name)
		})
	}
}
