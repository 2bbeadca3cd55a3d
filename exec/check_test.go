package exec_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func needs(need plan.Call) func(context.Context) error {
	return func(ctx context.Context) error { return exec.CheckClaims(ctx, need) }
}

func TestE21AMissingClaimIsAnError(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		ctx := as(t.Context(), "a")
		for _, opts := range [][]exec.Option{nil, {exec.In(exec.NewDomain()), byTenant}} {
			for _, c := range []struct {
				held, need plan.Call
				want       string
			}{
				{plan.Call{}, plan.WritesTree("a"), ""},
				{plan.Call{}, plan.Call{}, ""},
				{plan.WritesTree("a"), plan.Reads("a/1"), ""},
				{subAgent, plan.Free(), ""},
				{plan.Writes("a"), plan.Writes("a", "b"), `the call of cancel has no claim to write b: add plan.Writes("b")`},
				{plan.Reads("a"), plan.Writes("a"), `plan.Writes("a")`},
				{plan.Writes("a"), plan.ReadsTree("a"), `plan.ReadsTree("a")`},
				{plan.Writes("a"), plan.Writes(""), "without a key"},
				{plan.Call{MakesCalls: true}, plan.Reads("a"), "in place of MakesCalls"},
			} {
				call := work{tool: "cancel", class: c.held, body: needs(c.need)}
				for _, call := range []work{call, {class: subAgent, body: calling(w, call)}, {body: calling(w, call)}} {
					err := w.one(ctx, call, opts...)
					if c.want == "" {
						assert.NoError(t, err)
					} else {
						assert.ErrorContains(t, err, c.want)
					}
				}
			}
		}
		assert.NoError(t, exec.CheckClaims(ctx, plan.Writes("a")))
	})
}

func TestE21AnInnerCallHasNoMoreThanItsParent(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var seen []string
		report := exec.OnUnclaimed(func(e *exec.UnclaimedError) { seen = append(seen, e.Tool+" "+e.Claim.String()) })
		parent := work{tool: "task", class: plan.Writes("a"), body: func(ctx context.Context) error {
			_ = w.one(ctx, work{tool: "shell", body: needs(plan.Writes("a", "b"))})
			return nil
		}}
		require.NoError(t, w.one(t.Context(), parent, report, report))
		assert.Equal(t, []string{"task write b", "task write b"}, seen)
	})
}

func TestE21ALookupInASubAgentIsNotChecked(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		inner := work{body: needs(plan.Writes("a")), lookup: func(ctx context.Context) (plan.Call, error) {
			return plan.Writes("a"), exec.CheckClaims(ctx, plan.Reads("a"))
		}}
		assert.NoError(t, w.one(t.Context(), work{class: subAgent, body: calling(w, inner)}, exec.In(exec.NewDomain())))
	})
}
