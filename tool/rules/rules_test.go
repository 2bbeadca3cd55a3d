package rules_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
)

func parse(t require.TestingT, config string) rules.Rules {
	r, err := rules.Parse([]byte(config))
	require.NoError(t, err)
	return r
}

// said returns the classification of a call in words, or why it is exclusive.
func said(r rules.Rules, dir rules.Recorded, tool, arguments string) string {
	c, err := r.Classify(tool, dir)(json.RawMessage(arguments))
	switch {
	case err != nil:
		return err.Error()
	case c.Exclusive():
		return "exclusive"
	}
	text := "free"
	for i, claim := range c.Claims {
		if text += ", " + claim.String(); i == 0 {
			text = claim.String()
		}
	}
	return text
}

func TestRules(t *testing.T) {
	r := parse(t, `{
		"edit":  {"writes": [{"path": "path"}], "readsIf": {"dryRun": true}},
		"move":  {"reads": [{"path": "from"}], "writes": [{"path": "to"}]},
		"grep":  {"reads": [{"path": "path|paths", "default": "."}]},
		"build": {"writes": [{"default": "out"}]},
		"patch": {"writes": [{"patch": "input"}]},
		"fetch": {"reads": [{"url": "url"}]},
		"task":  {"writes": [{"key": "task", "of": "id"}]},
		"tasks": {"reads": [{"key": "task"}]},
		"get_*": {"free": true},
		"get_out_*": {},
		"*":     {"writes": [{"key": "server"}]}
	}`)
	for _, tt := range []struct{ tool, arguments, want string }{
		{"edit", `{"path": "a"}`, "write file/w/a/..."},
		{"edit", `{"path": "a", "dryRun": false}`, "write file/w/a/..."},
		{"edit", `{"path": "a", "dryRun": true}`, "read file/w/a/..."},
		{"move", `{"from": "a", "to": "/b"}`, "read file/w/a/..., write file/b/..."},
		{"grep", ``, "read file/w/..."},
		{"grep", `{"path": "", "paths": []}`, "read file/w/..."},
		{"grep", `{"path": "a", "paths": ["b", "c"]}`, "read file/w/a/..., read file/w/b/..., read file/w/c/..."},
		{"build", `{}`, "write file/w/out/..."},
		{"patch", `"*** Begin Patch\n*** Update File: a.go\r\n*** Move to: b.go\n"`, "write file/w/a.go/..., write file/w/b.go/..."},
		{"patch", `{"input": "*** Delete File: a.go"}`, "write file/w/a.go/..."},
		{"fetch", `{"url": "https://example.com/a?b"}`, "read url/example.com/a"},
		{"task", `{"id": "7"}`, "write task/7"},
		{"tasks", `{}`, "read task/..."},
		{"get_time", `{}`, "free"},
		{"get_out_now", `{}`, "exclusive"},
		{"other", `{}`, "write server/..."},

		{"task", `{"id": "[1, 2]"}`, "the argument id is JSON within a text"},
		{"grep", `{"path": "a", "paths": " [\"b\"]\n"}`, "the argument paths is JSON within a text"},
		{"grep", `{"path": "null"}`, "the argument path is JSON within a text"},
		{"edit", `{"path": "{}"}`, "the argument path is JSON within a text"},
		{"edit", `"{\"path\": \"a\"}"`, "the arguments are JSON within a text"},
		{"tasks", `"{}"`, "read task/..."},
		{"edit", `{"path": "[id].tsx", "text": "[1]"}`, "write file/w/[id].tsx/..."},
		{"task", `{"id": ["[1]", "null"]}`, "write task/[1], write task/null"},

		{"edit", `{}`, "the argument path is missing"},
		{"edit", `{"path": 7}`, "the argument path is not a text"},
		{"grep", `{"paths": ["a", null]}`, "the argument paths is not a text"},
		{"edit", `{"path": "~/a"}`, `path "~/a": only the tool knows where it leads`},
		{"edit", `{"path": "file:///a"}`, `path "file:///a": only the tool knows where it leads`},
		{"edit", `{`, "unexpected end of JSON input"},
		{"patch", `{"input": "x"}`, "the patch names no file"},
		{"fetch", `{"url": "x"}`, `URL "x": want a scheme and a host, as in https://example.com/a`},
	} {
		assert.Equal(t, tt.want, said(r, "/w", tt.tool, tt.arguments), "%s %s", tt.tool, tt.arguments)
	}
	assert.Equal(t, `there is no rule for the tool "edit"`, said(nil, "/w", "edit", `{}`))
}

func TestAPatchClaimsAllItsFilesOrDoesNotFit(t *testing.T) {
	const (
		first = "*** Begin Patch\n*** Update File: a\n@@\n"
		onlyA = "write file/w/a/..."
	)
	r := parse(t, `{"patch": {"writes": [{"patch": "input"}]}}`)
	for _, tt := range []struct {
		input any
		want  string
	}{
		{"*** Delete File: a\n \t*** Add File:  b\r\n", onlyA + ", write file/w/b/..."},
		{"*** Environment ID: local\n*** Delete File: a", onlyA},
		{first + " *** Note: b\n+*** Add File: b\n-*** Move File: b\n*** End of File", onlyA},
		{first + "*** Move File: b -> c\n", `the patch has an unknown header, "*** Move File: b -> c"`},
		{first + "***Update File: b\n", `the patch has an unknown header, "***Update File: b"`},
		{first + " *** Add File\n", onlyA},
		{"--- a/doc\n+++ b/doc\n@@ -1 +1 @@\n *** Update File: a\n", "the patch names no file"},
		{[]string{first, "*** Add File: b"}, onlyA + ", write file/w/b/..."},
		{[]string{"apply_patch", first}, onlyA},
	} {
		arguments, err := json.Marshal(map[string]any{"input": tt.input})
		require.NoError(t, err)
		assert.Equal(t, tt.want, said(r, "/w", "patch", string(arguments)), tt.input)
	}
}

// Two edits of one file conflict, also if one of them goes through a link.
func TestLinksAreFollowed(t *testing.T) {
	ostest.NeedSymlinks(t)
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "real"), 0o700))
	require.NoError(t, os.Symlink("real", filepath.Join(dir, "link")))
	root, err := keys.OpenRoot(dir)
	require.NoError(t, err)
	defer root.Close()
	edit := parse(t, `{"edit": {"writes": [{"path": "path"}]}}`).Classify("edit", root)
	one, err := edit(json.RawMessage(`{"path": "real/a"}`))
	require.NoError(t, err)
	two, err := edit(json.RawMessage(`{"path": "link/a"}`))
	require.NoError(t, err)
	assert.True(t, plan.Conflict(one, two))
}

func TestRecordedPaths(t *testing.T) {
	r := parse(t, `{"w": {"writes": [{"path": "path"}]}}`)
	for _, tt := range []struct{ dir, path, want string }{
		{"/w", "./x/../a", "write file/w/a/..."},
		{"/w", "../../a", "write file/a/..."},
		{"/w", "/w//a/", "write file/w/a/..."},
		{"/Users/me", "A.go", "write file/users/me/a.go/..."},
		{`C:\Users\me`, `src\a.go`, "write file/c:/users/me/src/a.go/..."},
		{"/w", `\\?\C:\w\a`, "write file/c:/w/a/..."},
		{"", "/a", "write file/a/..."},
		{"", "a", `path "a": the working directory is not known`},
	} {
		arguments, err := json.Marshal(map[string]string{"path": tt.path})
		require.NoError(t, err)
		assert.Equal(t, tt.want, said(r, rules.Recorded(tt.dir), "w", string(arguments)), "%s in %s", tt.path, tt.dir)
	}
}

func TestAgents(t *testing.T) {
	for _, tt := range []struct{ agent, tool, arguments, want string }{
		{"claude-code", "Edit", `{"file_path": "/w/a"}`, "write file/w/a/..."},
		{"claude-code", "Grep", `{"pattern": "x"}`, "read file/w/..."},
		{"claude-code", "LSP", `{}`, "read file/w/..."},
		{"claude-code", "TaskUpdate", `{"taskId": "1"}`, "write task/1"},
		{"claude-code", "Bash", `{"command": "ls"}`, `there is no rule for the tool "Bash"`},
		{"codex", "apply_patch", `"*** Add File: a"`, "write file/w/a/..."},
		{"copilot", "rg", `{"paths": ["a", "b"]}`, "read file/w/a/..., read file/w/b/..."},
		{"dsh", "read", `{"filePath": "a"}`, "read file/w/a/..."},
		{"gemini", "replace", `{"file_path": "a"}`, "write file/w/a/..."},
		{"keywave", "make_directory", `{"path": "a"}`, "write file/w/a/..."},
		{"opencode", "read", `{"filePath": "a"}`, "read file/w/a/..."},
		{"pi", "write", `{"path": "a"}`, "write file/w/a/..."},
	} {
		r, err := rules.Agent(tt.agent)
		require.NoError(t, err)
		assert.Equal(t, tt.want, said(r, "/w", tt.tool, tt.arguments), "%s %s", tt.agent, tt.tool)
		text, err := json.Marshal(r)
		require.NoError(t, err)
		assert.Equal(t, r, parse(t, string(text)))
	}
	_, err := rules.Agent("nobody")
	assert.Error(t, err)
}

// A tool without a rule can keep replay from comparing any times of a session.
func TestEveryFileToolHasARule(t *testing.T) {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	defer root.Close()
	tools, err := files.New(root)
	require.NoError(t, err)
	own, err := rules.Agent("keywave")
	require.NoError(t, err)
	assert.Len(t, own, len(tools))
	for _, one := range tools {
		assert.Contains(t, own, one.Name)
	}
}

func TestParseRefuses(t *testing.T) {
	for config, want := range map[string]string{
		`{`:                                 "unexpected EOF",
		`{"a": {"read": []}}`:               `rule "a": unknown setting "read"; the valid settings are reads, writes, readsIf, free, makesCalls, immediate`,
		`{"a": {"reads": [{"file": "p"}]}}`: `rule "a": unknown setting "file" in "reads"; the valid settings are path, default,`,
		`{"a": {"reads": {"path": "p"}}}`:   `"/a/reads" must be a list, in which each entry is an object with some of the settings path,`,
		`{"a": {"reads": [{"key": 1}]}}`:    `"/a/reads/0/key" must be a string`,
		`{"a": {"readsIf": []}}`:            `"/a/readsIf" must be an object`,
		`{"a": {"readsIf": {"n": 1e999}}}`:  `must be a number that is not too large`,
		`{"a": "reads"}`:                    `rule "a": the value at "/a" must be an object with some of the settings reads,`,
		`[]`:                                `must be an object that has a rule for each name`,
		`{"a": {}, "a": {}}`:                `duplicate object member name "a"`,
		`{"a": {"free": "yes"}}`:            `"/a/free" must be true or false`,
		`{"a": {"free": true, "reads": [{"path": "p"}]}}`: "a: a free call does not read or write",
		`{"a": {"reads": [{"of": "p"}]}}`:                 "a: each use needs one of path, patch, url and key",
		`{"a": {"reads": [{"path": "p", "url": "u"}]}}`:   "each use needs one of",
	} {
		_, err := rules.Parse([]byte(config))
		assert.ErrorContains(t, err, want, config)
	}
}

// Whatever a rule and the arguments say, a call with an error is exclusive.
func FuzzClassify(f *testing.F) {
	f.Add(`{"a": {"writes": [{"path": "p|q", "default": "."}, {"key": "k", "of": "i"}, {"url": "u"}]}}`, `{"p": ["a"], "i": "", "u": "a://b"}`, "/w")
	f.Add(`{"a": {"writes": [{"patch": "p"}], "readsIf": {"d": [1]}}}`, `{"p": "*** Add File: C:\\x", "d": [1]}`, "")
	f.Fuzz(func(t *testing.T, config, arguments, dir string) {
		r, err := rules.Parse([]byte(config))
		if err != nil {
			return
		}
		c, err := r.Classify("a", rules.Recorded(dir))(json.RawMessage(arguments))
		require.False(t, err != nil && !c.Exclusive())
	})
}
