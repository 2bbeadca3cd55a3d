package plantest

import (
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/internal/subagents"
)

// Calls generates calls that often conflict, and keys that are easy to confuse: lib, lib/a and library. Some calls are
// exclusive, among them those with an empty key.
//
// None has MakesCalls, so a domain keeps apart all of them that conflict. [Test] and [Property]
// also try calls that have it.
func Calls() *rapid.Generator[plan.Call] {
	claim := rapid.Custom(func(t *rapid.T) plan.Claim {
		return plan.Claim{
			Key: rapid.SampledFrom([]string{
				"a", "b", "a", "b", "a", "b", "lib", "lib/a", "/", "lib/a/x", "lib/b", "lib//a", "/lib", "library", "", "b/",
			}).Draw(t, "key"),
			Access: rapid.SampledFrom([]plan.Access{plan.Write, plan.Read}).Draw(t, "access"),
			Tree:   rapid.IntRange(0, 3).Draw(t, "tree") == 3,
		}
	})
	return rapid.Custom(func(t *rapid.T) plan.Call {
		return plan.Call{
			ConcurrencySafe: rapid.IntRange(0, 15).Draw(t, "exclusive") != 8,
			Claims:          rapid.SliceOfN(claim, 0, 4).Draw(t, "claims"),
		}
	})
}

// callsAndSubAgents is [Calls], except that some have MakesCalls.
func callsAndSubAgents() *rapid.Generator[plan.Call] { return subagents.Among(Calls()) }

// Messages generates the calls of one message, as [Calls] does.
func Messages() *rapid.Generator[[]plan.Call] { return rapid.SliceOfN(Calls(), 1, 5) }

// Conflict is [plan.Conflict] in the simplest way: it compares all claims of one call with all of the other.
func Conflict(a, b plan.Call) bool {
	if Exclusive(a) || Exclusive(b) {
		return true
	}
	for _, x := range a.Claims {
		for _, y := range b.Claims {
			if (x.Access != plan.Read || y.Access != plan.Read) && (includes(x, y) || includes(y, x)) {
				return true
			}
		}
	}
	return false
}

// Exclusive is [plan.Call.Exclusive] in the simplest way.
func Exclusive(c plan.Call) bool {
	return !c.ConcurrencySafe || slices.ContainsFunc(c.Claims, func(c plan.Claim) bool { return strings.Trim(c.Key, "/") == "" })
}

// includes reports whether a includes the key of b.
func includes(a, b plan.Claim) bool {
	x, y := strings.TrimRight(a.Key, "/"), strings.TrimRight(b.Key, "/")
	return x == y || a.Tree && strings.HasPrefix(y, x+"/")
}
