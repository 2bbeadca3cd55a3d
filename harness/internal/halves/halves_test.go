package halves

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestUnquote(t *testing.T) {
	for quoted, want := range map[string]string{
		`"\ud83c"`: `\ud83c`, `"\uDF89"`: `\uDF89`, `"\udf89\uD83C"`: `\udf89\uD83C`,
		`"\udf89\u00e9\""`: `\udf89é"`, `"\\\\\ud83c"`: `\\\ud83c`, `"\ufffd\ud83c"`: "\uFFFD" + `\ud83c`,
		`"\udf89\ufffd"`: `\udf89` + "\uFFFD", `"\udf89\\ud83c"`: `\udf89\ud83c`,
	} {
		piece, isCut := Unquote([]byte(quoted))
		assert.True(t, isCut, quoted)
		assert.Equal(t, want, piece, quoted)
	}
	for _, other := range []string{
		``, `null`, `""`, `"abcde"`, `{"a":"\ud83c"}`, `"\ud83c\udf89"`, `"\\ud83c"`, `"\ufffd"`, `"\udf89\"`,
	} {
		_, isCut := Unquote([]byte(other))
		assert.False(t, isCut, other)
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
