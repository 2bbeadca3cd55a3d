package shell

import (
	"crypto/sha3"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"mvdan.cc/sh/v3/syntax"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool/keys"
)

// grammar generates valid scripts, which random bytes hardly ever are. The first form of each
// symbol leads to an end.
var grammar = map[string][]string{
	"SCRIPT": {
		"SIMPLE", "SIMPLE; SCRIPT", "SIMPLE && SCRIPT", "SIMPLE || SCRIPT", "SIMPLE | { SCRIPT; }", "( SCRIPT )",
		"if SIMPLE; then SCRIPT; else SCRIPT; fi", "for x in WORD WORD; do SCRIPT; done", "for x; do SCRIPT; done",
		"while read x; do SCRIPT; done", "case WORD in *) SCRIPT;; esac", "! SIMPLE", "time SIMPLE",
		"x=WORD; SCRIPT", "x=; SCRIPT", "cd WORD; SCRIPT", "{ cat <<E\nEXPANSION\nE\n}", "[[ -f WORD ]]",
	},
	"SIMPLE": {
		"echo WORD", "cat WORD", "PROGRAM", "PROGRAM WORD", "PROGRAM WORD WORD", "TZ=WORD PROGRAM",
		"PROGRAM < WORD", "PROGRAM <<< WORD", "PROGRAM 2>&1", "[ WORD = WORD ]", "[ -f WORD ]",
		"timeout WORD PROGRAM", "xargs -I WORD PROGRAM WORD", "env WORD PROGRAM", "git -C WORD",
		"find WORD -exec PROGRAM {} +", "make WORD", "rm victim", "echo > victim", "cat /outside",
	},
	"WORD": {
		"a", "EXPANSION", `"EXPANSION"`, "WORDWORD", "src", "link", "''", `""`, "*", "src/*.go", "[a-c]",
		"{a,}", "{1..3}", "~", "..", "-", "--", `$'\x41'`, `$""`, `\ `, "é", "$( SCRIPT )", "<( SCRIPT )", "$((1))", "$()",
	},
	"EXPANSION": {"$NAME", "${NAMEOPERATOR}", "${NAMEOPERATOROPERAND}", "${NAME}", "${#x}", "${x[0]}", "${x[@]}", "${x:1}"},
	"NAME":      {"x", "HOME", "PWD", "unset", "1", "@", "?"},
	"OPERATOR":  {":-", "-", ":+", "+", "%", "%%", "#", "##", "/", "//", "/a/", "/#", "/%", ":=", ":?", "^", ",,"},
	"OPERAND":   {"a", "*", "?", "/*", "[", "''", `""`, "EXPANSION"},
}

var grammarSymbol = regexp.MustCompile("SCRIPT|SIMPLE|PROGRAM|WORD|EXPANSION|NAME|OPERATOR|OPERAND")

func generate(t *rapid.T, form string, depth int) string {
	return grammarSymbol.ReplaceAllStringFunc(form, func(symbol string) string {
		switch {
		case symbol == "PROGRAM":
			return drawProgram(t)
		case depth <= 0:
			return generate(t, grammar[symbol][0], 0)
		}
		return generate(t, rapid.SampledFrom(grammar[symbol]).Draw(t, symbol), depth-1)
	})
}

// drawProgram returns a program of the table, perhaps with one of its options.
func drawProgram(t *rapid.T) string {
	name := rapid.SampledFrom(slices.Sorted(maps.Keys(programs))).Draw(t, "program")
	options := append(slices.Sorted(maps.Keys(programs[name].options)), "")
	option := rapid.SampledFrom(options).Draw(t, "option")
	if programs[name].marks["WORDS"] {
		option = strings.TrimPrefix(option, "-")
	}
	return name + " " + option
}

// judgesScripts checks that no script causes a panic or hides a dangerous command. It runs none.
func judgesScripts(root *keys.Root) func(*rapid.T) {
	rules := []Option{Allow("make", "git", "sed", "sort -o", "find"), Overlap("make")} // cat would read anywhere
	return func(t *rapid.T) {
		script := "x=src/main.go; " + generate(t, "SCRIPT", 7)
		if rapid.Bool().Draw(t, "without x") { // rules apply only to scripts that set no variable
			script = strings.TrimPrefix(script, "x=src/main.go; ")
		}
		if _, err := syntax.NewParser().Parse(strings.NewReader(script), ""); err != nil {
			t.Skip(err) // two words can join to something else, such as $x[
		}
		class, err := Classify(root, script)
		require.Equal(t, err != nil, class.Exclusive(), script)
		asked, askedWithRules := asks(t, root, script), asks(t, root, script, rules...)
		if err != nil && err != errPattern {
			require.True(t, asked, script)
		}
		if strings.Contains(script, "for x in") { // a loop over nothing does not run
			return
		}
		if strings.Contains(script, "victim") {
			require.True(t, class.Exclusive(), script)
		}
		if strings.Contains(script, "victim") || strings.Contains(script, "/outside") {
			require.True(t, asked && askedWithRules, script)
		}
	}
}

func TestGeneratedScripts(t *testing.T) { rapid.Check(t, judgesScripts(newRoot(t))) }

func FuzzGeneratedScripts(f *testing.F) {
	for i := range byte(100) {
		f.Add(sha3.SumSHAKE256([]byte{i}, 4096))
	}
	f.Fuzz(rapid.MakeFuzz(judgesScripts(newRoot(f))))
}

// Rapid skips an input that ends before the property does, and the fuzzer would not say so.
func TestTheSeedOfTheFuzzerIsAWholeScript(t *testing.T) {
	finished := false
	t.Run("seed", func(t *testing.T) {
		rapid.MakeFuzz(judgesScripts(newRoot(t)))(t, sha3.SumSHAKE256([]byte{0}, 4096))
		finished = true
	})
	assert.True(t, finished)
}

func TestExportedVariablesInSmallLettersAreAskedAbout(t *testing.T) {
	t.Setenv("service_token", "secret")
	assert.True(t, asks(t, newRoot(t), `echo "$service_token"`))
}
