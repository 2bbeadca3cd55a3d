package shell

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/keys"
)

func call(t require.TestingT, arguments any) tool.Call {
	data, err := json.Marshal(arguments)
	require.NoError(t, err)
	return tool.Call{Name: "shell", Arguments: string(data)}
}

func runCommand(t testing.TB, ctx context.Context, root *keys.Root, in arguments) tool.Result {
	shell, err := New(root)
	require.NoError(t, err)
	set, err := tool.NewSet(shell)
	require.NoError(t, err)
	results, _ := tool.Run(ctx, set, []tool.Call{call(t, in)})
	first := &results[0].Content[0]
	if warningAboutWine.MatchString(first.Text) {
		first.Text = cmp.Or(warningAboutWine.ReplaceAllString(first.Text, ""), "[no output]")
	}
	return results[0]
}

// warningAboutWine matches what the runtime of bash prints there before each command.
var warningAboutWine = regexp.MustCompile(`(?s)^Cygwin WARNING:.*?problems\.html\n+`)

func TestShell(t *testing.T) {
	ostest.NeedPrograms(t, "cat", "git")
	root := newRoot(t)
	t.Setenv("BASH_FUNC_cat%%", "() { echo a function of the environment; }")
	for command, want := range map[string]string{
		"cat a":                               "1\n2\n3\n",
		"ls missing 2>&1 | grep -c ^; exit 3": "1\n\n[exit code 3]",
		"echo out; echo err >&2":              "out\nerr\n",
		"true":                                "[no output]",
		"false":                               "[exit code 1]",
		"cat":                                 "[no output]", // standard input is empty
		"git config core.fsmonitor; echo $GIT_OPTIONAL_LOCKS": "false\n0\n",
	} {
		r := runCommand(t, t.Context(), root, arguments{Command: command})
		assert.Equal(t, want, r.Text(), command)
		assert.False(t, r.IsError, command)
	}
}

func TestATimeoutThatLooksLikeMillisecondsGetsANotice(t *testing.T) {
	const notice = "\n[The argument timeout is in seconds, not milliseconds. "
	root := newRoot(t)
	for timeout, want := range map[int]string{
		3000:   "",
		7200:   "",
		4000:   notice + "For 4000 ms, pass 4.]",
		120000: notice + "For 120000 ms, pass 120.]",
	} {
		r := runCommand(t, t.Context(), root, arguments{Command: "printf a; exit 3", Timeout: timeout})
		assert.Equal(t, "a\n[exit code 3]"+want, r.Text())
		assert.NotContains(t, string(r.Value), "milliseconds")
	}
}

func TestLongOutputKeepsItsEnds(t *testing.T) {
	ostest.NeedPrograms(t, "seq")
	r := runCommand(t, t.Context(), newRoot(t), arguments{Command: "echo first; seq 100000; echo last"})
	text := r.Text()
	assert.Less(t, len(text), 3*maxEnd)
	assert.True(t, strings.HasPrefix(text, "first\n1\n2\n"))
	assert.True(t, strings.HasSuffix(text, "100000\nlast\n"))
	assert.Contains(t, text, " bytes …]\n")

	var e ends
	for range 5 * maxEnd {
		n, err := e.Write([]byte("x"))
		require.NoError(t, err)
		require.Equal(t, 1, n)
	}
	assert.Contains(t, e.excerpt().within(maxEnd), "x\n[… 49152 bytes …]\nx")
}

// gone waits until the process whose id a command has written does not run any more.
func gone(t *testing.T, root *keys.Root) {
	pid, err := os.ReadFile(filepath.Join(root.Name(), "pid"))
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		state, _ := exec.Command("ps", "-o", "stat=", "-p", strings.TrimSpace(string(pid))).Output()
		return len(state) == 0 || state[0] == 'Z'
	}, time.Minute, 50*time.Millisecond)
}

func TestTimeoutEndsAllProcesses(t *testing.T) {
	ostest.NeedUnix(t, "ps -o")
	t.Parallel()
	root := newRoot(t)
	r := runCommand(t, t.Context(), root, arguments{Command: "sleep 1000 & echo $! > pid; echo started; wait", Timeout: 5})
	assert.Equal(t, "started\n\n[The command was ended because it took too long.]", r.Text())
	gone(t, root)
}

func TestCancelEndsAllProcesses(t *testing.T) {
	ostest.NeedUnix(t, "ps -o")
	t.Parallel()
	root := newRoot(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			if data, _ := os.ReadFile(filepath.Join(root.Name(), "pid")); len(data) > 0 {
				cancel(errors.New("the user has stopped it"))
				return
			}
		}
	}()
	r := runCommand(t, ctx, root, arguments{Command: "trap '' TERM; sleep 1000 & echo $! > pid; wait; wait"})
	assert.Equal(t, tool.Cancelled, r.Code)
	gone(t, root)
}

func TestPolicy(t *testing.T) {
	root := newRoot(t)
	for command, reason := range map[string]string{
		"cat a | head":   "",
		"cat link/x":     "",
		"rm a":           "rm is not known to only read",
		"cat /etc/hosts": "it reads /etc/hosts, which is outside of the working directory",
		"cat out":        "it reads " + filepath.Join(root.Name(), "out") + ", which is outside of the working directory",
		"cat $x":         "the files that it reads are not known before it runs",
		"go vet ./...":   "go can run programs of the project",

		"jq -n env":                      `jq is not known to only read with "env"`,
		"jq -n '$ENV'":                   `jq is not known to only read with "$ENV"`,
		"awk 'BEGIN {print ENVIRON[1]}'": `awk is not known to only read with "BEGIN {print ENVIRON[1]}"`,
		`echo "$AWS_SECRET_ACCESS_KEY"`:  "it reads $AWS_SECRET_ACCESS_KEY, and the environment can contain keys",
		"echo $HOME":                     "",
		"grep -R x .":                    "it can follow links that lead out of the working directory",
		"rg -L x":                        "it can follow links that lead out of the working directory",
	} {
		if runtime.GOOS == "windows" && needsUnixFiles.MatchString(command) {
			continue
		}
		want := tool.Verdict{Action: tool.Ask, Reason: reason, Scope: command}
		if reason == "" {
			want = tool.Verdict{Action: tool.Allow}
		}
		c := call(t, arguments{Command: command})
		assert.Equal(t, want, Policy(root, &tool.Invocation{Call: c, Arguments: json.RawMessage(c.Arguments)}, Overlap("go vet")), command)
	}
	assert.Equal(t, tool.Deny, Policy(root, &tool.Invocation{}).Action)
}

func TestAKilledCommandSkipsItsDependents(t *testing.T) {
	ostest.NeedPrograms(t, "sleep")
	t.Parallel()
	root := newRoot(t)
	bash, err := New(root)
	require.NoError(t, err)
	set, err := tool.NewSet(bash)
	require.NoError(t, err)
	for first, want := range map[arguments]tool.Code{
		{Command: "sleep 1000; cp a z", Timeout: 1}:     tool.NotRun,
		{Command: "(sleep 1000; cp a z) &>/dev/null &"}: tool.NotRun,
		{Command: "cp missing z"}:                       "",
	} {
		pipeline := tool.Pipeline{SkipDependents: true}
		calls := []tool.Call{call(t, first), call(t, arguments{Command: "rm a"})}
		results, err := pipeline.Run(t.Context(), set, calls)
		require.NoError(t, err)
		assert.False(t, results[0].IsError, first)
		assert.Equal(t, want, results[1].Code, first)
	}
}

// bash does not report the signal of its last program, because it has replaced itself with that.
func TestACrashIsNamed(t *testing.T) {
	ostest.NeedUnix(t, "signals")
	result := runCommand(t, t.Context(), newRoot(t), arguments{Command: "printf begun; kill -KILL $$"})
	assert.Equal(t, "begun\n[signal: killed]\n[exit code -1]", result.Text())
}
