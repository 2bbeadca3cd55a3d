package exec_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// entersSoon returns the error of an Enter that may take a second.
func entersSoon(t *testing.T, p *exec.Place) error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := p.Enter(ctx)
	return err
}

// overdue returns the place of a writer of a, for which another has waited in vain.
func overdue(t *testing.T, g *exec.Gate) *exec.Place {
	late := reserve(g, plan.Writes("a"))
	_, err := reserve(g, plan.Writes("a")).Enter(t.Context())
	require.ErrorIs(t, err, exec.ErrAbsent)
	return late
}

func TestE17AnOvertakenCallDoesNotWriteLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		late := overdue(t, g)
		retry := reserve(g, plan.Writes("a"))
		enter(t, retry)
		retry.Leave()
		enter(t, reserve(g, plan.Free())) // an unrelated call does not undo that
		assert.ErrorIs(t, entersSoon(t, late), exec.ErrOvertaken)
		assert.ErrorIs(t, entersSoon(t, late), exec.ErrOvertaken)
	})
}

func TestE17AnOverdueCallThatHasEnteredKeepsItsPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		enter(t, overdue(t, g))
		assert.ErrorIs(t, entersSoon(t, reserve(g, plan.Writes("a"))), context.DeadlineExceeded)
	})
}

func TestE17PatienceBeginsWhenTheLastCallHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, start := newGate(t), time.Now()
		busy := reserve(g, plan.Free())
		enter(t, busy)
		time.AfterFunc(19*time.Second, busy.Leave)
		overdue(t, g)
		assert.Equal(t, 29*time.Second, time.Since(start))
	})
}

func TestALateCallThatNobodyHasPassedRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, err := exec.NewGate()
		require.NoError(t, err)
		write := func() plan.Call { return plan.Writes("k") }
		earlier, late := g.Reserve("earlier", write), g.Reserve("late", write)
		runAt(t, t.Context(), earlier, takes(0))
		_, err = g.Reserve("next", write).Enter(t.Context())
		require.ErrorIs(t, err, exec.ErrAbsent)
		runAt(t, t.Context(), g.Reserve("unrelated", plan.Free), takes(0))
		runAt(t, t.Context(), earlier, takes(0)) // the retry of an earlier call passes nothing
		_, err = late.Enter(t.Context())
		assert.NoError(t, err)
		late.Leave()

		// It is not late any more, so a call that follows it does not prevent a retry.
		runAt(t, t.Context(), g.Reserve("after", write), takes(0))
		runAt(t, t.Context(), late, takes(0))
	})
}

func TestAfterResumeLaterCallsWaitForAPausedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		first, second := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("a"))
		first.Pause()
		require.ErrorIs(t, entersSoon(t, second), exec.ErrPaused)
		g.Resume()
		assert.ErrorIs(t, entersSoon(t, second), context.DeadlineExceeded)
	})
}

func TestE17ACallThatWaitsIsNotAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		domain := exec.NewDomain()
		other, err := domain.Enqueue(exec.Request{Call: plan.Writes("a")})
		require.NoError(t, err)
		time.AfterFunc(time.Hour, other.Release)
		write := work{class: plan.Writes("a"), body: takes(0)}
		slow := work{body: takes(0), lookup: func(ctx context.Context) (plan.Call, error) {
			return write.class, sleep(ctx, time.Minute)
		}}
		assert.NoError(t, errors.Join(atGate(t.Context(), []work{slow, write, write}, exec.In(domain))...))
	})
}

// The framework may hold the second call back because the first one takes its only worker.
func TestE17AWaitInTheDomainUsesNoPatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		domain := exec.NewDomain()
		other, err := domain.Enqueue(exec.Request{Call: plan.Writes("b")})
		require.NoError(t, err)
		time.AfterFunc(time.Hour, other.Release)
		g, start := newGate(t, exec.In(domain)), time.Now()
		first := reserve(g, plan.Writes("b"))
		go func() {
			enter(t, first)
			first.Leave()
		}()
		overdue(t, g)
		assert.Equal(t, time.Hour+10*time.Second, time.Since(start))
	})
}

func TestE17ALateCallDoesNotHideThatAnotherIsOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		back, lost := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("b"))
		for _, p := range []*exec.Place{reserve(g, plan.Writes("a")), reserve(g, plan.Writes("b"))} {
			_, err := p.Enter(t.Context())
			require.ErrorIs(t, err, exec.ErrAbsent)
		}
		retry := reserve(g, plan.Writes("b"))
		enter(t, back)
		enter(t, retry)
		retry.Leave()
		err := entersSoon(t, lost)
		assert.ErrorIs(t, err, exec.ErrOvertaken)
		assert.ErrorContains(t, err, "call 2 ")
	})
}

func TestAWaitingCallCannotBeSkippedOrEnterTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate(t)
		first, waiting := reserve(g, plan.Writes("a")), reserve(g, plan.Writes("a"))
		enter(t, first)
		entered := make(chan error, 1)
		go func() {
			_, err := waiting.Enter(t.Context())
			entered <- err
		}()
		synctest.Wait()
		assert.ErrorContains(t, entersSoon(t, waiting), "call 2 has entered")

		waiting.Skip()
		synctest.Wait()
		assert.Empty(t, entered)
		first.Leave()
		assert.NoError(t, <-entered)
	})
}
