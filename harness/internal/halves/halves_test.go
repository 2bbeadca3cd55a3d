package halves

import (
	"encoding/json"
	"fmt"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUnquote(t *testing.T) {
	for quoted, want := range map[string]string{
		`"\ud83c"`: `\ud83c`, `"\uDF89"`: `\uDF89`, `"\udf89\uD83C"`: `\udf89\uD83C`,
		`"\udf89\u00e9\""`: `\udf89é"`, `"\\\\\ud83c"`: `\\\ud83c`, `"\ufffd\ud83c"`: "\uFFFD" + `\ud83c`,
		`"\udf89\ufffd"`: `\udf89` + "\uFFFD", `"\udf89\\ud83c"`: `\udf89\ud83c`,
		`"\ud83c\udf89\ud83c"`: `🎉\ud83c`,
	} {
		piece, hasHalf := Unquote([]byte(quoted))
		assert.True(t, hasHalf, quoted)
		assert.Equal(t, want, piece, quoted)
	}
	for _, other := range []string{
		``, `null`, `""`, `"abcde"`, `{"a":"\ud83c"}`, `"\ud83c\udf89"`, `"\\ud83c"`, `"\ufffd"`, `"\udf89\"`,
	} {
		_, hasHalf := Unquote([]byte(other))
		assert.False(t, hasHalf, other)
	}
}

func TestReplaceLone(t *testing.T) {
	valid, replaced := ReplaceLone(`{"b":"\udf89\ud83c\udf89\ud83c","b":9007199254740993}`)
	assert.True(t, replaced)
	assert.Equal(t, "{\"b\":\"\uFFFD🎉\uFFFD\",\"b\":9007199254740993}", string(valid))
	for _, other := range []string{``, `{`, `{"a": "\ud83c\udf89", "a": 1}`} {
		_, replaced := ReplaceLone(other)
		assert.False(t, replaced, other)
	}
}

// passThrough returns what becomes of a piece that a gateway sends as ASCII.
func passThrough(t *testing.T, units []uint16) string {
	var escaped string
	for _, unit := range units {
		switch {
		case unit > 127:
			escaped += fmt.Sprintf(`\u%04x`, unit)
		case unit == '\\', unit == '"':
			escaped += fmt.Sprintf(`\%c`, unit)
		default:
			escaped += fmt.Sprintf("%c", unit)
		}
	}
	quoted := []byte(`"` + escaped + `"`)
	piece, hasHalf := Unquote(quoted)
	if !hasHalf {
		require.NoError(t, json.Unmarshal(quoted, &piece))
	}
	return piece
}

func TestArgumentsSurviveAnyTwoCuts(t *testing.T) {
	const arguments = `{"🎉":"🎉🎉é\\🎉\\\\🎉\"🎉\\ud83c🎉\ud83c\udf89🎉"}`
	units := utf16.Encode([]rune(arguments))
	for second := range units {
		for first := range second {
			joined := passThrough(t, units[:first]) + passThrough(t, units[first:second]) + passThrough(t, units[second:])
			require.JSONEq(t, arguments, joined)
		}
	}
}
