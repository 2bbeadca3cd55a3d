package exec_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// Package tool observes a lane, and so can the caller.
func TestObserveTwice(t *testing.T) {
	var first, second []exec.Step
	_, err := exec.Run(t.Context(), []plan.Call{plan.Free()}, func(context.Context, int) (int, error) { return 0, nil },
		exec.Observe(func(e exec.Event) { first = append(first, e.Step) }),
		exec.Observe(func(e exec.Event) { second = append(second, e.Step) }))
	require.NoError(t, err)
	assert.NotEmpty(t, first)
	assert.Equal(t, first, second)
}

func TestALaneTellsItsSettings(t *testing.T) {
	settings := func(opts ...exec.Option) []any {
		l := submit(t, t.Context(), nil, opts...)
		require.NoError(t, wait(l))
		limit, keyed, flushes := l.Settings()
		return []any{limit, keyed, flushes}
	}
	keyed := exec.Admit(plan.NewKeyed)
	assert.Equal(t, []any{exec.DefaultLimit, false, false}, settings())
	assert.Equal(t, []any{2, true, true}, settings(exec.Limit(2), keyed, exec.Flush(takes(0))))
	assert.Equal(t, []any{1, false, false}, settings(exec.Limit(1), keyed))
}
