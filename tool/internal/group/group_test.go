package group

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const roleVariable = "KEYWAVE_TEST_ROLE"

// TestMain lets this program play the commands of the tests.
func TestMain(m *testing.M) {
	switch os.Getenv(roleVariable) {
	case "":
		m.Run()
	case "print arguments":
		json.NewEncoder(os.Stdout).Encode(os.Args[1:])
	case "echo":
		io.Copy(os.Stdout, os.Stdin)
	case "stay":
		fmt.Println("ready")
		time.Sleep(2 * patience)
	case "print type of standard error":
		info, _ := os.Stderr.Stat()
		fmt.Print(info.Mode().Type())
	case "await interrupt":
		interrupts := make(chan os.Signal, 1)
		signal.Notify(interrupts, os.Interrupt) // tests in the background inherit that it is ignored
		fmt.Println("ready")
		<-interrupts
	case "wait for child":
		withOutput(play("stay")).Run()
	case "leave child":
		withOutput(play("stay")).Start()
		io.Copy(io.Discard, os.Stdin)
	case "host":
		cmd := withOutput(exec.Command(os.Args[1], os.Args[2:]...))
		cmd.Env = play("wait for child").Env
		Start(cmd, Detached)
		fmt.Println("ready")
		cmd.Wait()
	}
}

const patience = time.Minute

var self, _ = os.Executable()

func play(role string, args ...string) *exec.Cmd {
	cmd := exec.Command(self, args...)
	cmd.Env = append(os.Environ(), roleVariable+"="+role, "GORACE=atexit_sleep_ms=0")
	return cmd
}

func withOutput(cmd *exec.Cmd) *exec.Cmd {
	cmd.Stdout = os.Stdout
	return cmd
}

func awaitReady(t *testing.T, output io.Reader, processes int) {
	lines := bufio.NewScanner(output)
	for range processes {
		require.True(t, lines.Scan())
		require.Equal(t, "ready", lines.Text())
	}
}

// awaitEnd waits for the end of an output. A pipe ends when all processes that have it are gone.
func awaitEnd(t *testing.T, output io.Reader) {
	ended := make(chan struct{})
	go func() {
		io.Copy(io.Discard, output)
		close(ended)
	}()
	select {
	case <-ended:
	case <-time.After(patience):
		t.Fatal("a process still has the output open")
	}
}

// startWithOutput starts a command whose output stays open after Wait.
func startWithOutput(t *testing.T, cmd *exec.Cmd) (*Group, io.Reader) {
	output, outputOfChild, err := os.Pipe()
	require.NoError(t, err)
	defer outputOfChild.Close()
	t.Cleanup(func() { output.Close() })
	cmd.Stdout = outputOfChild
	g, err := Start(cmd, Detached)
	require.NoError(t, err)
	t.Cleanup(g.Close)
	return g, output
}

func TestTerminateReachesChildren(t *testing.T) {
	cmd := play("wait for child")
	g, output := startWithOutput(t, cmd)
	awaitReady(t, output, 1)
	assert.True(t, g.Running())
	g.Terminate()
	awaitEnd(t, output)
	cmd.Wait()
}

func TestCloseKillsWhatIsLeft(t *testing.T) {
	t.Parallel()
	cmd := play("leave child")
	g, output := startWithOutput(t, cmd)
	awaitReady(t, output, 1)
	require.Eventually(t, func() bool { return !g.Running() }, patience, 10*time.Millisecond, "before Wait")
	require.NoError(t, cmd.Wait())
	assert.True(t, g.Lingers())
	g.Close()
	awaitEnd(t, output)
}

// killHostOf fails unless a command ends with all its programs when its host is killed.
func killHostOf(t *testing.T, command ...string) {
	host := play("host", command...)
	output, err := host.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, host.Start())
	awaitReady(t, output, 2)
	require.NoError(t, host.Process.Kill())
	awaitEnd(t, output)
	host.Wait()
}

func TestAGroupEndsWithAKilledHost(t *testing.T) { killHostOf(t, self) }

func TestTheLastAnswerOfAServerIsReadAfterItsEnd(t *testing.T) {
	for _, mode := range []Mode{Detached, Attached} {
		server, err := StartServer(play("echo"), mode)
		require.NoError(t, err)
		fmt.Fprint(server, "answer")
		server.Close()
		<-server.Exited()
		assert.True(t, server.End().Success())
		answer, err := io.ReadAll(server)
		require.NoError(t, err)
		assert.Equal(t, "answer", string(answer))
	}
}

func TestAServerThatIgnoresItsInputIsEnded(t *testing.T) {
	t.Parallel()
	server, err := StartServer(play("stay"), Attached)
	require.NoError(t, err)
	awaitReady(t, server, 1)
	assert.False(t, server.End().Success())
}

func TestTheOutputOfAServerEndsAlthoughItsChildStays(t *testing.T) {
	t.Parallel()
	server, err := StartServer(play("leave child"), Detached)
	require.NoError(t, err)
	defer server.End()
	awaitReady(t, server, 1)
	server.Close()
	awaitEnd(t, server)
}
