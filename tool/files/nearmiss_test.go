package files

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFailedEditShowsCharactersThatLookAlike(t *testing.T) {
	require.Len(t, plainForms, len(lookAlikes))
	for line, old := range map[string]string{
		"it’s": "it's", "it's": "it’s", "“a” – b…": `"a" - b...`, "cafe\u0301": "café",
		"a\u200bb": "ab", "p\u0430th": "path", "f（x）": "f(x)",
	} {
		w := newWorld(t, "a = first\r\n"+line+"\r\n")
		assert.Contains(t, w.fails("edit", "path", "a", "old", "first\n"+old, "new", "x"),
			"line 2 differs only in characters that look alike or are invisible, it is "+strconv.QuoteToASCII(line))
		assert.NotContains(t, w.fails("edit", "path", "a", "old", "\u200c", "new", "x"), "differs")
	}
}
