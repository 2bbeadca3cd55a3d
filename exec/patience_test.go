package exec_test

import (
	"context"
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
		late := g.Reserve("late", write)
		_, err = g.Reserve("next", write).Enter(t.Context())
		require.ErrorIs(t, err, exec.ErrAbsent)
		g.Reserve("unrelated", plan.Free)
		_, err = late.Enter(t.Context())
		assert.NoError(t, err)
	})
}
