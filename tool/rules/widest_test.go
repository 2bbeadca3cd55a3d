package rules_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
)

func TestWidestCoversWhatARuleCanClaim(t *testing.T) {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	const arguments = `{"a": "x", "b": "y", "url": "https://example.com/a", "patch": "*** Add File: a"}`
	for rule, want := range map[string]plan.Call{
		`{}`:                   {},
		`{"free": true}`:       plan.Free(),
		`{"immediate": true}`:  plan.Free(),
		`{"makesCalls": true}`: {ConcurrencySafe: true, MakesCalls: true},

		`{"makesCalls": true, "writes": [{"path": "a"}]}`: {
			ConcurrencySafe: true, MakesCalls: true, Claims: plan.WritesTree("file").Claims,
		},

		`{"reads": [{"key": "task", "of": "a"}]}`:                 plan.ReadsTree("task"),
		`{"writes": [{"path": "a"}, {"path": "b"}]}`:              plan.WritesTree("file"),
		`{"writes": [{"patch": "patch"}], "readsIf": {"a": "x"}}`: plan.WritesTree("file"),
		`{"reads": [{"url": "url"}], "writes": [{"path": "a"}]}`:  plan.Join(plan.ReadsTree("url"), plan.WritesTree("file")),
	} {
		r := parse(t, `{"tool*": `+rule+`}`)
		widest := r.Widest("tool")
		assert.Equal(t, want, widest, rule)
		assert.True(t, r.Widest("other").Exclusive())
		for _, paths := range []rules.Paths{root, rules.Recorded(`C:\work`)} {
			exact, err := r.Classify("tool", paths)([]byte(arguments))
			require.NoError(t, err)
			assert.Equal(t, want.Exclusive(), exact.Exclusive(), rule)
			assert.Equal(t, want.MakesCalls, exact.MakesCalls, rule)
			for _, claim := range exact.Claims {
				assert.True(t, widest.Covers(claim), "%s: %v", rule, claim)
			}
		}
	}
}

func TestRulesWithoutClaimsRefuseUses(t *testing.T) {
	for rule, want := range map[string]string{
		`{"makesCalls": true, "free": true, "writes": [{"key": "a"}]}`: "a free call",
		`{"immediate": true, "reads": [{"key": "a"}]}`:                 "waits for nothing",
		`{"immediate": true, "makesCalls": true}`:                      "waits for nothing",
	} {
		_, err := rules.Parse([]byte(`{"tool": ` + rule + `}`))
		assert.ErrorContains(t, err, want)
	}
}
