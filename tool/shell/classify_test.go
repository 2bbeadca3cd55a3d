package shell

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

// newRoot returns a directory with a few files.
func newRoot(t testing.TB) *keys.Root {
	dir := t.TempDir()
	for name, text := range map[string]string{"a": "1\n2\n3\n", "b c": "x\n", "src/main.go": "package main\n", "src/-i": "", "data.json": "{}"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	if ostest.HasSymlinks() {
		require.NoError(t, os.Symlink("src", filepath.Join(dir, "link")))
		require.NoError(t, os.Symlink("/etc/hosts", filepath.Join(dir, "out")))
	}
	root, err := keys.OpenRoot(dir)
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	return root
}

// reads are commands that only read, and what they claim below the root. A question mark stands for what a person is asked
// about. The commands run under strace in [TestReadsOnlyRead].
var reads = []struct{ command, claims string }{
	{"cat a", "a"},
	{"cat -n a 'b c' | head -20", "a, b c"},
	{"/bin/cat < a", "a"},
	{"cat *.json", "."}, // the names depend on the directory
	{"cat src/*.go", "src"},
	{"cat link/main.go", "src/main.go, link, link/main.go"},
	{"cat out", "?, /etc/hosts, out"},
	{"cat /etc/hosts ../x", "?, /etc/hosts, /PARENT/x"},
	{`cat "$(ls)"`, "?, ."},
	{"x=$(echo /etc); echo $x/*", "?, ."},       // lists a directory
	{"xa=/etc/hosts; x=a; cat $x{a,b}", "?, ."}, // $xa and $xb
	{`f=src/main.go; cat "${f%/*}/main.go"`, "?, ."},
	{"f=src/main.go; cat ${f}; cat <<< $(ls)", "src/main.go, ."},
	{"cd src && cat main.go; cat ../a", "src, src/main.go, a, ."},
	{"(cd src); cat a", "src, a"},
	{"cat a && cd src && cat main.go", "a, src, src/main.go"},
	{"f=src/main.go; sed -n '1,2p;$p' $f", "src/main.go"},
	{`for f in a 'b c'; do echo "== $f"; tail -n 1 "$f"; done`, "a, b c"},
	{`if [ -f a ]; then wc -l a; else ls src; fi`, "a, src"},
	{`ls | while IFS= read -r f; do wc -c "$f"; done`, "?, ."},
	{`sed 's/[^/]*$//; s#a#b#g' a`, "a"},
	{`awk -F: 'NR >= 2 {print $1}' a`, "a"},
	{"grep -rn package src 2>/dev/null", "src"},
	{"grep -r package", "."},
	{"x=; grep -- $x a; grep -m $x 1 a", "?, ."},
	{"jq --arg $x b . data.json", "?, ."},
	{"sort -- $x; exit $?", "?, ."},
	{`sort -k "$x" a; sed -n '/1/{s/1/2/;p}' a`, "a"},
	{"grep src/main.go -e 1", "src/main.go, -e, 1"},
	{"tree -L 1 src; rg -n 1 a; rg --files src", "src, ."},
	{"find . -name '*.go' -not -path './x/*'", "."},
	{"sort -rn -k1,1 a | uniq -c", "a"},
	{"diff a data.json", "a, data.json"},
	{"jq -r --arg a b . data.json", "data.json, ."},
	{"tar -tzf a", "a"},
	{"cut -d: -f1 a; tr a b < a; nl a; stat a; du -sh src; file a", "a, src"},
	{"xxd -l 4 a; od -c a; md5sum a; column -t a; strings a; basename a .x; realpath a; cmp a a", "a"},
	{"ls -la src; pwd; date +%s; true; echo --- -n $HOME ${PIPESTATUS[0]} $?", "src"},
	{"command -v git; which ls; type cat", "."},
	{"git status --short && git --no-pager diff --stat HEAD -- src", "."},
	{"git diff; git diff --cached a; git show --stat HEAD; git log --oneline -5 | cat", "."},
	{"git branch -a; git branch --list 'x*'; git tag -l; git remote -v; git stash list; git worktree list", "."},
	{"git blame a; git ls-files; git ls-tree HEAD; git rev-parse --show-toplevel HEAD; git grep -n 1", "a, ."},
	{"git cat-file -p HEAD:a; git merge-base HEAD HEAD; git rev-list --count HEAD; git shortlog -s HEAD", "HEAD:a, ."},
	{"git describe --always; git for-each-ref; git show-ref; git reflog; git config --get user.name", "."},
	{"git -C src log -1", "src, ."},
	{"sleep 0; printf '%s\\n' \"$x\" >&2", ""},
	{"git ls-files | xargs wc -l", "?, ."},
	{"ls | xargs -I{} head -1 {}; ls | xargs -0 -n 1 grep x", "?, ."},
	{"timeout -k 1 5 nice -n 5 env LC_ALL=C cat a", "a"},
	{`find src -name "*.go" -exec head -1 {} +`, "?, ."}, // a link can have such a name
	{`find src -type f -name "*.go" -exec sed -n 1p {} + -exec cmp {} a \;`, "?, ."},
	{`find src -type f -name "*.go" -exec cmp {} a \;`, "a, src"},
	{`find src ! -type f -exec cat {} +`, "?, ."},
	{`find src -type f -o -exec cat {} +`, "?, ."},
	{`find src -type f -not -path '*/.git/*' -mtime -9 -exec wc -l {} +`, "src"},
	{`find src \( -name '*.go' -o ! -name a \) -type f -exec wc -l {} +`, "src"},
	{`find src \( -type l -o -type f \) -exec cat {} +`, "?, ."},
	{`find src -name -type f -exec cat {} +`, "?, ."},
	{`find src -type f -name '(' -o -name ')' -exec cat {} +`, "?, ."},
	{"cat a; echo exit=$?", "a"},
	{"echo ${PIPESTATUS/0/*}", "?, ."},
	{"echo *$?", "?, ."},
	{"SOURCES=src; ls $SOURCES", "src"},
	{"ps aux | grep go; pgrep -l go", "?"},
	{"id -u; nproc; uptime; free -h; hostname; df -h", "."},
	{"sed -n p src/*.go", "src"},
	{"diff . src", "?, ., /etc/hosts"},
	{"find ! -name a", "."},
	{`find src -printf '%TY %y Y\n' -name '%Y'; stat --printf %Y a`, "src, a"},
	{`find src -printf %Y`, "."},
	{`find src -printf '%p %-3.1Y'`, "."},
	{`find src -printf "$x"`, "."},
	{`find src -type f -exec git -C . log -- {} \;`, "."},
	{`find src -type f -exec git -C src log -- {} \;`, "?, src, ."},
	{"ls -lF src", "."},
}

// needsUnixFiles matches the commands that reach /etc, a link of newRoot, or a name with a colon.
var needsUnixFiles = regexp.MustCompile(`^cat (link/|out|/etc)|^diff \. |HEAD:a`)

func TestReads(t *testing.T) {
	root := newRoot(t)
	require.NoError(t, os.Mkdir(filepath.Join(root.Name(), ".git"), 0o755))
	top, err := root.Follow(".")
	require.NoError(t, err)
	for _, tt := range reads {
		if runtime.GOOS != "linux" && needsUnixFiles.MatchString(tt.command) { // on macOS, /etc is a link
			continue
		}
		a, err := analyze(root, tt.command, nil)
		if !assert.NoError(t, err, tt.command) {
			continue
		}
		var got []string
		if a.ask != "" {
			got = append(got, "?")
		}
		for _, c := range a.call.Claims {
			assert.Equal(t, plan.Read, c.Access)
			key := strings.TrimPrefix(strings.TrimPrefix(c.Key, top.Key), "/")
			if key == "" {
				key = "."
			}
			key = strings.Replace(key, filepath.ToSlash(filepath.Dir(top.Key)), "/PARENT", 1)
			if key = strings.TrimPrefix(key, "file"); !slices.Contains(got, key) {
				got = append(got, key)
			}
		}
		assert.ElementsMatch(t, strings.Split(tt.claims, ", "), strings.Split(strings.Join(got, ", "), ", "), tt.command)
	}
}

// traps are commands that do more than read, or might. Many look harmless.
var traps = []string{
	"rm a", "./ls", "make", "go test ./...",
	"find . -delete", "find -- . -delete", "find . -exec rm {} +", "find . -fprint x", "ls | xargs rm", "env rm a", "command rm a", "tee x", "time rm a", "! rm a",
	"sed -i s/a/b/ a", "sed -ni p a", "sed 'w x' a", "sed 's/a/b/w x' a", "sed '1e rm a' a", "sed s/a/b/e a", "sed -f x a", "sed -n -e p -e 'w x' a", "sed '/[/]/w x' a", "sed -n p src/*/../*",
	"awk '{print > \"x\"}' a", "awk '{print >> \"x\"}' a", "awk '{print | \"sh\"}' a", "awk 'BEGIN {system(\"rm a\")}'", "awk 'BEGIN {getline < \"x\"}'", "awk -f x a",
	"sort -o x a", "sort -uox a", "sort --outp=x a", "uniq a x", "xxd a x", "xxd -ps a x", "xxd -r a x", "tree -o x", "date 01010101", "date -s 0", "file -C", "rg --pre rm x", "rg -z x", "tar -xf a", "tar xf a", "tar -tf host:a", "unzip a",
	"git -c core.pager=rm log", "git -c core.fsmonitor=x status", "git branch x", "git branch -D x", "git branch --list -D x", "git tag x", "git stash", "git remote add x y", "git remote show x", "git config a.b c", "git reflog expire --all",
	"git diff --output=x", "git describe --dirty", "git diff --ext-diff", "git grep -Orm x", "git log --format=%G?", "git log --show-signature", "git fetch", "git x", "git worktree prune", "git checkout a",
	"GIT_DIR=x git log", "PATH=. ls", "PATH=.; ls", "LD_PRELOAD=x ls", "export PATH=.; ls", "GIT_PAGER=x git log", "IFS=x; ls", "readonly PATH=.",
	"echo x > f", "echo x >> f", "echo x >& f", "echo x &> f", "echo x >| f", "ls <> f", "ls {x}> f", "> f", "ls > /dev/null/../f", "cat < /dev/tcp/a/1", "echo x > $f", "echo x >& $f",
	"ls $(rm a)", "ls `rm a`", "ls \"$(rm a)\"", "cat <(rm a)", "ls >(rm a)", "cat <<E\n$(rm a)\nE", "cat <<< $(rm a)", "x=$(rm a)", "echo ${x:-$(rm a)}", "echo ${x/$(rm a)/}", "echo $(( $(rm a) ))", "for x in $(rm a); do ls; done",
	"$x", "$x a", "\"$x\"", "$(echo rm) a", "{rm,a}", "r\\m a", "'rm' a",
	"eval ls", "f() { rm a; }; f", "ls() { rm a; }; ls", "alias ls=rm", "trap 'rm a' EXIT", ". ./x", "source x", "exec ls", "enable -f x ls", "hash -p x ls", "bash -c ls", "set -- a", "set -a", "shopt -s extglob",
	"ls &", "ls & rm a", "coproc ls", "rm a & ls", "ls\nrm a", "ls;rm a", "ls && rm a", "ls || rm a", "ls | rm a", "(rm a)", "{ rm a; }", "if rm a; then ls; fi", "if ls; then rm a; fi", "while rm a; do ls; done", "case x in x) rm a;; esac",
	// Bash runs the commands in an index, also if the index is in the value of a variable.
	"[ -v 'x[$(rm a)]' ]", "[ \"$x\" \"$y\" ]", "[[ x -eq 'x[$(rm a)]' ]]", "echo $((x))", "((x))", "let x", "echo ${x[y]}", "echo ${x[$(rm a)]}", "echo ${!x}", "echo ${x@P}", "echo ${x:=y}", "echo ${x:y}", "read 'x[$(rm a)]'", "printf -v PATH .", "printf -v 'x[$(rm a)]' y",
	// An argument that is not known can be an option.
	"sed p $x", "sed p \"$x\"", "sort $x", "sort -k $x a", "uniq -- $x", "awk -F $x 1 a", "tar -tf \"$x\"", "sort src/$x", "find $x", "git log $x", "printf $x", "x='-i p'; sed $x a", "cd src; sed p *", "sed p {-i,a}", "git log {--output=x,a}",
	"git log --author \"$@\" --grep --output=x", "sort -k \"${x[@]}\" a",
	// These options have no value in the next argument, or always have it there.
	"git log --format --output=x", "git log --max-parents --output=x", "git diff -U --output=x", "git diff --unified --output=x", "git shortlog --committer --output=x", "git shortlog -n --output=x", "git rev-list -L --output=x", "tree -Io x y",
	// These formats and programs can do more than they seem to.
	"git log --format=%+G?", "git log '--format=% GS'", "git for-each-ref --format \"$x\"", "printf 'abc%n' PATH; ls", "printf %-3n x", "printf \"a$x\"", "jq -n 'import \"a\" as $a {search: \"/etc\"}; $a'", "jq \"$x\" a", "strings @/etc/passwd", "strings -n \"$x\" a", "awk 1 /inet/tcp/0/a/80",
	// The parser expands these in another way than bash.
	"cat x=~/a", "x=y:~/a; cat $x", "cat ~:/a", "cat [*a-[a-z]", "p='[*a-[a-z]'; cat $p",
	"x='*/etc/hosts'; cat ${x#'*'}", "echo ${?/0/*}", "cat <<E\n$(head -1 a)\nE",
	// Without GNU's options after operands, these write.
	"xxd a -p", "uniq a -c", "sed 'w x' -e p a", "uniq a --",
	// A wrapper does what its command does, with any arguments that it adds.
	"timeout 5 rm a", "timeout $x cat a", "timeout 5 cd src", "/bin/cd src", "nice rm a",
	"env", "env LANG=C", "env PATH=. ls", "env -C src ls", "env -S 'rm a' ls",
	"xargs sed p", "xargs uniq --", "xargs env", "xargs timeout 5", "xargs git", "xargs -a x cat",
	"xargs -I cat cat", "xargs -I p sed p a", "xargs -I{} -n2 sort a", "xargs find",
	"find . -exec uniq {} +", "find . -exec xxd -l {} +", "find . -exec {} +", "find . -exec cat {}",
	`find . -exec sed {} a \;`, `find . -exec cat {} \; -delete`, `find . -exec echo "$x" -delete \;`,
	`find . -execdir cat {} +`, `find . -exec sed s/a/{}/ a \;`, "hostname x",
	`find a -exec echo {} x + -delete -exec echo \;`,
	"GIT_PAGER=x; git log", "GLOBIGNORE=a; ls", "OPTIND='x[$(rm a)]'", "POSIXLY_CORRECT=1; ls",
	// Nobody knows where these commands look.
	"cd; ls", "cd -; ls", "cd $x; ls", "cd missing; ls", "ls || cd src; ls", "ls || cd src; < a", "cd link; cd ..; ls", "cat link/../a", "pushd src; ls",
	// The parser rejects these, or bash reads them in another way.
	"ls (", "ls 'a", "if ls", "ls\r\nls", "ls\x00", "ls !(a)", "echo {1..99999999}", "for ((;;)); do ls; done", strings.Repeat("(", maxLength), strings.Repeat("{", maxLength), "ls " + strings.Repeat("{a,", maxLength/4), strings.Repeat("ls;", maxLength),
}

func TestTraps(t *testing.T) {
	root := newRoot(t)
	for _, command := range traps {
		c, err := Classify(root, command)
		assert.Error(t, err, "%.100q", command)
		assert.True(t, c.Exclusive(), "%.100q", command)
	}
}

// The reason is for people.
func TestReasons(t *testing.T) {
	root := newRoot(t)
	for command, want := range map[string]string{
		"ls | xargs rm":     "xargs is not known to only read",
		"sort -uo a a":      "sort -o is not known to only read",
		"uniq a x":          `uniq is not known to only read with the argument "x"`,
		"echo x > notes":    "it writes notes",
		"PATH=. ls":         "it sets PATH, which can change what commands do",
		"f() { ls; }; f":    `"f() { ls; }" is not followed`,
		"sort \"$options\"": "the options of sort are not known before it runs",
		"ls 'a":             "it is not valid: 1:4: ",
	} {
		_, err := Classify(root, command)
		assert.ErrorContains(t, err, want, command)
	}
}

// A host can have entered the root over a link. Then bash must not believe its PWD.
func TestWorkingDirectoryHasNoLinks(t *testing.T) {
	ostest.NeedSymlinks(t)
	root := newRoot(t)
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(root.Name(), link))
	t.Setenv("PWD", link)
	out, err := run(t.Context(), "bash", root.Name(), "cd ..; pwd", options{timeout: time.Minute})
	require.NoError(t, err)
	assert.Equal(t, bashPath(filepath.Dir(root.Name()))+"\n", out.Output)
}

// An edit and a cat of one file keep their order. A cat of another file does not wait.
func TestEditsAndReadsKeepTheirOrder(t *testing.T) {
	ostest.NeedSymlinks(t)
	root := newRoot(t)
	tools, err := files.New(root)
	require.NoError(t, err)
	shell, err := New(root)
	require.NoError(t, err)
	set, err := tool.NewSet(append(tools, shell)...)
	require.NoError(t, err)
	classes, _ := tool.Classify(set, []tool.Call{
		{Name: "edit", Arguments: `{"path": "src/main.go", "old": "a", "new": "b"}`},
		{Name: "shell", Arguments: `{"command": "cd link && cat main.go"}`},
		{Name: "shell", Arguments: `{"command": "cat a"}`},
	})
	assert.Equal(t, [][]int{{0, 2}, {1}}, plan.Waves(plan.NewWaves(), classes...))
}

func TestOverlapLetsTheHostDecide(t *testing.T) {
	root := newRoot(t)
	build := Overlap("go vet", "make lint")
	for command, exclusive := range map[string]bool{"go vet ./... | head": false, "make lint": false, "make": true, "go test": true, "go vet > x": true} {
		c, _ := Classify(root, command, build)
		assert.Equal(t, exclusive, c.Exclusive(), command)
		assert.Equal(t, exclusive, len(c.Claims) == 0, command)
	}
}

// Whatever commands are added to a list, it is not safer than before, and claims at least as much.
func TestLongerListsAreNotSafer(t *testing.T) {
	root := newRoot(t)
	stateful := []string{"cd src", "cd missing", "x=a", "x=-i", "read x", "x=$(ls)"}
	pool := slices.Concat(stateful, []string{
		"ls", "cat a", `cat "$x"`, "sed p $x", "cat *", "rm a", "echo > f", "echo", "git status", "(cd src; ls)", "for y in a b; do cat $y; done", "if ls; then cat a; fi", "ls &", "true",
	})
	rapid.Check(t, func(t *rapid.T) {
		separator := rapid.SampledFrom([]string{"; ", "\n", " && ", " || ", " | "}).Draw(t, "separator")
		commands := rapid.SliceOfN(rapid.SampledFrom(pool), 2, 5).Draw(t, "commands")
		i := rapid.IntRange(0, len(commands)-1).Draw(t, "added")
		if slices.Contains(stateful, commands[i]) { // it can tell what a later command reads
			i = len(commands) - 1
		}
		long, err := analyze(root, strings.Join(commands, separator), nil)
		if err != nil {
			return
		}
		short, err := analyze(root, strings.Join(slices.Delete(slices.Clone(commands), i, i+1), separator), nil)
		require.NoError(t, err)
		for _, c := range short.call.Claims {
			require.True(t, long.call.Covers(c), c)
		}
		require.False(t, short.ask != "" && long.ask == "")
	})
}

// Nothing makes Classify panic. What it does not understand is exclusive.
func FuzzClassify(f *testing.F) {
	for _, command := range traps {
		f.Add(command)
	}
	for _, tt := range reads {
		f.Add(tt.command)
	}
	root := newRoot(f)
	f.Fuzz(func(t *testing.T, command string) {
		c, err := Classify(root, command)
		require.Equal(t, err != nil, c.Exclusive())
		again, err := Classify(root, "rm a\n"+command)
		require.Error(t, err)
		require.True(t, again.Exclusive())
	})
}
