package scenario

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// Failure is the hazard of a first call that returns [ErrFailure].
const Failure Hazard = "failure"

// ErrFailure is the error of a tool that cannot do its work.
var ErrFailure = errors.New("the disk is full")

// TestGiveUp is for a framework that returns to the host without waiting for the calls of a message.
// Those that are queued must not start, and those that run must not be cancelled.
//
// The causes are those of [Failure], [Unknown] and [Invalid] at which the framework does so, each
// with a part of the error that the host must get. The session runs in real time, because Genkit
// leaks the goroutines of such calls, which testing/synctest does not allow.
func TestGiveUp(t *testing.T, session Session, causes map[Hazard]string) {
	for cause, want := range causes {
		t.Run(string(cause), func(t *testing.T) {
			for range 10 { // the results of the calls race to the framework
				giveUp(t, session, cause, want)
			}
		})
	}
}

func giveUp(t *testing.T, session Session, cause Hazard, want string) {
	// a1 runs until the host has its error, and b1 fails. a2 and b2 are queued behind them.
	calls := message("b1", "b2", "a1", "a2")
	switch cause {
	case Unknown:
		calls = append(calls[2:], adapter.Call{ID: "bad", Name: "missing", Arguments: "{}"})
	case Invalid:
		calls = append(calls[2:], adapter.Call{ID: "bad", Name: "edit", Arguments: `{"file":"b","text":1}`})
	}
	var unsettled sync.WaitGroup
	for _, c := range calls {
		if c.Name == "edit" {
			unsettled.Add(1)
		}
	}
	guard, err := adapter.New(adapter.Config{
		Rules: rules.Rules{"edit": rules.WritesKey("file", "file")},
		Observer: func(ctx context.Context, _ adapter.Call, _ exec.Caller) (context.Context, func(adapter.Event)) {
			return ctx, func(e adapter.Event) {
				if e.Step == exec.Settled {
					unsettled.Done()
				}
			}
		},
	})
	require.NoError(t, err)

	running, returned := make(chan struct{}), make(chan struct{})
	body := func(ctx context.Context, _ string, in Args) (string, error) {
		switch word := in.File + in.Text; word {
		case "a1":
			close(running)
			<-returned
			assert.NoError(t, ctx.Err(), "a call that runs goes on")
		case "b1":
			<-running
			return "", ErrFailure
		default:
			t.Errorf("the queued call %s has started", word)
		}
		return "done", nil
	}
	got := session(t.Context(), t, guard, body, calls)
	close(returned)
	unsettled.Wait()
	assert.Contains(t, got, want)
	if t.Failed() {
		t.FailNow()
	}
}
