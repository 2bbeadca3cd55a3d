package shell

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

// newRootWithLinks returns a root from which some links lead to the file ../secret.
func newRootWithLinks(t *testing.T) *keys.Root {
	ostest.NeedSymlinks(t)
	top := openRoot(t, t.TempDir())
	for _, name := range []string{"secret", "root/a", "root/.a", "root/d/e/a", "root/d/.gi", "root/[id]/a", "root/u/a", "root/.git/config"} {
		require.NoError(t, top.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, top.WriteFile(name, nil, 0o644))
	}
	for _, name := range []string{"out", "d/out", "d/z.zip", "d/y.ZIP", "[id]/out", "u/é", "d/-i", "d/]", "d/[e]", "d/e "} {
		require.NoError(t, top.Symlink(filepath.Join(top.Name(), "secret"), "root/"+name))
	}
	require.NoError(t, top.Symlink("d/e", "root/in"))
	return openRoot(t, top.Name(), "root")
}

// In some version of bash or some locale, each of these can write, run another program, or read
// outside the root.
func TestArgumentsThatAreNotPlainAreAskedAbout(t *testing.T) {
	root := newRootWithLinks(t)
	t.Setenv("HOME", root.Name())
	for _, command := range []string{
		"printf {,-v} 'a[$(touch M)]' x",
		"x=-oM; for y in {,}; do x=a; done; sort $x a",
		`x=' -fprint'; find . -name ""$x M`,
		"x='a -name'; find . -name $x$ -name -fprint -name",
		"cat ~-/a", "cat {,a}~/../secret", `cat ~""/a`,
		`x='.\.'; cat $x/secret`,
		"x=é-oM; sort ${x#??} a",
		"cd in; cat $PWD/a", "cd /$PWD; cat $PWD/a",
		"x=/dev/null; x=a >$x", "x=a_-oM; IFS=_ LANG=$(sort $x) read l", "x=a_-oM; IFS=_ :; sort $x",
		`x="1 "; echo >&$x`, "x=-oM; time -p x=a; sort $x a", "cd d && test -s ]",
		"x=echo; until x=touch; do x=echo; done; $x M", "while cd d; false; do cd ..; done; cat z.zip",
		`x='a b'; echo ""$x`, "x='a b'; echo $x$", "echo ${y%a}",
		"x='.?'; echo ${x%a}/*", "x=a; echo ${x:+*}", "x='d/*'; echo ${x%a}",
		// Patterns.
		"cat '[id]'/*", "cat d/ou['!'t]", "cat d/ou[tz-a]", "cat u/??", "cat u/[a]*", "cat .[.]/secret",
		"grep -r x .*", "echo .?", "echo missing/.*", "echo d/e/.[[:punct:]]", "echo d/e/*//a", "echo d/*/", "if true; then cd d; fi; echo *",
		// Redirections.
		"x=-oM; { x=a; } <missing; sort $x a",
		"x=-oM; { x=a; } >&7; sort $x a",
		"x=-oM; { { x=a; } 2>&1; sort $x a; } >&-",
		"find . -name 2>&-'' -fprint M",
		"uniq a 9999999999>/dev/null", "ls >&9999999999",
		": | time x=d/program",
		"diff -N /dev/stdin u/none <d",
		"cat <d/ou[t]", "cat <d/[e]", "x='d/e '; cat <$x",
	} {
		assert.True(t, asks(t, root, command), command)
	}
}

func TestPlainArgumentsNeedNoApproval(t *testing.T) {
	root := newRootWithLinks(t)
	t.Setenv("HOME", root.Name())
	for _, command := range []string{
		"echo * *.* ?* .[!.]* .??* .a* [a-z]* [post-id] d/e/*/ d//e/* u/* [", "jq .[] a; jq .[-1] a", "ls ~/d/e ~/'a' HEAD~1 stash@{0}~1",
		`for d in d/e/; do ls $d/*; done`, "x='a  d/e/*'; cat $x", "cd d 2>/dev/null && cat e/a",
		"cd d 2>&1 && cat e/a 2>&-", "time cat a | wc",
		`f=a; IFS= read -r l <"$f"; x=$(cat $f) 2>/dev/null`, "while read l; do :; done <a; cat <d/e/[b]; IFS= LC_ALL=C read l",
		"wc -l <d/e/*", "while read -r l; do :; done <d/e/[a]", "x='a '; cat <$x",
		"for f in d/e/*; do echo ${f##*/}; done", "echo test[a-b-c] u/a? u/x[[:digit:]]",
	} {
		assert.False(t, asks(t, root, command), command)
	}
}

func TestAPatternWithBracesIsNotFollowedInARedirection(t *testing.T) {
	assert.True(t, asks(t, newRootWithLinks(t), "cat <d/e/[{a..a}]"))
}

func TestWithoutHomeOnlyBashKnowsTheTilde(t *testing.T) {
	for _, name := range []string{"HOME", "HOMEDRIVE", "HOMEPATH", "USERPROFILE"} {
		t.Setenv(name, "")
	}
	_, err := Classify(newRoot(t), "cat ~/a")
	assert.ErrorContains(t, err, `"~/a" is not followed`)
}

func setMayHaveBash3(t *testing.T, may bool) {
	before := mayHaveBash3
	t.Cleanup(func() { mayHaveBash3 = before })
	mayHaveBash3 = may
}

func TestWhatBash3MisreadsRunsAloneOnMacOS(t *testing.T) {
	root := newRoot(t)
	for _, isMacOS := range []bool{false, true} {
		setMayHaveBash3(t, isMacOS)
		for command, isMisread := range map[string]bool{
			`echo "$(sort "{1,}-oM" a)"`:                true,
			`echo "$(cat "{a..c}")"`:                    true,
			"cat <(sort {-k,-oM} a)":                    true,
			"x=a_; IFS=_ read l <$x":                    true,
			`x=a_; IFS=_ read l <"$x"`:                  false,
			"x=-oM; if time x=a; then :; fi; sort $x a": true,
			"x=$(cat {a,b})":                            false,

			`x=a; echo "$(grep "${x},${x}" a | awk '{print $1,$2}')"`: false,
		} {
			class, _ := Classify(root, command)
			assert.Equal(t, isMacOS && isMisread, class.Exclusive(), command)
		}
	}
}

func TestThePathsOfAProcessAreNotThoseOfTheHost(t *testing.T) {
	ostest.NeedUnix(t, "/proc and /dev/fd")
	root := newRoot(t)
	t.Chdir(root.Name())
	edit, err := root.Writes("src/main.go")
	require.NoError(t, err)
	for _, command := range []string{"cd src && cat /proc/self/cwd/main.go", "cat /dev/fd/9/main.go 9<a"} {
		class, _ := Classify(root, command)
		assert.True(t, plan.Conflict(class, edit), command)
		assert.True(t, asks(t, root, command), command)
	}
}

// On macOS, [a-z] also matches B, which uniq would overwrite.
func TestARangeIsAskedAboutOnlyWhereLetterCaseCanMakeAWrite(t *testing.T) {
	root := newRoot(t)
	setMayHaveBash3(t, true)
	assert.False(t, asks(t, root, "uniq [a-z]"))
	require.NoError(t, root.WriteFile("B", nil, 0o644))
	assert.True(t, asks(t, root, "uniq [a-z]"))
	assert.False(t, asks(t, root, "ls [a-k]*"))
	assert.False(t, asks(t, root, "uniq [ab]"))
	setMayHaveBash3(t, false)
	assert.False(t, asks(t, root, "uniq [a-z]"))
}

func TestTheWorkForAWordIsBounded(t *testing.T) {
	root := newRoot(t)
	for command, want := range map[string]string{
		"for i in 1 2; do : " + strings.Repeat("{,}", 13) + "; done": "it does too much",
		"for i in {1..1000}; do : */*/*/*/*/* */x */y; done":         "it does too much",
		"x=a; for i in {1..60}; do x=$x$x; done; $x":                 "not known",
		"x=a; for i in {1..12}; do x=$x$x; done; : ${x}{1..999}":     "it does too much",
		": " + strings.Repeat("{a}", maxBraces+1):                    "is not followed",
	} {
		_, err := Classify(root, command)
		assert.ErrorContains(t, err, want, command)
	}
}

func TestAnEscapedPathInAVariableIsClaimed(t *testing.T) {
	root := newRoot(t)
	for path, command := range map[string]string{
		"app/[id]/page.tsx":   `F=app/\[id\]/page.tsx; cat "$F"`,
		"app/(auth)/page.tsx": `F=app/\(auth\)/page.tsx; sed -n 1,5p $F`,
		"My Docs/a.md":        `D=My\ Docs; grep -r e "$D"`,
	} {
		edit, err := root.Writes(path)
		require.NoError(t, err)
		class, err := Classify(root, command)
		require.NoError(t, err)
		assert.True(t, plan.Conflict(class, edit), command)
		assert.False(t, asks(t, root, command), command)
	}
}

func TestAnAbsolutePatternReadsOnlyWhatItLists(t *testing.T) {
	root := newRoot(t)
	relative, err := Classify(root, "ls src/*.go")
	require.NoError(t, err)
	absolute := "'" + bashPath(root.Name()) + "'"
	for _, pattern := range []string{absolute + "/src/*.go", `"$PWD"/src/*.go`} {
		class, err := Classify(root, "ls "+pattern)
		require.NoError(t, err)
		assert.Equal(t, relative, class, pattern)
		assert.False(t, asks(t, root, "ls "+pattern), pattern)
	}
	for _, pattern := range []string{"../*", absolute + "/../*", absolute + "*/src/*", absolute + "/{src,..}/*"} {
		assert.True(t, asks(t, root, "echo "+pattern), pattern)
	}
}

// The bash of Debian and others reads ~/.bashrc if it finds these variables, even with -p and -c.
func TestCommandsOfAHostThatSSHHasStartedIgnoreBashrc(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, ".bashrc"), []byte("echo bashrc\n"), 0o644))
	t.Setenv("HOME", home)
	t.Setenv("SSH_CLIENT", "192.0.2.1 1 22")
	t.Setenv("SHLVL", "0")
	result := runCommand(t, t.Context(), newRoot(t), arguments{Command: "echo command"})
	assert.Equal(t, "command\n", result.Text())
}
