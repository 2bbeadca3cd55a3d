package claims

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
)

func open(t *testing.T, c Config) *Server {
	c.Shipped = Shipped(c.Command)
	s, err := Open(c)
	require.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

func parseRules(t *testing.T, text string) rules.Rules {
	r, err := rules.Parse([]byte(text))
	require.NoError(t, err)
	return r
}

func fileServer(dir string) []string {
	return []string{"npx", "-y", "@modelcontextprotocol/server-filesystem", dir}
}

// classOf classifies a call. Only the tool look has the hint that it reads.
func classOf(s *Server, name, path string) plan.Call {
	return s.Tool(name, name == "look").Classify(fmt.Appendf(nil, `{"path":%q}`, path)).Call
}

func TestWhichCallsConflict(t *testing.T) {
	dir := t.TempDir()
	tools := open(t, Config{Command: fileServer(dir), Rules: parseRules(t, `{
		"get_file_info": {"writes": [{"path": "path"}]}, "read_*": {"writes": [{"key": "all"}]}}`)})
	for _, tt := range []struct {
		a, pathA, b, pathB string
		want               bool
	}{
		{"edit_file", "a", "edit_file", "b", false},
		{"edit_file", "a", "read_file", filepath.Join(dir, "a"), true},
		{"edit_file", "a", "read_file", "../" + filepath.Base(dir) + "/a", true},
		{"edit_file", "~/a", "read_file", "/elsewhere", true},
		{"create_directory", "new/deep", "write_file", "new/a", true}, // it also creates new
		{"edit_file", "a", "look", "", true},
		{"read_file", "a", "look", "", false},
		{"read_file", "a", "put", "", true},
		{"get_file_info", "a", "get_file_info", "a", true}, // a rule by name replaces a shipped one
		{"read_file", "a", "read_file", "a", false},        // a pattern does not
	} {
		assert.Equal(t, tt.want, plan.Conflict(classOf(tools, tt.a, tt.pathA), classOf(tools, tt.b, tt.pathB)), tt)
	}

	root, err := keys.OpenRoot(dir)
	require.NoError(t, err)
	defer root.Close()
	agent, err := root.Reads("a")
	require.NoError(t, err)
	assert.True(t, plan.Conflict(agent, classOf(tools, "edit_file", "a")))
	assert.True(t, plan.Conflict(agent, classOf(tools, "edit_file", "~/a")))
	assert.False(t, plan.Conflict(agent, classOf(open(t, Config{Command: fileServer(t.TempDir())}), "edit_file", "~/a")))
}

func TestClientsOfOneServerHaveOneKey(t *testing.T) {
	key := func(argument string) string { return open(t, Config{Command: []string{"server", argument}}).Key }
	t.Chdir(t.TempDir())
	here, database := key("."), key("data.db")
	require.NoError(t, os.WriteFile("data.db", nil, 0o600))
	assert.Equal(t, database, key("data.db"))
	t.Chdir(t.TempDir())
	assert.NotEqual(t, here, key("."))
}

func TestKeysAreThoseOfEarlierReleases(t *testing.T) {
	assert.Equal(t, "server/cde79a5e22b62463", open(t, Config{Command: []string{"server", "--flag"}}).Key)
	assert.Equal(t, "server/"+digest([]string{"server", "--root=."}), open(t, Config{Command: []string{"server", "--root=."}}).Key)
	assert.Equal(t, "server/d0507cb4bacc3dea", open(t, Config{URL: "https://example.com/mcp"}).Key)
}

func TestScopes(t *testing.T) {
	here, there := t.TempDir(), t.TempDir()
	file := filepath.Join(here, "a")
	byRule := rules.Rules{"keyed": rules.WritesKey("tasks", ""), "save": rules.WritesPath("path")}
	for _, tt := range []struct {
		scope    Scope
		otherDir string
		shares   bool
	}{
		{"", there, true}, {Machine, there, true},
		{Directory, here, true}, {Directory, there, false},
		{Client, here, false},
	} {
		config := Config{Command: []string{"server"}, Rules: byRule, Scope: tt.scope, Dir: here, ClientID: "one"}
		one := open(t, config)
		config.Dir, config.ClientID = tt.otherDir, "two"
		two := open(t, config)
		conflict := func(name, path string) bool { return plan.Conflict(classOf(one, name, path), classOf(two, name, path)) }
		assert.Equal(t, tt.shares, conflict("put", ""), tt)
		assert.Equal(t, tt.shares, conflict("keyed", ""), tt)
		assert.True(t, conflict("save", file), tt)
		assert.True(t, conflict("put", file), tt)
	}
	_, err := Open(Config{Scope: "project"})
	assert.ErrorContains(t, err, "want client, directory or machine")
}

func TestToolsWithoutARuleClaimThePathsInTheirArguments(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "a")
	s := open(t, Config{Command: []string{"server"}, Dir: dir, Home: dir})
	other := open(t, Config{Command: fileServer(dir)})
	read, write := classOf(other, "read_file", file), classOf(other, "write_file", file)
	uri := "file:///" + strings.TrimPrefix(filepath.ToSlash(file), "/")
	for arguments, want := range map[string]bool{
		fmt.Sprintf(`{"x":%q}`, file):         true,
		fmt.Sprintf(`{"x":%q}`, dir):          false,
		fmt.Sprintf(`{"x":%q}`, uri):          true,
		`{"x":"~/a"}`:                         true,
		`{"x":"./a"}`:                         true,
		`{"edits":[{"filePaths":["b","a"]}]}`: true,
		`{"paths":[{"x":"b"},"a"]}`:           true,
		`{"Directories":["a"]}`:               true,
		`{"path":"b","a":"./b"}`:              false,
		`{"file_path":"b"}`:                   false,
		`{"text":"a"}`:                        false,
		`{"key":"/"}`:                         false,
		`{"path":"https://example.com/a"}`:    false,
		`{`:                                   false,
	} {
		change, look := s.Tool("put", false).Classify([]byte(arguments)), s.Tool("look", true).Classify([]byte(arguments))
		assert.Equal(t, want, plan.Conflict(change.Call, read), arguments)
		assert.Equal(t, want, plan.Conflict(look.Call, write), arguments)
		assert.False(t, plan.Conflict(look.Call, read), arguments)
		assert.True(t, IsWholeServer(change.Call.Claims[0]), "a guess only adds claims")
	}
}

func TestAGuessedDirectoryIsClaimedWithoutItsFiles(t *testing.T) {
	home := t.TempDir()
	project := filepath.Join(home, "project")
	require.NoError(t, os.Mkdir(project, 0o700))
	unknown := func(name string) *Server { return open(t, Config{Command: []string{name}, Home: home}) }
	files := open(t, Config{Command: fileServer(project)})
	git := open(t, Config{Command: []string{"uvx", "mcp-server-git"}})
	inRepository := fmt.Appendf(nil, `{"repo_path":%q}`, project)
	commit := unknown("one").Tool("commit", false).Classify(inRepository).Call

	edit := classOf(files, "edit_file", "a.txt")
	assert.False(t, plan.Conflict(commit, edit))
	assert.False(t, plan.Conflict(classOf(unknown("one"), "search", "~"), edit))

	guessed := unknown("two").Tool("commit", false).Classify(inRepository)
	declared := git.Tool("git_status", false).Classify(inRepository)
	require.True(t, declared.Declared)
	assert.True(t, plan.Conflict(commit, guessed.Call), "two git servers stay ordered")
	assert.True(t, plan.Conflict(commit, declared.Call), "also if one has rules")
}

func TestLargeArgumentsAreNotDecoded(t *testing.T) {
	dir := t.TempDir()
	s := open(t, Config{Command: fileServer(dir)})
	read := classOf(open(t, Config{Command: fileServer(filepath.Dir(dir))}), "read_file", filepath.Join(dir, "a"))
	arguments := []byte(`{"rows":[` + strings.Repeat("{},", maxRuleValues) + `{}],"path":"a"}`)
	for _, name := range []string{"write_file", "unknown"} {
		var class Class
		allocations := testing.AllocsPerRun(1, func() { class = s.Tool(name, false).Classify(arguments) })
		assert.Less(t, allocations, 1000.0, name)
		assert.True(t, plan.Conflict(class.Call, read), name)
	}
}

func TestWhichCallsOnlyRead(t *testing.T) {
	s := open(t, Config{Command: fileServer(t.TempDir()), Rules: rules.Rules{"mail": {Free: true}, "stop": {Immediate: true}, "reset": {}}})
	for call, want := range map[string]bool{
		`read_file {"path":"a"}`: true, `read_file {}`: true, `hinted {}`: true,
		`edit_file {"path":"a","dryRun":true}`: true, `edit_file {"path":"a"}`: false,
		`mail {}`: false, `stop {}`: false, `reset {}`: false,
	} {
		name, arguments, _ := strings.Cut(call, " ")
		assert.Equal(t, want, s.Tool(name, true).Classify([]byte(arguments)).OnlyReads, call)
	}
}

// Windows cannot delete a directory that is open.
func TestCloseClosesTheDirectories(t *testing.T) {
	dir := t.TempDir()
	s := open(t, Config{Command: fileServer(dir)})
	classOf(s, "read_file", "a")
	root := s.dirs.roots[dir]
	s.Close()
	_, err := root.Stat(".")
	assert.ErrorIs(t, err, os.ErrClosed)
}

func TestASubAgentOfAServerHoldsItsClaims(t *testing.T) {
	declared := parseRules(t, `{"review": {"makesCalls": true, "reads": [{"path": "path"}]}}`)
	for _, onlyDeclared := range []bool{false, true} {
		server := open(t, Config{Command: fileServer(t.TempDir()), Rules: declared, OnlyDeclared: onlyDeclared})
		review := server.Tool("review", true)
		class := review.Classify([]byte(`{"path":"src"}`))
		assert.False(t, class.Call.MakesCalls)
		assert.False(t, review.Classify([]byte(`{}`)).Call.MakesCalls)
		assert.True(t, plan.Conflict(class.Call, classOf(server, "edit_file", "src/a")))
		assert.False(t, plan.Conflict(class.Call, classOf(server, "edit_file", "b")))
		assert.False(t, review.OnlyReads || class.OnlyReads, "it would need no approval")
	}
}

func TestARelativePathIsClaimedInTheDirectoryOfAFlag(t *testing.T) {
	home := t.TempDir()
	notes, work := filepath.Join(home, "a=b"), filepath.Join(home, "work")
	require.NoError(t, os.Mkdir(notes, 0o700))
	require.NoError(t, os.Mkdir(work, 0o700))
	conflicts := func(command ...string) bool {
		s := open(t, Config{Command: command, Dir: work, Home: home, Rules: rules.Rules{"put": rules.WritesPath("path")}})
		return plan.Conflict(classOf(s, "put", "a"), classOf(s, "put", filepath.Join(notes, "a")))
	}
	for word, want := range map[string]bool{
		"--root=" + notes: true, "-r=" + notes: true, "--root=~/a=b": true, "--root=../a=b": true,
		"--port=3000": false, "--root=": false, "CACHE=" + notes: false,
	} {
		assert.Equal(t, want, conflicts("server", word), word)
	}
	assert.False(t, conflicts("npx", "--cache="+notes, "@modelcontextprotocol/server-filesystem", work))
}
