package shell

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

func asks(t require.TestingT, root *keys.Root, command string, opts ...Option) bool {
	c := call(t, arguments{Command: command})
	in := &tool.Invocation{Call: c, Arguments: json.RawMessage(c.Arguments)}
	return Policy(root, in, opts...).Action != tool.Allow
}

func TestAllowedCommandsNeedNoApprovalButRunAlone(t *testing.T) {
	root := newRoot(t)
	rules := Allow("go test", "make 'all docs'", "./check")
	for _, command := range []string{
		"go test", "env go test", `go  "test" -run 'A|B$' ./...`, "cd src && go test ./... 2>&1 | tail -5",
		"timeout 60 go test >/dev/null; echo $?", `make "all docs" && ./check src/*.go`,
	} {
		assert.False(t, asks(t, root, command, rules), command)
		assert.True(t, asks(t, root, command), command)
		c, _ := Classify(root, command, rules)
		assert.True(t, c.Exclusive(), command)
	}
	c, _ := Classify(root, "go test", rules, Overlap("go test"))
	assert.False(t, c.Exclusive())
	assert.False(t, asks(t, root, "go test", rules, Overlap("go test")))
}

func TestAllowCoversOnlyWhatItNames(t *testing.T) {
	root := newRoot(t)
	for _, command := range []string{
		"go", "go testx", "go run test", "./go test", "'go test'", "sudo go test", "go test &",
		"go test; rm x", "go test\nrm x", "rm x && go test", "go test | sh", "go test; cat ../x",
		"go test $(rm x)", "go test `ls`", "go test <(ls)", `go test "$KEY"`, "ls | xargs go test",
		"go test > x", "go test >& x", "go test < a", "{ go test; } 2> x", "cd .. && go test",
		"GOFLAGS=-x go test", "LANG=C go test", "env TZ=x go test", "http_proxy=x; go test",
		"cat a | while go test; do read http_proxy; done", "go() { rm x; }; go test",
		"go test; sed -n p *",
	} {
		assert.True(t, asks(t, root, command, Allow("go test")), command)
	}
}

func TestARuleWithAPathNamesOneProgram(t *testing.T) {
	root := newRoot(t)
	t.Setenv("HOME", "/home/a user")
	rules := Allow("./check", "bin/lint", "~/bin/build")
	for command, want := range map[string]bool{
		"./check && bin/lint":          false,
		"cd src && cd .. && ./check":   false,
		"cd src && ~/bin/build":        false,
		"cd src && ./check":            true,
		"cd src && timeout 5 bin/lint": true,
		"ls || cd src; ./check":        true,
		"'~/bin/build'":                true, // in a directory named ~
	} {
		assert.Equal(t, want, asks(t, root, command, rules), command)
	}
}

func TestRulesThatAreMoreThanWordsAreRefused(t *testing.T) {
	root := newRoot(t)
	for _, rule := range []string{"", " ", "go *", "go test; ls", "go test > x", "A=1 go test", `go "$x"`, "go 'test"} {
		_, err := New(root, Allow(rule), Allow("make"))
		assert.ErrorContains(t, err, "want a program and its first arguments", rule)
		assert.True(t, asks(t, root, "go test", Allow(rule)), rule)
	}
}

func TestARuleForAReadingProgramUnlocksOnlyTheOptionsThatItNames(t *testing.T) {
	ostest.NeedSymlinks(t)
	root := newRoot(t)
	for _, tt := range []struct {
		rule           string
		allowed, asked []string // what follows the rule
	}{
		{"git diff", []string{"--stat", "*.json"}, []string{"--output=../x", "--output .git/config", "--no-index a ../x"}},
		{"git diff --ext-diff", []string{"", "HEAD"}, []string{"--output=x"}},
		{"git", []string{"commit -m x", "tag v1"}, []string{"-C src log --output=x", "config --global a.b c"}},
		{"git branch", []string{"-d x"}, nil},
		{"sort", []string{"a"}, []string{"-o ../x a", "--compress-program=x a"}},
		{"sort -uo", []string{"a a"}, []string{"../x a", "out a", "a -o../x a", ".git/config ."}},
		{"find", []string{"src"}, []string{". -fprint ../x", ". -exec rm {} +", ".. -delete"}},
		{"sed", []string{"-i s/1/2/ a", "-i.bak -e 1d src/*.go"}, []string{"'w ../x' a", "-i 1d ../x", "-i 1d . .git/config", "'-i../*' 1d a"}},
		{"sed -i", []string{"s/1/2/ a", "-e 1d a", "'' 1d a"}, []string{"'' 'w x' a", "'1e rm a' a"}},
		{"sed", []string{"-i '/x/a new; w text' a", "-i '1i\\\nnew' a", "-n 1p ../x"}, []string{"'1a new\nw x' a", "-e '1a new' -e 'w x' a"}},
		{"awk", []string{"'$1 > 2 || $2 {print}' a"}, []string{`'$1 > 2 {print > "x"}' a`, `'{print | "sh"}' a`}},
		{"git", []string{"status --renames", "config user.name x", "reflog expire --all"}, []string{"grep --op=rm x", "config -f ../x a.b c"}},
		{"rg", []string{"--no-require-git x ../y"}, []string{"--pre rm x", "--pre-glob -e --pre=rm x"}},
		{"cat", []string{"../y"}, []string{"a >../y"}},
		{"ps", []string{"aux"}, nil},
	} {
		for _, rest := range tt.allowed {
			assert.False(t, asks(t, root, tt.rule+" "+rest, Allow(tt.rule)), "%s %s", tt.rule, rest)
		}
		for _, rest := range tt.asked {
			assert.True(t, asks(t, root, tt.rule+" "+rest, Allow(tt.rule)), "%s %s", tt.rule, rest)
		}
	}
}

func TestOverlapParsesItsRulesAsAllowDoes(t *testing.T) {
	root := newRoot(t)
	_, err := Classify(root, "pytest -m 'not slow' -q", Overlap(`pytest -m "not slow"`))
	assert.NoError(t, err)
}

func TestOverlapTakesOtherRulesLiterally(t *testing.T) {
	root := newRoot(t)
	rules := Overlap("go test -run A|B", "CI=1 npm test", "")
	_, err := New(root, rules)
	require.NoError(t, err)
	_, err = Classify(root, "go test -run 'A|B' .", rules)
	assert.NoError(t, err)
}

func TestTheReasonSaysWhyARuleDoesNotApply(t *testing.T) {
	root := newRoot(t)
	rules := []Option{Allow("go test", "go vet", "nice", "cat", "make 'a b'"), Overlap("go vet")}
	for command, explanations := range map[string]int{
		"go test $x": 1, "go test $(ls)": 1, "go test <a": 1, "go test >out.txt": 1, "CI=1 go test": 1,
		"echo $x; go test": 1, "env LANG=C go test": 1, "read x; go test": 1, "make 'a b' $x": 1,
		"timeout 5 go test $x": 1, "nice go test $x": 1, "go vet <a": 1, `cat "$x"; cat "$x"`: 1,
		"/usr/bin/env CI=1 go test": 1, "timeout 5 go test >out.txt": 1, "(cd src; go test) >out.txt": 1,

		"cat a && rm $x": 0, "rm cat $x": 0,
		"go build $x": 0, "go build >out.txt": 0, "cat a; rm $x": 0, `ls "$x"; cat a`: 0, "ls | xargs go test": 0,
	} {
		c := call(t, arguments{Command: command})
		verdict := Policy(root, &tool.Invocation{Call: c, Arguments: json.RawMessage(c.Arguments)}, rules...)
		assert.Equal(t, tool.Ask, verdict.Action, command)
		assert.Equal(t, explanations, strings.Count(verdict.Reason, "no rule applies"), "%s: %s", command, verdict.Reason)
	}
	assert.False(t, asks(t, root, "f=a; cat $f", rules...), "a read needs no rule")
}
