package shell

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/keys"
)

// A tracer runs commands under strace in a git repository. It needs Linux and strace, which "make ci" installs.
type tracer struct {
	t    *testing.T
	root *keys.Root
	time time.Time
}

func newTracer(t *testing.T) *tracer {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" || runtime.GOOS != "linux" {
		t.Skip("runs in make ci, on Linux")
	}
	root := newRoot(t)
	setUp := exec.Command("bash", "-ec", "git init -q; git add .; git -c user.name=a -c user.email=a@example.com commit -qm 1; git tag v1")
	setUp.Dir = root.Name()
	out, err := setUp.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return &tracer{t, root, time.Now()}
}

var (
	tracedWrite = regexp.MustCompile(`^\d+ +(open\w*\(.*(O_WRONLY|O_RDWR|O_CREAT|O_TRUNC)|creat|rename|unlink|mkdir|rmdir|link|symlink|chmod|fchmodat|chown|lchown|fchownat|truncate|utime|mknod|setxattr)`)
	tracedPath  = regexp.MustCompile(`"/dev/[^."]*"`)
	tracedStart = regexp.MustCompile(`^(\d+) +execve\((.*)(\) = 0| <unfinished)`)
)

// writes returns the system calls with which a command writes outside of /dev, each with the program that makes it.
func (tr *tracer) writes(command string, env []string) (found []string) {
	tr.time = tr.time.Add(time.Minute) // otherwise git has no reason to write its index
	require.NoError(tr.t, os.Chtimes(filepath.Join(tr.root.Name(), "a"), tr.time, tr.time))
	log := filepath.Join(tr.t.TempDir(), "trace")
	cmd := exec.Command("strace", "-f", "-qq", "-s", "200", "-e", "trace=%file", "-e", "signal=none", "-o", log, "bash", "--norc", "-p", "-c", command)
	cmd.Dir, cmd.Env = tr.root.Name(), append(os.Environ(), env...)
	if err := cmd.Run(); cmd.ProcessState == nil {
		require.NoError(tr.t, err)
	}
	data, err := os.ReadFile(log)
	require.NoError(tr.t, err)
	programs := map[string]string{}
	for line := range strings.Lines(string(data)) {
		if m := tracedStart.FindStringSubmatch(line); m != nil {
			programs[m[1]] = m[2]
		}
		pid, call, _ := strings.Cut(strings.TrimSpace(line), " ")
		// git diff gives right answers only if it may refresh the file times in its index.
		refreshes := strings.Contains(programs[pid], `"diff"`) && strings.Contains(call, "/index.lock")
		if tracedWrite.MatchString(line) && !tracedPath.MatchString(line) && !refreshes {
			found = append(found, programs[pid]+": "+call)
		}
	}
	return found
}

// The commands that are said to only read do not open a file for writing, nor create, rename or remove one.
func TestReadsOnlyRead(t *testing.T) {
	tr := newTracer(t)
	for _, tt := range reads {
		_, err := Classify(tr.root, tt.command)
		require.NoError(t, err)
		assert.Empty(t, tr.writes(tt.command, Env()), tt.command)
	}
	assert.NotEmpty(t, tr.writes("echo > x", Env()))
	assert.NotEmpty(t, tr.writes("git status", nil), "without Env, git writes its index")
}

// Neither do the programs of the table, with each of their options.
func TestOptionsOnlyRead(t *testing.T) {
	tr := newTracer(t)
	for name, p := range programs {
		first := map[string]string{"TEXT": "1", "SED": "p", "AWK": "1", "FORMAT": "+1"}[p.text]
		if _, err := exec.LookPath(strings.Fields(name)[0]); err != nil {
			t.Logf("%s is not installed", name)
			continue
		}
		commands := []string{name + " " + first}
		for option, kind := range p.options {
			if p.marks["WORDS"] {
				option = option[1:]
			}
			value := ""
			if kind != "" && strings.Contains("== @ %", kind) {
				value = " 1"
			}
			if strings.HasPrefix(name, "git ") && name != "git diff" && name != "git log" && strings.Contains(shared["DIFF"]+shared["LOG"], option) {
				continue // these two stand for all
			}
			if command := fmt.Sprintf("%s %s%s %s a", name, option, value, first); !p.reads() {
				commands = append(commands, strings.TrimSuffix(command, " a"))
			} else {
				commands = append(commands, command)
			}
		}
		slices.Sort(commands)
		assert.Empty(t, tr.writes("{ "+strings.Join(commands, "\n")+"\n} </dev/null", Env()), name)
	}
}
