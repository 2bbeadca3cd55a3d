package rules_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/text"
)

func TestRulesInGo(t *testing.T) {
	r := rules.Rules{
		"diff":  rules.ReadsPath("a", "b"),
		"edit":  rules.WritesPath("file"),
		"close": rules.WritesKey("task", "id"),
		"list":  rules.ReadsKey("task", ""),
		"clean": {Writes: []rules.Use{{Path: "dir", Default: "out"}}, ReadsIf: map[string]any{"dry": true}},
	}
	require.NoError(t, r.Check())
	for _, tt := range []struct{ tool, arguments, want string }{
		{"diff", `{"a": "x", "b": "y"}`, "read file/w/x/..., read file/w/y/..."},
		{"edit", `{"file": "x"}`, "write file/w/x/..."},
		{"list", `{}`, "read task/..."},
		{"close", `{"id": [7, "7", 7.0]}`, "write task/7, write task/7, write task/7"},
		{"close", `{"id": 9007199254740993}`, "the argument id is not a text"},
		{"edit", `{"file": "x", "File": "y"}`, "the argument file is spelled in another letter case"},
		{"clean", `{"Dir": "src"}`, "the argument dir is spelled in another letter case"},
		{"clean", `{"dry": true, "DRY": false}`, "write file/w/out/..."},
	} {
		assert.Equal(t, tt.want, said(r, "/w", tt.tool, tt.arguments), tt.arguments)
	}
	assert.ErrorContains(t, rules.Rules{"edit": rules.WritesPath("")}.Check(), "edit: each use needs")
}

func TestReadFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "rules.json")
	read := func(content string) (rules.Rules, error) {
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		return rules.ReadFile(path)
	}
	const clean = `{"edit": {"writes": [{"path": "file"}]}}`
	for name, content := range map[string]string{
		"BOM":      "\ufeff" + clean + "\r\n",
		"UTF-16":   "\xff\xfe" + strings.Join(strings.Split(clean, ""), "\x00") + "\x00",
		"comments": strings.Replace(clean, "]", ",]", 1) + " // ours",
	} {
		r, err := read(content)
		require.NoError(t, err, name)
		assert.Equal(t, rules.Rules{"edit": rules.WritesPath("file")}, r, name)
	}
	_, err := read("{\n\"edit\" {}}")
	assert.ErrorContains(t, err, path)
	assert.ErrorContains(t, err, "line 2")
	_, err = read("")
	assert.ErrorContains(t, err, "is empty")
	_, err = read(clean + strings.Repeat(" ", 4<<20))
	assert.ErrorIs(t, err, text.ErrTooLarge)
}

func TestRulesThatTheParserCannotAffordAreRefused(t *testing.T) {
	_, err := rules.Parse([]byte(strings.Repeat("[", 1000)))
	assert.ErrorContains(t, err, "100 levels")
	_, err = rules.Parse([]byte("[" + strings.Repeat("0,", 500_001) + "]"))
	assert.ErrorContains(t, err, "values")
}
