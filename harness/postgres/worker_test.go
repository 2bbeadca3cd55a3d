package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	keywave "github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// The tests of faults start the test binary again, as hosts that can be killed. These variables say what such a host does.
const (
	hostRole    = "KEYWAVE_TEST_HOST"
	hostURL     = "KEYWAVE_TEST_URL"
	hostWitness = "KEYWAVE_TEST_WITNESS"
)

// A worker is another host.
type worker struct {
	*exec.Cmd
	witness string
}

// start starts a host. What it does is in the file witness, one line for each write.
func start(t testing.TB, role, url, witness string, prefix ...string) *worker {
	binary, err := os.Executable()
	require.NoError(t, err)
	args := append(prefix, binary)
	w := &worker{exec.Command(args[0], args[1:]...), witness}
	w.Env = append(os.Environ(), hostRole+"="+role, hostURL+"="+url, hostWitness+"="+witness)
	w.Stderr = os.Stderr
	require.NoError(t, w.Start())
	t.Cleanup(w.kill)
	return w
}

func (w *worker) kill() {
	if w.ProcessState == nil {
		_ = w.Process.Kill()
		_ = w.Wait()
	}
}

// pause stops the process. It knows nothing of that when it goes on.
func (w *worker) pause(t testing.TB) {
	require.NoError(t, w.Process.Signal(syscall.SIGSTOP))
	_, err := unix.Wait4(w.Process.Pid, nil, unix.WUNTRACED, nil)
	require.NoError(t, err)
}

func (w *worker) goOn() { _ = w.Process.Signal(syscall.SIGCONT) }

// A line of a witness says what a process has done: "ran 4711 1.1.2" means that process 4711 runs the body of call 1.1.2.
type line struct {
	word    string
	process int
	text    string
}

// lines returns the lines in a witness that begin with one of the words, or all.
func lines(t testing.TB, witness string, words ...string) (all []line) {
	data, err := os.ReadFile(witness)
	if !os.IsNotExist(err) {
		require.NoError(t, err)
	}
	for text := range strings.Lines(string(data)) {
		if !strings.HasSuffix(text, "\n") {
			break // it is being written
		}
		if word, rest, _ := strings.Cut(text, " "); len(words) == 0 || slices.Contains(words, word) {
			l := line{word: word}
			number, text, _ := strings.Cut(strings.TrimSuffix(rest, "\n"), " ")
			l.text = text
			l.process, err = strconv.Atoi(number)
			require.NoError(t, err, text)
			all = append(all, l)
		}
	}
	return all
}

// busy reports whether the process has a key, or runs the body of a call.
func (w *worker) busy(t testing.TB) bool {
	for _, l := range slices.Backward(lines(t, w.witness, "has", "released", "ran", "returned")) {
		if l.process == w.Process.Pid {
			return l.word == "has" || l.word == "ran"
		}
	}
	return false
}

// clock returns a time that all processes agree on.
func clock() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t); err != nil {
		panic(err)
	}
	return time.Duration(t.Nano())
}

// work is the main function of a host. It ends when it is killed.
func work(role string) {
	f, err := os.OpenFile(os.Getenv(hostWitness), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		panic(err)
	}
	write := func(word string, args ...any) {
		if _, err := fmt.Fprintln(f, append([]any{word, os.Getpid()}, args...)...); err != nil {
			panic(err)
		}
	}
	c, err := postgres.Open(context.Background(), os.Getenv(hostURL))
	for tries := 0; err != nil && tries < 300; tries++ { // the test can crash the server just now
		<-time.After(100 * time.Millisecond)
		c, err = postgres.Open(context.Background(), os.Getenv(hostURL))
	}
	if err != nil {
		panic(err)
	}
	for {
		switch role {
		case "contend":
			hold(c, fmt.Sprint("key", rand.N(4)), rand.N(200*time.Millisecond), write)
		case "hold":
			hold(c, "key", time.Hour, write)
		case "chat":
			_ = say(newChats(c, func(ctx context.Context) { <-ctx.Done() }), "42", "1")
		case "lead":
			lead(c, write)
		}
	}
}

// hold takes a key and writes down for some time that it has it.
func hold(c *postgres.Cluster, key string, d time.Duration, write func(word string, args ...any)) {
	lease, err := c.Domain("shared").Enqueue(keywave.Request{Call: plan.Writes(key)})
	if err != nil {
		panic(err)
	}
	if err := lease.Wait(context.Background()); err != nil {
		panic(err)
	}
	defer func() {
		write("released", key)
		lease.Release()
	}()
	for end := clock() + d; ; <-time.After(time.Millisecond) {
		checked := clock()
		select {
		case <-lease.Lost():
			write("lost", key)
			return
		default:
			write("has", key, lease.Token(), int64(checked), int64(clock()))
		}
		if checked > end {
			return
		}
	}
}

// lead leads session 42 until that is not possible any more.
func lead(c *postgres.Cluster, write func(word string, args ...any)) {
	err := c.Lead(context.Background(), "42", func(ctx context.Context, log *session.Log) error {
		ctx, cancel := context.WithCancel(ctx)
		saved := make(chan error, 1)
		go func() {
			for e, err := range log.Follow(ctx) {
				if err != nil {
					saved <- err
					return
				}
				write("saved", describe(e))
			}
			saved <- nil
		}()
		agent, err := newAgent(ctx, log, write)
		for err == nil {
			_, err = agent.Ask(ctx, "go")
		}
		cancel()
		return errors.Join(err, <-saved)
	})
	if errors.Is(err, session.ErrLocked) {
		write("refused")
	} else {
		write("failed", strings.ReplaceAll(err.Error(), "\n", " "))
	}
}

func describe(e session.Event) string {
	return fmt.Sprint(e.Seq, " ", e.Writer, " ", e.Type, " ", e.At)
}

// newAgent returns an agent whose model makes a few calls in each turn. Each body writes down that it runs.
func newAgent(ctx context.Context, log *session.Log, write func(word string, args ...any)) (*harness.Agent, error) {
	work, err := tool.New(tool.Spec[struct{}, string]{
		Name:     "work",
		Classify: func(struct{}) (plan.Call, error) { return plan.Free(), nil },
		Run: func(ctx context.Context, _ struct{}) (string, error) {
			write("ran", tool.InvocationOf(ctx).Call.ID)
			<-time.After(rand.N(5 * time.Millisecond))
			write("returned", tool.InvocationOf(ctx).Call.ID)
			return "done", nil
		},
	})
	if err != nil {
		return nil, err
	}
	tools, err := tool.NewSet(work)
	if err != nil {
		return nil, err
	}
	model := func(_ context.Context, r harness.Request) (session.Message, error) {
		if r.Messages[len(r.Messages)-1].Role == session.RoleTool {
			return says("done"), nil
		}
		var m session.Message
		log.View(func(v *session.View) {
			steps := v.CurrentTurn().Steps
			for i := range 4 {
				m.Calls = append(m.Calls, tool.Call{ID: fmt.Sprintf("%s.%d", steps[len(steps)-1].At, i+1), Name: "work"})
			}
		})
		return m, nil
	}
	return harness.New(ctx, log, harness.Config{Tools: tools, Model: model})
}
