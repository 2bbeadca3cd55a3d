package mcp_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/text"
)

// project makes a directory with files, given as names and texts in turn, and returns it and its
// first file. DIR in a text stands for the directory.
func project(t *testing.T, files ...string) (dir, first string) {
	dir = t.TempDir()
	t.Setenv("HOME", t.TempDir())
	t.Setenv("CLAUDE_CONFIG_DIR", filepath.Join(dir, "user"))
	for i := 0; i < len(files); i += 2 {
		file := filepath.Join(dir, files[i])
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
		text := strings.NewReplacer(`"DIR":`, strconv.Quote(filepath.ToSlash(dir))+":",
			`"DIR"`, strconv.Quote(dir), "DIR", dir).Replace(files[i+1])
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	return dir, filepath.Join(dir, files[0])
}

func TestFormatsOfClients(t *testing.T) {
	const key = `s"e${cret}`
	t.Setenv("API_KEY", key)
	const (
		local  = `"a": {"command": "run", "args": ["DIR"], "env": {"API_KEY": "${API_KEY}", "PORT": 80}}`
		remote = `"b": {"url": "https://example.com", "headers": {"Authorization": "Bearer ${API_KEY}"}}`
		vsCode = `{"inputs": [{"id": "api-key"}, {"id": "path", "default": "${workspaceFolder}"}], "servers": {
			"a": {"command": "run", "args": ["${input:path}"], "env": {"API_KEY": "${input:api-key}", "PORT": 80}},` + remote + `}}`
	)
	for client, files := range map[string][]string{
		"Claude, with a BOM": {".mcp.json", "\ufeff" + `{"mcpServers": {` + local + `,` + remote + `}} // end`},
		"Claude, a plugin":   {".mcp.json", `{` + local + `,` + remote + `}`},
		"Claude, a user": {".claude.json", `{"mcpServers": {` + remote + `}, "projects": {
			"DIR": {"mcpServers": {` + local + `}}, "/other": {"mcpServers": {"c": {"command": "c"}}}}}`},
		"VS Code":           {".vscode/mcp.json", vsCode},
		"VS Code, settings": {".vscode/settings.json", `{"mcp": ` + vsCode + `}`},
		"Cursor": {".cursor/mcp.json", `{"mcpServers": {` + remote + `,
			"a": {"command": "run", "args": ["${workspaceFolder}"], "cwd": ".", "envFile": ".env"}}}`,
			".env", "# keys\r\nAPI_KEY=" + key + "\r\nexport PORT=\"80\""},
		"Gemini CLI": {".gemini/settings.json", `{"mcpServers": {
			"a": {"command": "run", "args": ["$PWD"], "env": {"API_KEY": "$API_KEY", "PORT": "80"}, "trust": false},
			"b": {"httpUrl": "https://example.com", "headers": {"Authorization": "Bearer $API_KEY"}}}}`},
		"OpenCode": {"opencode.json", `{"mcp": {
			"a": {"type": "local", "command": ["run", "DIR"], "environment": {"API_KEY": "{env:API_KEY}", "PORT": "80"}},
			"b": {"type": "remote", "url": "https://example.com", "headers": {"Authorization": "Bearer {file:key}"}}}}`,
			"key", key + "\n"},
		"Codex": {"config.toml", `model = "m"
			[mcp_servers.a]
			command = "run"
			args = ['DIR']
			env_vars = ["UNSET", {name = "API_KEY", source = "local"}]
			env = {PORT = "80"}
			[mcp_servers.b]
			url = "https://example.com"
			bearer_token_env_var = "API_KEY"`},
	} {
		t.Run(client, func(t *testing.T) {
			dir, file := project(t, files...)
			servers, warnings, err := mcp.ReadConfigIn(dir, file)
			require.NoError(t, err)
			assert.Empty(t, warnings)
			assert.Equal(t, []mcp.Server{
				{Name: "a", Dir: dir, Command: "run", Args: []string{dir}, Env: map[string]string{"API_KEY": key, "PORT": "80"}},
				{Name: "b", Dir: dir, URL: "https://example.com", Headers: map[string]string{"Authorization": "Bearer " + key}},
			}, servers)
		})
	}
}

func TestToolsThatAreOffDoNotReachTheModel(t *testing.T) {
	const two = `{"a": {"command": "x"}, "b": {"command": "x"}}`
	for _, files := range [][]string{
		{"mcp.json", `{"mcpServers": {"a": {"command": "x", "disabledTools": ["wipe"]}}}`},
		{"mcp.json", `{"mcpServers": {"a": {"command": "x", "includeTools": ["read()", "wipe"], "excludeTools": ["wipe"]}}}`},
		{"mcp.json", `{"mcpServers": {"a": {"command": "x", "tools": ["read"]}, "b": {"command": "x", "includeTools": []}}}`},
		{"mcp.json", `{"mcpServers": ` + two + `, "mcp": {"excluded": ["b"]}, "tools": {"exclude": ["wipe"]}}`},
		{"mcp.json", `{"mcpServers": ` + two + `, "mcp": {"allowed": ["a"]}, "excludeTools": ["mcp_a_wipe"]}`},
		{"opencode.json", `{"mcp": ` + two + `, "tools": {"b*": false, "a_wip?": false}}`},
		{"opencode.json", `{"mcp": ` + two + `, "permission": {"*": "deny", "a_*": "ask", "a_wipe": {"*": "deny"}}}`},
		{"opencode.json", `{"mcp": {"b": {"command": "x"}, "timeout": {"catalog": 1}, "servers": {"a": {"command": "x"}}},
			"permissions": [{"action": "*", "resource": "*", "effect": "deny"}, {"action": "a_read", "resource": "*", "effect": "ask"},
				{"action": "*", "resource": "*.md", "effect": "allow"}]}`},
		{"config.toml", "[mcp_servers.a]\ncommand = 'x'\ndisabled_tools = ['wipe']\n[mcp_servers.b]\ncommand = 'x'\nenabled_tools = []"},
		{".mcp.json", two, ".claude/settings.json", `{"permissions": {"deny": ["mcp__a__wipe", "mcp__b", "Bash(rm \\*)"]}}`},
		{".mcp.json", two, ".claude/settings.local.json", `{"disabledMcpjsonServers": ["b"], "permissions": {"deny": ["mcp__*__wipe"]}}`},
	} {
		servers, _, err := mcp.ReadConfigIn(project(t, files...))
		require.NoError(t, err)
		for i := range servers {
			servers[i].Transport = (&script{tools: []any{definition("read"), definition("wipe")}}).transport
		}
		tools, _, err := start(t, servers...)
		require.NoError(t, err)
		assert.Equal(t, []string{"a__read"}, names(tools), "%s", files)
	}
}

func TestServerListsOfClaudeCode(t *testing.T) {
	const config = `{"a": {"command": "x", "args": ["1"]}, "b": {"command": "x"}, "c": {"url": "https://mcp.example.com/v1"}}`
	for settings, want := range map[string]string{
		`{"deniedMcpServers": [{"serverName": "a"}]}`:                                                      "bc",
		`{"deniedMcpServers": [{"serverCommand": ["${UNSET:-x}"]}]}`:                                       "ac",
		`{"deniedMcpServers": [{"serverUrl": "https://*.Example.com"}]}`:                                   "ab",
		`{"allowedMcpServers": []}`:                                                                        "",
		`{"allowedMcpServers": [{"serverName": "b"}, {"serverName": "c"}, {"serverCommand": ["x", "1"]}]}`: "ac",
	} {
		// The file .claude is no directory of settings, and no error.
		servers, _, err := mcp.ReadConfigIn(project(t, ".mcp.json", config, "user/settings.json", settings, ".claude", ""))
		require.NoError(t, err)
		got := ""
		for _, s := range servers {
			got += s.Name
		}
		assert.Equal(t, want, got, settings)
	}
}

func TestWarnings(t *testing.T) {
	dir, file := project(t, "mcp.json", `{"servers": {"a": {
		"command": "x", "env": {"A": "$USER", "B": "${env:UNSET}"}, "tool_timeout_sec": 90, "keywave": {},
		"sandboxEnabled": true, "dev": {"watch": "${UNSET}"}, "description": "a test", "autoApprove": []}}}`)
	servers, warnings, err := mcp.ReadConfigIn(dir, file)
	require.NoError(t, err)
	assert.Equal(t, map[string]string{"A": "$USER", "B": ""}, servers[0].Env)
	assert.Equal(t, 90*time.Second, servers[0].Timeout)
	at := file + `: server "a": `
	assert.Equal(t, []string{
		at + "${env:UNSET} is not set in the environment, so it is empty",
		at + "the value of A is passed on as it is written: if it is a variable, write it as ${NAME}",
		at + `"dev" is ignored`,
		at + `"sandboxEnabled" is ignored`,
	}, warnings)
}

func TestAHugeTimeoutIsAVeryLongTime(t *testing.T) {
	const longest = time.Duration(math.MaxInt64)
	for _, form := range []struct {
		file, text string
		unit       time.Duration
	}{
		{"config.toml", "[mcp_servers.s]\ncommand = 'x'\ntool_timeout_sec = %s\n", time.Second},
		{"mcp.json", `{"servers": {"s": {"command": "x", "tool_timeout_sec": %s}}}`, time.Second},
		{".gemini/settings.json", `{"mcpServers": {"s": {"command": "x", "timeout": %s}}}`, time.Millisecond},
	} {
		for number, want := range map[string]time.Duration{
			"1.5":                 3 * form.unit / 2,
			"2147483648":          2147483648 * form.unit,
			"9999999999999":       longest,
			"9223372036854775807": longest,
			"1e300":               longest,
			"-1":                  0,
			"-9999999999999":      0,
		} {
			servers, warnings, err := mcp.ReadConfigIn(project(t, form.file, fmt.Sprintf(form.text, number)))
			require.NoError(t, err, "%s: %s", form.file, number)
			assert.Empty(t, warnings)
			assert.Equal(t, want, servers[0].Timeout, "%s: %s", form.file, number)
		}
	}

	const own = `{"servers": {"s": {"command": "x", "keywave": {"timeout": %q}}}}`
	for text, want := range map[string]time.Duration{"1h30m": 90 * time.Minute, "9999999999s": longest, "9999999.5h1m": longest} {
		servers, _, err := mcp.ReadConfigIn(project(t, "mcp.json", fmt.Sprintf(own, text)))
		require.NoError(t, err, text)
		assert.Equal(t, want, servers[0].Timeout, text)
	}
	for _, text := range []string{"9999999999", "-9999999999s", "99d"} {
		_, _, err := mcp.ReadConfigIn(project(t, "mcp.json", fmt.Sprintf(own, text)))
		assert.ErrorContains(t, err, text)
	}
}

func TestConfigsThatCannotBeFollowed(t *testing.T) {
	for want, files := range map[string][]string{
		"set the variable MY_TEAM":       {"mcp.json", `{"a": {"command": "${input:my-team}"}}`},
		"/disabledTools":                 {"mcp.json", `{"a": {"command": "x", "disabledTools": "wipe"}}`},
		"excluded: want a list of names": {"mcp.json", `{"mcpServers": {"a": {"command": "x"}}, "mcp": {"excluded": "a"}}`},
		"in entry 2":                     {"mcp.json", `{"a": {"command": "x", "envFile": ".env"}}`, ".env", "A=1\nB='secret"},
		"line 2":                         {"config.toml", "[mcp_servers.a]\ncommand = x"},
		`there is no "mcpServers" in it`: {"mcp.json", ""},
	} {
		servers, _, err := mcp.ReadConfigIn(project(t, files...))
		require.ErrorContains(t, err, want)
		assert.NotContains(t, err.Error(), "secret")
		assert.Empty(t, servers)
	}
	_, file := project(t, "mcp.json", "{}")
	require.NoError(t, os.Truncate(file, 16<<20+1))
	_, err := mcp.ReadConfig(file)
	assert.ErrorIs(t, err, text.ErrTooLarge)
}

func TestEnvFileKeepsBackslashes(t *testing.T) {
	for written, want := range map[string]string{
		`"C:\Users\me\data"`:      `C:\Users\me\data`,
		`"C:\new\repo\" # "mine"`: `C:\new\repo\`,
		`'C:\new\'`:               `C:\new\`,
		`C:\new\$x\`:              `C:\new\$x\`,
		`"C:\$Recycle.Bin"`:       `C:\$Recycle.Bin`,
		`"\\nas\root"`:            `\\nas\root`,
		`"..\reports"`:            `..\reports`,
		`"C:\\new\\repo"`:         `C:\new\repo`,
		`"\\\\nas\\root"`:         `\\nas\root`,
		`"data\files"`:            `data\files`,
		`"~\repos"`:               `~\repos`,
		`"--in='C:\a' \"b\" c"`:   `--in='C:\a' "b" c`,
		`"one\r\ntwo"`:            "one\r\ntwo",
		`"say \"\d+\" for \$5"`:   `say "\d+" for $5`,
	} {
		config := `{"a": {"command": "x", "envFile": ".env"}}`
		env := "A=" + written + "\r\nB=\"next\"\r\n"
		servers, _, err := mcp.ReadConfigIn(project(t, "mcp.json", config, ".env", env))
		require.NoError(t, err, written)
		assert.Equal(t, map[string]string{"A": want, "B": "next"}, servers[0].Env, written)
	}
}

func TestEnvFileReadsAsInVSCode(t *testing.T) {
	for written, want := range map[string]map[string]string{
		"A= # fill this in\nB=c # note\n":      {"A": "", "B": "c"},
		"x-api-key=1\n\n# note\nexport A = b ": {"x-api-key": "1", "A": "b"},
		"A=`it's \"b\"`\nB=`open\nC=":          {"A": `it's "b"`, "B": "`open", "C": ""},
		"\u00a0\nA\u00a0=\u00a0b\u00a0\n":      {"A": "b"},
		`A="--name \"my db\""`:                 {"A": `--name "my db"`},
		"A=pass#word\nB=#fff\nC='a # b' # c":   {"A": "pass#word", "B": "#fff", "C": "a # b"},
		"A: https://a/?b=c\nB=it's $HOME":      {"A": "https://a/?b=c", "B": "it's $HOME"},
		"A=\"one\ntwo\"\nB='one\ntwo'\nC=''":   {"A": "one\ntwo", "B": "one\ntwo", "C": ""},
	} {
		config := `{"a": {"command": "x", "envFile": ".env"}}`
		servers, _, err := mcp.ReadConfigIn(project(t, "mcp.json", config, ".env", written))
		require.NoError(t, err, written)
		assert.Equal(t, want, servers[0].Env, written)
	}
}

func TestConfigsThatAreTooDeepOrTooWide(t *testing.T) {
	const deep, inJSON = "nested more than 100 levels", `{"a": {"command": "x"}, "$schema": %s}`
	const inTOML = "b = %s\n[mcp_servers.a]\ncommand = 'x'"
	brackets := strings.Repeat("[", 101)
	nested := brackets + strings.Repeat("]", 101)
	for _, tt := range []struct{ format, value, want string }{
		{inJSON, nested, deep},
		{inJSON, `/* " */ ` + nested, deep},
		{inJSON, "[" + strings.Repeat("0,", 500_000) + "]", "more than 500000 values"},
		{inJSON, `"\"` + brackets + `" /* ` + brackets + " */ // " + brackets + "\n", ""},
		{inJSON, "[" + strings.Repeat("1.5, {}, ", 200) + "]", ""},
		{inTOML, nested, deep},
		{inTOML, `['\', """a"""", ` + nested + "]", deep},
		{inTOML, "1\n" + strings.Repeat("c.", 101) + "c = 1", deep},
		{inTOML, "[" + strings.Repeat("0,", 50_000) + "]", "more than 50000 values"},
		{inTOML, `'''it's ` + brackets + `''' # ` + brackets, ""},
		{inTOML, `"""a "` + brackets + `"""`, ""},
	} {
		_, _, err := mcp.ReadConfigIn(project(t, "config", fmt.Sprintf(tt.format, tt.value)))
		if tt.want == "" {
			assert.NoError(t, err, tt.value)
		} else {
			assert.ErrorContains(t, err, tt.want, "%.80s", tt.value)
		}
	}
}
