package shell

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestEachFormMatchesItsExample(t *testing.T) {
	for i, f := range forms {
		matches := false
		for _, next := range []string{"\n\n", `"`} {
			match := formPatterns[i].FindStringSubmatch(f.example + next)
			matches = matches || (match != nil && match[1] == f.example)
		}
		assert.True(t, matches, f.name)
	}
}

// To the parser, these only read. In some version of bash, each of them creates the file M.
var disguised = []string{
	"ls # src\\\ntouch M",
	"echo \"$\\\n(touch M)\"",
	"cat <<E\nE\\\n\ntouch M\nE",
	"cat <<'E'#; touch M\nE",
	"cat <<E\n${x}E\necho '$(touch M)'",
	`echo "${x:-'$(touch M)'}"`,
	`x=${x-<(touch M)}`,
	`echo {Y..b..3}'$(touch M)'`,
	`p='$(touch M)'; echo {$,}{p@P}`,
	`echo "$$("'$(touch M)'")"`,
	`sort $'\455oM' /dev/null`,
	"x=`echo '`$(touch M)`'`",
	"echo \"\\\x01\\$(touch M)\"",
	"set -u; x=touch\ny=${#z[0]}; x=echo\n$x M",
	"x=touch\n: \"${z/}\"; x=echo\n$x M",
	"test {a},-a,-v,'b[$(touch M)]'}",
	`sort {x},-oM\ {} /dev/null; mv M* M`,
}

func TestDisguisedCommandsRunAloneAndAreAskedAbout(t *testing.T) {
	root := newRoot(t)
	rules := []Option{Allow("ls", "cat", "echo", "sort", "test", "mv"), Overlap("ls", "cat", "echo", "sort", "test", "mv")}
	for _, command := range disguised {
		assert.Error(t, checkForms(command), "%q", command)
		for _, opts := range [][]Option{nil, rules} {
			class, _ := Classify(root, command, opts...)
			assert.True(t, class.Exclusive(), "%q", command)
			assert.True(t, asks(t, root, command, opts...), "%q", command)
		}
	}
}

func TestBashRunsTheDisguisedCommands(t *testing.T) {
	ostest.NeedUnix(t, "touch in bash")
	written := 0
	for _, command := range disguised {
		bash := exec.Command("bash", "--norc", "-p", "-c", command)
		bash.Dir = t.TempDir()
		_, _ = bash.Output() // some fail after their write
		files, _ := filepath.Glob(filepath.Join(bash.Dir, "M"))
		written += len(files)
	}
	assert.Greater(t, written, len(disguised)/2) // which ones depends on the version
}

func TestOrdinaryTextIsTrusted(t *testing.T) {
	root := newRoot(t)
	for _, command := range []string{
		"# it's a list\nls src # (all of it)\ncat a;# and a",
		"\\\nls src && \\\ncat a",
		"\\\n# it's a list\n\\\n\\\nls src\n\\\n",
		"(\n# it's a subshell\nls\n)",
		"x=$(\n  # count the lines\n  wc -l a\n)",
		"grep -rn 1 \\\n  --include='*.go' \\\n  src | \\\n wc -l",
		"echo \"one \\\n two\"; awk '{ print $1,\\\n $2 }' a",
		`grep -c "e$" {a,a}; grep -e "a$\|b$" -e "[$]" -e "'a$'" -e $'\033\x1b\e' -e 1$ -e $'\t' -e $'^\xef\xbb\xbf' a`,
		`for f in src/*.go; do echo "${f%.go} ${f##*/} ${f/a/b} ${f// /_} ${f/=/?} ${x:-no name}" ${#f}; done`,
		`echo "lines: $(wc -l <a) of \"$(echo "(a)")\""`,
		`{ ls; cat a; } | wc -l; cat b\ c a{,} {1..3} {a..c} {A..C} <<<a`,
		`git log @{u}..HEAD@{2.days.ago}; find src -type f -exec wc -l {} \;`,
		`echo $$ a#b "<(" "((" "a)" # it's the end`,
	} {
		_, err := Classify(root, command)
		assert.NoError(t, err, "%q", command)
		assert.False(t, asks(t, root, command), "%q", command)
	}
}

func TestTheReasonNamesAndQuotesTheText(t *testing.T) {
	root := newRoot(t)
	for command, want := range map[string]string{
		"cat <<'E' | wc\ntext\nE":    `it has a here-document, which is not analyzed: "<<'E' | wc"`,
		"echo `ls`":                  "it has a command in backquotes, which is not analyzed: \"`ls`\"",
		"echo $((1 + 1))":            `it has arithmetic, which is not analyzed: "$((1 + 1))"`,
		"cat <((ls) )":               `it has arithmetic`,
		"((1))":                      `it has arithmetic, which is not analyzed: "((1))"`,
		`echo "${x:-'a'}"`:           `it has an unusual use of $, which is not analyzed: "${x:-'a'}\""`,
		`echo $'\x01'`:               `it has an unusual use of $`,
		"echo {a,{b,c}}":             `it has an unusual use of {, which is not analyzed: "{a,{b,c}}"`,
		"echo {08..10}":              `it has an unusual use of {`,
		"echo {a} }x":                `it has an unusual use of }`,
		"echo $(ls # it's\n)":        `it has an unusual use of #, which is not analyzed: "# it's"`,
		"cat <(\n(ls # it's\n) )":    `it has an unusual use of #`,
		"echo \"$( (ls) # it's\n)\"": `it has an unusual use of #`,
		"cat a b\\\n c":              `it has a backslash that ends a word or the command, which is not analyzed: "b\\"`,
		`ls \`:                       `it has a backslash that ends a word or the command`,
		"ls\n\\":                     `it has a backslash that ends a word or the command`,
		"ls\r\n":                     `it has the control character '\r', which is not analyzed`,
	} {
		_, err := Classify(root, command)
		assert.ErrorContains(t, err, want, "%q", command)
	}
}
