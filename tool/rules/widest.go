package rules

import (
	"slices"

	"github.com/keywave-go/keywave/plan"
)

// Widest returns the most that the rule of a tool can mean. It is for a call whose arguments do not
// fit the rule: such a call claims all parts of each key, all files for a path, and all URLs for a
// URL. What the rule only reads is still only read. Without a rule, the call is exclusive.
//
// "All files" are the keys that a [*keys.Root] and [Recorded] return. They do not include the keys
// of a [Paths] that names files in another way.
func (r Rules) Widest(tool string) plan.Call {
	rule, _ := r.Find(tool)
	class := rule.withoutClaims()
	add := func(access plan.Access, uses []Use) {
		for _, use := range uses {
			claim := plan.Claim{Key: use.topKey(), Access: access, Tree: true}
			if !slices.Contains(class.Claims, claim) {
				class.Claims = append(class.Claims, claim)
			}
		}
	}
	add(plan.Read, rule.Reads)
	add(plan.Write, rule.Writes)
	return class
}

// topKey returns the key whose tree has every key that u can claim.
func (u Use) topKey() string {
	switch {
	case u.Key != "":
		return u.Key
	case u.URL != "":
		return "url"
	}
	return "file"
}
