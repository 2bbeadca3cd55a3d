package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/internal/subagents"
	"github.com/keywave-go/keywave/plan/plantest"
)

var anyCall = subagents.Among(plantest.Calls())

func TestConflict(t *testing.T) {
	for _, tt := range []struct {
		a, b plan.Call
		want bool
	}{
		{plan.Free(), plan.Free(), false},
		{plan.Free(), plan.Writes("a"), false},
		{plan.Free(), plan.Call{}, true},
		{plan.Call{}, plan.Call{}, true},
		{plan.Reads("a"), plan.Reads("a"), false},
		{plan.Reads("a"), plan.Writes("a"), true},
		{plan.Writes("a"), plan.Writes("a"), true},
		{plan.Writes("a"), plan.Writes("b"), false},
		{plan.Writes("a", "b"), plan.Writes("b", "c"), true},
		{plan.Writes("src"), plan.Writes("src/a"), false}, // a key does not include those below it
		{tree(plan.Read, "src"), plan.Writes("src/a"), true},
		{tree(plan.Read, "src"), plan.Reads("src/a"), false},
		{tree(plan.Write, "src/a"), tree(plan.Read, "src"), true},
		{tree(plan.Write, "src/a"), tree(plan.Write, "src/b"), false},
		{plan.Reads(), plan.Free(), true}, // no key: exclusive
	} {
		assert.Equal(t, tt.want, plan.Conflict(tt.a, tt.b), "%v and %v", tt.a, tt.b)
		assert.Equal(t, tt.want, plan.Conflict(tt.b, tt.a), "%v and %v", tt.b, tt.a)
	}
	rapid.Check(t, func(t *rapid.T) {
		a, b := anyCall.Draw(t, "a"), anyCall.Draw(t, "b")
		assert.Equal(t, plantest.Conflict(a, b), plan.Conflict(a, b))
		assert.Equal(t, plantest.Exclusive(a), a.Exclusive())
	})
}

func TestAJoinedCallStandsForAllItsParts(t *testing.T) {
	assert.Equal(t, plan.Call{}, plan.Join())
	rapid.Check(t, func(t *rapid.T) {
		parts := plantest.Messages().Draw(t, "parts")
		for i := range parts { // the generator seldom varies these
			parts[i].ConcurrencySafe = rapid.Bool().Draw(t, "safe")
			parts[i].MakesCalls = rapid.Bool().Draw(t, "makes calls")
		}
		var claims []plan.Claim
		for _, part := range parts {
			claims = append(claims, part.Claims...)
		}
		usesResources := slices.ContainsFunc(parts, func(c plan.Call) bool { return !c.MakesCalls })

		joined := plan.Join(parts...)
		assert.ElementsMatch(t, claims, joined.Claims)
		assert.Equal(t, slices.ContainsFunc(parts, plantest.Exclusive), joined.Exclusive())
		assert.Equal(t, !usesResources, joined.MakesCalls)
	})
}

func TestP10OverlapNamesTheFirstConflictOfTwoSafeCalls(t *testing.T) {
	only := func(c plan.Claim) plan.Call { return plan.Call{ConcurrencySafe: true, Claims: []plan.Claim{c}} }
	rapid.Check(t, func(t *rapid.T) {
		a, b := anyCall.Draw(t, "a"), anyCall.Draw(t, "b")
		bothSafe := !plantest.Exclusive(a) && !plantest.Exclusive(b)
		first := slices.IndexFunc(a.Claims, func(c plan.Claim) bool { return plantest.Conflict(only(c), b) })

		ofA, ofB, found := plan.Overlap(a, b)
		require.Equal(t, bothSafe && first >= 0, found)
		if found {
			assert.Equal(t, a.Claims[first], ofA)
			assert.Contains(t, b.Claims, ofB)
			assert.True(t, plantest.Conflict(only(ofA), only(ofB)))
		}

		exclusive := plan.Call{Claims: a.Claims}
		_, _, foundFirst := plan.Overlap(exclusive, a)
		_, _, foundSecond := plan.Overlap(a, exclusive)
		assert.False(t, foundFirst || foundSecond, "with the same claims in an exclusive call")
	})
}

// Two calls with thousands of claims are compared in another way, with the same result.
func TestOverlapOfManyClaims(t *testing.T) {
	call := func(r *rand.Rand) plan.Call {
		c := plan.Free()
		for range 100 {
			c.Claims = append(c.Claims, plan.Claim{
				Key: fmt.Sprintf("src/%d/%d", r.IntN(20), r.IntN(2000)), Access: plan.Access(min(1, r.IntN(10))),
			})
		}
		c.Claims[r.IntN(100)] = plan.Claim{Key: fmt.Sprintf("src/%d", r.IntN(20)), Access: plan.Read, Tree: true}
		return c
	}
	overlaps := 0
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		a, b := call(r), call(r)
		var want [2]plan.Claim
		for _, mine := range a.Claims {
			if x, y, found := plan.Overlap(plan.Call{ConcurrencySafe: true, Claims: []plan.Claim{mine}}, b); found {
				want = [2]plan.Claim{x, y}
				overlaps++
				break
			}
		}
		x, y, found := plan.Overlap(a, b)
		assert.Equal(t, want, [2]plan.Claim{x, y})
		assert.Equal(t, plantest.Conflict(a, b), found)
	}
	assert.Greater(t, overlaps, 20)
	assert.Less(t, overlaps, 180)
}

// A body that holds the claims of c may make calls whose claims c covers.
func TestCovers(t *testing.T) {
	c := plan.Call{ConcurrencySafe: true, Claims: []plan.Claim{{Key: "a", Access: plan.Read}, {Key: "b"}, {Key: "src", Tree: true}}}
	for claim, want := range map[plan.Claim]bool{
		{Key: "a", Access: plan.Read}:          true,
		{Key: "a"}:                             false, // c only reads it
		{Key: "b"}:                             true,
		{Key: "b", Access: plan.Read}:          true,
		{Key: "b", Tree: true}:                 false,
		{Key: "src/a", Access: plan.Read}:      true,
		{Key: "src/a", Tree: true}:             true,
		{Key: "source", Access: plan.Read}:     false,
		{Key: "other", Access: plan.Access(9)}: false,
	} {
		assert.Equal(t, want, c.Covers(claim), "%v", claim)
		assert.True(t, plan.Call{}.Covers(claim), "an exclusive call covers %v", claim)
	}
}

func TestClaimString(t *testing.T) {
	for want, c := range map[string]plan.Claim{
		"write lib":       {Key: "lib/"},
		"read lib/...":    {Key: "lib", Access: plan.Read, Tree: true},
		`write ""`:        {Key: "/"},
		`write "my file"`: {Key: "my file"},
		`read "a\nb"`:     {Key: "a\nb", Access: plan.Read},
		"write " + strings.Repeat("a", 80) + "…" + strings.Repeat("b", 40): {Key: strings.Repeat("a", 200) + strings.Repeat("b", 200)},
	} {
		assert.Equal(t, want, c.String())
	}
}
