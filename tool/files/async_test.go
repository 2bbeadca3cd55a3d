package files

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// An asyncWorld has the protected file "a", and a conversation in which the model does not wait.
type asyncWorld struct {
	*world
	running  *tool.Async
	proceed  chan struct{} // the call with the ID "slow" waits for this
	previews []error       // of the call with the ID "write": in the policy, and in its question
}

func newAsyncWorld(t *testing.T) *asyncWorld {
	w := &asyncWorld{world: newWorld(t, "a = mine", "b = other"), proceed: make(chan struct{})}
	ws := w.protect()
	policy := func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if c.Call.ID != "write" {
			return tool.Verdict{Action: tool.Allow}, nil
		}
		_, err := ws.Preview(ctx, c)
		w.previews = append(w.previews, err)
		return tool.Verdict{Action: tool.Ask}, nil
	}
	approve := func(ctx context.Context, q tool.Question) (tool.Answer, error) {
		_, err := ws.Preview(ctx, q.Call)
		w.previews = append(w.previews, err)
		return tool.Answer{Allow: true}, nil
	}
	delay := func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			if c.Call.ID == "slow" {
				<-w.proceed
			}
			return next(ctx, c)
		}
	}
	pipeline := &tool.Pipeline{Policy: policy, Approve: approve, Middleware: []tool.Middleware{delay}}
	var err error
	w.running, err = pipeline.OpenAsync(t.Context(), w.tools)
	require.NoError(t, err)
	return w
}

// start sends a message with one call.
func (w *asyncWorld) start(id string, c tool.Call) tool.Call {
	c.ID = id
	require.NoError(w.t, w.running.Start([]tool.Call{c}))
	return c
}

// finish lets the slow call go on, and returns the result of the call "write".
func (w *asyncWorld) finish() (written tool.Result) {
	close(w.proceed)
	rest, err := w.running.Close()
	require.NoError(w.t, err)
	for _, f := range rest {
		if f.Call.ID == "write" {
			written = f.Result
		}
	}
	return written
}

func TestAnAsyncReadDoesNotCountBeforeItsResultIsReturned(t *testing.T) {
	w := newAsyncWorld(t)
	w.start("slow", call("read", "path", "a"))
	unrelated := w.start("unrelated", call("read", "path", "b"))
	w.running.Wait(t.Context(), unrelated)
	w.start("write", call("write", "path", "a", "content", "x"))

	assert.Contains(t, w.finish().Text(), "not seen")
	assert.Equal(t, "mine", w.text("a"))
	require.GreaterOrEqual(t, len(w.previews), 2)
	for _, err := range w.previews {
		assert.ErrorIs(t, err, errUnseen)
	}
}

func TestAnAsyncReadCountsWhileAnotherCallIsOpen(t *testing.T) {
	w := newAsyncWorld(t)
	w.start("slow", call("read", "path", "b"))
	read := w.start("read", call("read", "path", "a"))
	w.running.Wait(t.Context(), read)
	w.start("write", call("write", "path", "a", "content", "x"))

	w.finish()
	assert.Equal(t, "x", w.text("a"))
}

func TestTheReadsOfAnEarlierAsyncCount(t *testing.T) {
	for _, isAsync := range []bool{true, false} {
		w := newAsyncWorld(t)
		w.start("read", call("read", "path", "a"))
		w.finish()

		write := call("write", "path", "a", "content", "x")
		if isAsync {
			var err error
			w.running, err = new(tool.Pipeline).OpenAsync(t.Context(), w.tools)
			require.NoError(t, err)
			w.proceed = make(chan struct{})
			w.start("write", write)
			w.finish()
		} else {
			w.run([]tool.Call{write})
		}
		assert.Equal(t, "x", w.text("a"), "async: %t", isAsync)
	}
}

func TestAnOrdinaryReadCountsInAnAsync(t *testing.T) {
	w := newAsyncWorld(t)
	w.do("read", "path", "a")
	w.start("write", call("write", "path", "a", "content", "x"))

	w.finish()
	assert.Equal(t, "x", w.text("a"))
}

// A nestedRun runs a call for a program.
type nestedRun func(ctx context.Context, tools *tool.Set, c tool.Call) error

var nestedRuns = map[string]nestedRun{
	"Run": func(ctx context.Context, tools *tool.Set, c tool.Call) error {
		_, err := tool.Run(ctx, tools, []tool.Call{c})
		return err
	},
	"Async": func(ctx context.Context, tools *tool.Set, c tool.Call) error {
		running, err := new(tool.Pipeline).OpenAsync(ctx, tools)
		if err != nil {
			return err
		}
		c.ID = "nested"
		startErr := running.Start([]tool.Call{c})
		_, closeErr := running.Close()
		return errors.Join(startErr, closeErr)
	},
}

// startProgram starts a call that does some work, and makes the calls for it itself.
func (w *asyncWorld) startProgram(name string, work func(context.Context) error) tool.Call {
	program, err := tool.New(tool.Spec[struct{}, string]{
		Name:     name,
		Classify: func(struct{}) (plan.Call, error) { return plan.Call{ConcurrencySafe: true, MakesCalls: true}, nil },
		Run:      func(ctx context.Context, _ struct{}) (string, error) { return "done", work(ctx) },
	})
	require.NoError(w.t, err)
	require.NoError(w.t, w.tools.Swap(nil, program))
	return w.start(name, call(name))
}

func TestTheReadOfAnAsyncProgramCountsForItsOwnWrite(t *testing.T) {
	for name, run := range nestedRuns {
		w := newAsyncWorld(t)
		w.startProgram("program", func(ctx context.Context) error {
			assert.NoError(t, run(ctx, w.tools, call("read", "path", "a")))
			return run(ctx, w.tools, call("write", "path", "a", "content", "x"))
		})

		w.finish()
		assert.Equal(t, "x", w.text("a"), name)
	}
}

func TestTheReadOfARunningAsyncProgramCountsForNoOtherCall(t *testing.T) {
	for name, run := range nestedRuns {
		w := newAsyncWorld(t)
		hasRead := make(chan struct{})
		w.startProgram("reader", func(ctx context.Context) error {
			assert.NoError(t, run(ctx, w.tools, call("read", "path", "a")))
			close(hasRead)
			<-w.proceed
			return nil
		})
		<-hasRead
		unrelated := w.start("unrelated", call("read", "path", "b"))
		w.running.Wait(t.Context(), unrelated)
		writer := w.startProgram("writer", func(ctx context.Context) error {
			return run(ctx, w.tools, call("write", "path", "a", "content", "x"))
		})
		w.running.Wait(t.Context(), writer)

		w.finish()
		assert.Equal(t, "mine", w.text("a"), name)
	}
}
