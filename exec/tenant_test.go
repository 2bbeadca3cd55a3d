package exec_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

type tenantKey struct{}

var byTenant = exec.Tenant(func(ctx context.Context) (string, error) {
	name, ok := ctx.Value(tenantKey{}).(string)
	if !ok {
		return "", errTest
	}
	return name, nil
})

func as(ctx context.Context, tenant string) context.Context {
	return context.WithValue(ctx, tenantKey{}, tenant)
}

func TestE18CallsConflictWithinTheirTenantOnly(t *testing.T) {
	classes := []plan.Call{{}, plan.Free(), plan.Reads("b/k"), plan.Writes("b/k"), plan.Writes("k"), plan.ReadsTree("b"), plan.Writes("/")}
	bothWays(t, func(t *testing.T, w way) {
		domain := exec.In(exec.NewDomain())
		for _, other := range []string{"a", "a/b", "a/", "A"} {
			for _, first := range classes {
				for _, second := range classes {
					var g gauge
					var sessions sync.WaitGroup
					body := g.count(takes(time.Second))
					sessions.Go(func() {
						assert.NoError(t, w.one(as(t.Context(), "a"), work{class: first, body: body}, domain, byTenant))
					})
					assert.NoError(t, w.one(as(t.Context(), other), work{class: second, body: body}, domain, byTenant))
					sessions.Wait()
					conflict := other == "a" && plan.Conflict(first, second)
					assert.Equal(t, conflict, g.peak == 1, "%v, and %v of %s", first, second, other)
				}
			}
		}
	})
}

func TestE18NothingRunsWithoutATenant(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		domain := exec.In(exec.NewDomain())
		assert.ErrorIs(t, w.one(t.Context(), work{}, domain, byTenant), errTest)
		assert.ErrorContains(t, w.one(as(t.Context(), ""), work{}, domain, byTenant), "empty")
		assert.ErrorIs(t, w.one(as(t.Context(), "a"), work{}, byTenant), exec.ErrOption)
		assert.ErrorIs(t, w.one(t.Context(), work{}, exec.Tenant(nil)), exec.ErrOption)
	})
}

func TestE18InnerCallsStayInTheirTenant(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		domain := exec.In(exec.NewDomain())
		for _, parent := range []plan.Call{subAgent, {}, plan.Writes("k")} {
			var g gauge
			inner := []work{{class: plan.Free(), body: takes(0)}, {class: plan.Writes("k"), body: takes(0)}, {body: g.count(takes(time.Second))}}
			outer := work{class: parent, body: func(ctx context.Context) error { return errors.Join(w(ctx, inner)...) }}
			var sessions sync.WaitGroup
			for _, tenant := range []string{"a", "a", "b"} {
				sessions.Go(func() { assert.NoError(t, w.one(as(t.Context(), tenant), outer, domain, byTenant)) })
			}
			sessions.Wait()
			assert.Equal(t, 2, g.peak)
		}
		crosses := work{body: func(ctx context.Context) error { return w.one(as(ctx, "b"), work{}) }}
		assert.ErrorIs(t, w.one(as(t.Context(), "a"), crosses, domain, byTenant), exec.ErrUncovered)

		forAll := work{body: func(ctx context.Context) error { return w.one(as(ctx, "b"), work{body: takes(0)}, byTenant) }}
		assert.NoError(t, w.one(t.Context(), forAll, domain), "a call without a tenant can make calls for one")
	})
}

func TestWaitsShowTheKeysAsDeclared(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx, domain := as(t.Context(), "a"), exec.In(exec.NewDomain())
		for _, c := range []struct {
			running, waiting plan.Call
			reason           string
			mine             plan.Claim
		}{
			{plan.Writes("k"), plan.Reads("k"), "(write k)", plan.Claim{Key: "k", Access: plan.Read}},
			{plan.Call{}, plan.Reads("k"), "(exclusive)", plan.Claim{}},
			{plan.Writes("k"), plan.Call{}, "(exclusive)", plan.Claim{}},
		} {
			go w.one(ctx, work{class: c.running, body: takes(time.Second)}, domain, byTenant)
			synctest.Wait()
			var line exec.Timeline
			require.NoError(t, w.one(ctx, work{class: c.waiting, body: takes(0)}, domain, byTenant, exec.Observe(line.Add)))
			waits := line.Spans()[0].Waits
			require.Len(t, waits, 1)
			assert.Equal(t, "call 1 of another lane "+c.reason, waits[0].String())
			assert.Equal(t, c.mine, waits[0].Block.Mine)
		}
	})
}

func TestALaneTellsItsTenant(t *testing.T) {
	type place struct {
		name     string
		inDomain bool
	}
	placeOf := func(ctx context.Context, opts ...exec.Option) (p place) {
		l, err := exec.NewLane(ctx, opts...)
		require.NoError(t, err)
		p.name, p.inDomain = l.Tenant()
		require.NoError(t, wait(l))
		return p
	}
	domain := exec.In(exec.NewDomain())
	tenant := exec.Tenant(func(context.Context) (string, error) { return "a/b %", nil })
	assert.Equal(t, place{}, placeOf(t.Context()))
	assert.Equal(t, place{"", true}, placeOf(t.Context(), domain))
	assert.Equal(t, place{"a/b %", true}, placeOf(t.Context(), domain, tenant))

	var inherited place
	body := func(ctx context.Context) error {
		inherited = placeOf(ctx)
		return nil
	}
	require.NoError(t, way(inLane).one(t.Context(), work{class: subAgent, body: body}, domain, tenant))
	assert.Equal(t, place{"a/b %", true}, inherited)
}
