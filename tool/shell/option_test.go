package shell

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// An option of another kind would count as one without a value, so its value would not be checked.
func TestTheTableHasOnlyKnownKindsOfOptions(t *testing.T) {
	kinds := []string{"", "=", "==", "+", "?", "@", "%", "!", ".", "*", "&"}
	for name, p := range programs {
		for option, kind := range p.options {
			assert.Contains(t, kinds, kind, "%s %s", name, option)
			assert.Regexp(t, `^-[\w.]$|^--\w[\w-]*$`, option, name) // -ab= would give the option -=
		}
	}
}

func TestOptionsThatAProgramCanReadInAnotherWayAreAskedAbout(t *testing.T) {
	root := newRootWithLinks(t)
	for _, command := range []string{
		"set",
		// A value can count as an option or an operand.
		`git log -pn "$(echo --output=M)"`, "git log -p --grep --decorate .", "git config --get --file=x user.name",
		"rg -tgo -t --pre=rm x", "rg --sort --pre=rm x", "unzip -l -- -l a", "unzip -lq- -l a", "grep --context out a",
		"git config --get other.key user.name",
		"git -C d ls-files -ci -X a", // that is the a of the root
		// unzip opens other names.
		"unzip -l 'd/ou?'", "unzip -l d/z", "unzip -l d/y", `find d -type f -exec unzip -l {} \;`,
		"find -name a , -true", // it has no path, and so reads all
		"find a ')'", "find a ')' '(' -name b ')'",
		// A format can check signatures.
		`git shortlog --group "format:$(echo %G)?" HEAD`, `git branch --sort "$(echo signature)"`,
		// Some version of sed finds a w.
		"sed --expression='w M' <a", "sed 's/[]/[/;s,]//w M,,' a", "sed 's/[^]/[/;s,]//w M,,' a",
		"sed 'y/[/x/;s,]//w M,,' a", "sed 's,[[:alpha:],,w M],,' a", `sed 's/\c/x/;s,,/w M,' a`, "sed 's[a[b[' a",
	} {
		assert.True(t, asks(t, root, command), command)
	}
	for _, command := range []string{
		"set -euo pipefail", "git config --get --global user.name", "git grep -e --flag", "rg -e --flag --regexp -x", "git branch --sort -committerdate",
		`git log --grep "fix $x"`, "grep -C 3 --context=3 x a", "awk -F - 1 a", "unzip -l a",
		"sed --expression=1d a", `sed 's/[][]//; s/[^]]*//; s/[^/[:space:]]//; s|[|]|[|; y/ab/AB/' a`,
	} {
		assert.False(t, asks(t, root, command), command)
	}
}

func TestRulesDoNotReachOutOfTheRootOrIntoGit(t *testing.T) {
	root := newRootWithLinks(t)
	assert.NoError(t, root.Mkdir("cmd", 0o755))
	for _, tt := range []struct {
		rule           string
		allowed, asked []string // what follows the rule
	}{
		{
			"sed -i",
			[]string{"'' s/a/b/ a", `'' 's|../a|../../a|' a`, "'' /a/d a", "-e 's|../a|b|' a"},
			[]string{"'' -n cmd/../../secret", "'' -n cmd/../.git/config"},
		},
		{"sed", []string{"-i.bak 1d a", "-i~ 1d a", "-Ei '' 1d a"}, []string{"-it p d/.gi", "-ni '' 'w ../M' a"}},
		{
			"sort -o",
			[]string{"a -t - a"},
			[]string{"-- --compress-program=x a", "-t --compress-program=x a", "-t/../../M a", "-k ../secret"},
		},
		{"git diff --ext-diff", []string{"--stat -S x -- a"}, nil},
		{"git diff --src-prefix=a", []string{"-S ../x"}, nil},
		{"git ls-files", nil, []string{"-ci --exclude-from=out"}},
		{"git log", []string{"--no-mailmap -n 5 -- a", "--no-mailmap -p -S /a/"}, nil},
		{"git diff", []string{"--src-prefix=a -S ../x"}, []string{"--src-prefix -S ../secret a"}},
		{"git blame", []string{"--ignore-rev HEAD a"}, []string{"--con a a", "--src-prefix -- --contents=../secret a", "--contents=out a", "--ignore-revs-file=out a"}},
	} {
		for _, rest := range tt.allowed {
			assert.False(t, asks(t, root, tt.rule+" "+rest, Allow(tt.rule)), "%s %s", tt.rule, rest)
		}
		for _, rest := range tt.asked {
			assert.True(t, asks(t, root, tt.rule+" "+rest, Allow(tt.rule)), "%s %s", tt.rule, rest)
		}
	}
	assert.True(t, asks(t, root, "cd d; sed -i p -- -i", Allow("sed")))
	assert.True(t, asks(t, root, "ls || cd d; sed -i '' p "+root.Name()+"/a", Allow("sed")))
}
