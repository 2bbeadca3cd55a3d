//go:build unix

package shell

import (
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

// runUntil runs a command, and calls then when it has reported the lines.
func runUntil(ctx context.Context, t *testing.T, command, lines string, then func(), opts ...exec.Option) tool.Result {
	bash, err := New(newRoot(t))
	require.NoError(t, err)
	set, err := tool.NewSet(bash)
	require.NoError(t, err)
	p := tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Progressed && e.Text == lines {
			then()
		}
		return nil
	}}
	results, _ := p.Run(ctx, set, []tool.Call{call(t, arguments{Command: command})}, opts...)
	return results[0]
}

func TestOutputIsReportedAndSurvivesACancel(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	r := runUntil(ctx, t, "seq 7; sleep 1000", "3\n4\n5\n6\n7", func() { cancel(errors.New("stop")) })
	assert.Equal(t, tool.Cancelled, r.Code)
	assert.Contains(t, r.Text(), "1\n2\n3\n4\n5\n6\n7\n\n[The command was ended: stop]")
}

func TestLastLines(t *testing.T) {
	assert.Equal(t, "FAIL\n90%", lastLines("\x1b[1;31mFAIL\x1b[0m\r\n\n10%\r90%\r"))
	long := strings.Repeat("界", 53) + "…\n"
	assert.Equal(t, long+long+"end", lastLines(strings.Repeat(strings.Repeat("界", 99)+"\n", 4)+"end"))
}

// A losing domain loses its leases when the channel is closed.
type losing chan struct{}

type losingLease struct {
	exec.Lease
	lost losing
}

func (d losing) Enqueue(r exec.Request) (exec.Lease, error) {
	l, err := exec.NewDomain().Enqueue(r)
	return losingLease{l, d}, err
}

func (l losingLease) Lost() <-chan struct{} { return l.lost }

func TestALostLeaseLeavesNoTimeToWrite(t *testing.T) {
	t.Parallel()
	domain := make(losing)
	command := "trap 'echo too late' TERM; echo ready; sleep 1000 & wait"
	r := runUntil(t.Context(), t, command, "ready", func() { close(domain) }, exec.In(domain))
	assert.Contains(t, r.Text(), exec.ErrLeaseLost.Error())
	assert.NotContains(t, r.Text(), "too late")
}

func TestTheCommandOfAStoppedHostIsKilled(t *testing.T) {
	if dir := os.Getenv("KEYWAVE_TEST_STOPPED"); dir != "" { // this process is the host
		command := "sleep 1000 & echo $! > new; sleep 0.5; mv new pid; kill -STOP $PPID; wait"
		fmt.Println(run(t.Context(), "bash", dir, command, newOptions([]Option{LeaseTime(6 * time.Second)})))
		return
	}
	t.Parallel()
	root := newRoot(t)
	var out strings.Builder
	host := osexec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	host.Env, host.Stdout = append(os.Environ(), "KEYWAVE_TEST_STOPPED="+root.Name()), &out
	require.NoError(t, host.Start())
	require.Eventually(t, func() bool { return exists(root, "pid") }, time.Minute, 50*time.Millisecond)
	gone(t, root)
	require.NoError(t, host.Process.Signal(syscall.SIGCONT))
	require.NoError(t, host.Wait())
	assert.Contains(t, out.String(), errStopped.Error())
}

func exists(root *keys.Root, name string) bool {
	_, err := root.Stat(name)
	return err == nil
}

func TestTheWatchdogSparesAHostThatRuns(t *testing.T) {
	t.Parallel()
	o := newOptions([]Option{LeaseTime(6 * time.Second)})
	out, err := run(t.Context(), "bash", t.TempDir(), "sleep 3.5; echo done", o)
	require.NoError(t, err)
	assert.Equal(t, output{Output: "done\n"}, out)
}

func TestOnlyRealBackgroundProcessesAreMentioned(t *testing.T) {
	root := newRoot(t)
	left := []string{"nohup sleep 1000 >log 2>&1 & echo $! > pid"}
	if runtime.GOOS == "linux" {
		left = append(left, "set -m; sleep 1000 >log 2>&1 & echo $! > pid") // another process group
	}
	for _, command := range left {
		r := runCommand(t, t.Context(), root, arguments{Command: command})
		assert.JSONEq(t, `{"output": "", "exitCode": 0, "killedBackground": true, "leftOut": "`+jobsLeftOut+`"}`, string(r.Value))
		gone(t, root)
	}
	for _, command := range []string{"cmp <(echo) <(echo)", "true & wait", "(true &)"} {
		assert.Equal(t, "[no output]", runCommand(t, t.Context(), root, arguments{Command: command}).Text())
	}
}

func TestGitOpensNoEditor(t *testing.T) {
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, name := range []string{"EDITOR", "VISUAL", "GIT_EDITOR", "GIT_SEQUENCE_EDITOR"} {
		t.Setenv(name, "touch opened")
	}
	root := newRoot(t)
	text := runCommand(t, t.Context(), root, arguments{Command: `set -e; git init -q
		git config user.name a; git config user.email a@example.com
		git config core.editor 'touch opened'; git config sequence.editor 'touch opened'
		git add a; git commit -qm first; git commit -q --amend; git rebase -qi --root
		git log --format='subject %s'`}).Text()
	assert.False(t, exists(root, "opened"))
	assert.Equal(t, 2, strings.Count(text, "No editor was opened."), text)
	assert.Contains(t, text, "subject first\n")
}

func TestACommandThatIsTooLongNamesTheLimit(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems have other limits")
	}
	root := newRoot(t)
	longest := "echo ran #" + strings.Repeat("x", 128<<10-11)
	assert.Equal(t, "ran\n", runCommand(t, t.Context(), root, arguments{Command: longest}).Text())
	r := runCommand(t, t.Context(), root, arguments{Command: longest + "x"})
	assert.True(t, r.IsError)
	assert.Contains(t, r.Text(), "has 131072 bytes, which is too long: Linux takes less than 128 KiB")
}
