package canonical_test

import (
	"math/big"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool/internal/canonical"
)

func TestOnlyOtherSpellingsAreEqual(t *testing.T) {
	for _, c := range []struct {
		a, b  string
		equal bool
	}{
		{`{"a":1,"b":{"c":[1,2],"d":null}}`, ` { "b": {"d": null, "c": [1, 2]}, "a": 1 }`, true},
		{`{"a":"<é/😀"}`, `{"\u0061":"\u003c\u00e9\/\ud83d\ude00"}`, true},
		{`{"a":1e2,"b":1.50,"c":-0}`, `{"a":100,"b":1.5,"c":0}`, true},
		{``, `{ }`, true},
		{`null`, `{}`, true},
		{`{"a":9007199254740993}`, `{"a":9007199254740992}`, false},
		{`{"a":0.1}`, `{"a":0.10000000000000000001}`, false},
		{`{"a":1e99999999999}`, `{"a":1e99999999998}`, false},
		{`{"a":1}`, `{"a":"1"}`, false},
		{`{"a":[1,2]}`, `{"a":[2,1]}`, false},
		{`{"a":null}`, `{}`, false},
		{`{"a":1,"a":2}`, `{"a":2}`, false},
		{`{"a":"\ud800"}`, `{"a":"\ud801"}`, false},
		{`{"a":1} {}`, `{"a":1}`, false},
	} {
		assert.Equal(t, c.equal, canonical.Equal(c.a, c.b), "%s and %s", c.a, c.b)
	}
}

func TestNumbersAreEqualIfTheirValuesAre(t *testing.T) {
	number := rapid.StringMatching(`-?(0|1[01]{0,2})(\.[01]{1,3})?([eE][+-]?0?[0-2])?`)
	rapid.Check(t, func(t *rapid.T) {
		numbers := rapid.SliceOfN(number, 20, 20).Draw(t, "numbers")
		for _, a := range numbers {
			for _, b := range numbers {
				x, _ := new(big.Rat).SetString(a)
				y, _ := new(big.Rat).SetString(b)
				require.Equal(t, x.Cmp(y) == 0, canonical.Equal(a, b), "%s and %s", a, b)
			}
		}
	})
}

func TestTheFormInStoredQuestionsStays(t *testing.T) {
	got := canonical.Arguments(`{"z": [1.50, -200, 0.0], "a": "\u00e9<\n"}`)
	assert.Equal(t, `{"a":"é<\n","z":[15e-1,-2e2,0]}`, got)
}
