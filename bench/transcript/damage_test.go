package transcript

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func firstDamage(t *testing.T, content string) string {
	file := filepath.Join(t.TempDir(), "saved.json")
	require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
	damaged, err := records(file, func(int, []byte) {})
	require.NoError(t, err)
	return damaged.notJSON.first
}

func TestDamageInADocumentIsNamedWhereItIs(t *testing.T) {
	const (
		whole    = "{\n \"a\": 1,\n\n \"b\": \"text\"\n}\n"
		inLine   = "the JSON is damaged at or before line "
		tooEarly = "the file ends too early, or its JSON lacks a closing bracket"
	)
	noComma := strings.Replace(whole, ",", "", 1)
	for _, tt := range []struct{ name, content, want string }{
		{"no comma", noComma, inLine + "4"},
		{"Windows", "\uFEFF" + strings.ReplaceAll(noComma, "\n", "\r\n"), inLine + "4"},
		{"no indentation", strings.ReplaceAll(noComma, " ", ""), inLine + "4"},
		{"second document", whole + noComma, inLine + "9"},
		{"after lines of records", "[]\n[]\n{}\n" + noComma, inLine + "7"},
		{"no closing quote", strings.Replace(whole, `text"`, "text", 1), inLine + "4"},
		{"members in the first line", "{\"a\": 1,\n\t\"b\": True}", inLine + "2"},
		{"no comma between records", "[\n{},\n{}\n{}\n]", inLine + "4"},
		{"cut after a comma", whole[:11], tooEarly},
		{"cut in a string", whole[:21], tooEarly},
		{"cut in an escape", whole[:21] + `\u00`, tooEarly},
		{"cut in a word", "[\n tru\n\n", tooEarly},
		{"long document", "[\n" + strings.Repeat(" 1,\n", 5000) + " x\n]", inLine + "5002"},
		{"a comma too many", "[\n 1,\n]", inLine + "3"},
		{"a repeated name and Latin-1 are no damage", "{\n \"a\": 1,\n \"a\": \"\xe9\"\n}", ""},
		{"first line", "{a: 1,\n \"b\": 2}", "line 1 is damaged or not JSON"},
		{"no-break space before it", "\u00A0" + whole, "line 1 is damaged or not JSON"},
		{"text after it", whole + "200 OK", "line 6 is damaged or not JSON"},
	} {
		assert.Equal(t, tt.want, firstDamage(t, tt.content), tt.name)
	}
}

func TestARecordThatIsCutOffIsNamedAndNotTheNextOne(t *testing.T) {
	for _, record := range []string{`{"a":[1,2]}`, `[{},{}]`, `  {"a":1}`} {
		for size := indentOf([]byte(record)) + 1; size < len(record); size++ {
			cut := record[:size]
			for _, next := range []string{"", record, cut} {
				content := "{}\n" + cut + "\n" + next
				assert.Equal(t, "line 2 is damaged or not JSON", firstDamage(t, content), content)
			}
		}
	}
	assert.Equal(t, "line 1 is damaged or not JSON", firstDamage(t, "{\"a\":1\npanic: full\n\tmain.go:7\n"))
}
