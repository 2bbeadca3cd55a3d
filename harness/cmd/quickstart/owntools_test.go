package main

import (
	"context"
	"errors"
	"log"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func dispatch(ctx context.Context, calls []Call, history *History) error {
	claims := func(c Call) plan.Call { return c.Tool.Claims(c.Args) }
	run := func(ctx context.Context, c Call) (string, error) { return c.Tool.Run(ctx, c.Args) }

	// This is called once for each call, in the model's order, whatever happens.
	answer := func(c Call, text string, err error) {
		switch e := err.(type) {
		case nil:
		case *exec.NotRunError:
			text = "The call did not run: " + e.Cause.Error()
		case *exec.AbandonedError:
			text = "The call did not stop in time, and may still have an effect."
		case *exec.PanicError: // the panic's value may contain a secret
			log.Printf("panic: %v\n%s", e.Value, e.Stack)
			text = "The call crashed, and may have had an effect."
		default: // the tool has failed
			text = err.Error()
		}
		history.Add(c, text, err != nil)
	}
	return exec.Each(ctx, calls, claims, run, answer, exec.In(domain), exec.GracePeriod(5*time.Second))
}

// Call, ownTool and History stand for the types of a host.
type Call struct {
	Tool ownTool
	Args string
}

// An ownTool writes the key that is its argument.
type ownTool func(context.Context) (string, error)

func (ownTool) Claims(key string) plan.Call                         { return plan.Writes(key) }
func (t ownTool) Run(ctx context.Context, _ string) (string, error) { return t(ctx) }

type History struct{ lines []string }

func (h *History) Add(c Call, text string, failed bool) {
	if failed {
		text = "error: " + text
	}
	h.lines = append(h.lines, c.Args+": "+text)
}

func TestTheDispatcherAnswersEveryCallTruly(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	inBubble(t, func(t *testing.T) {
		succeeds := func(context.Context) (string, error) { return "done", nil }
		fails := func(context.Context) (string, error) { return "", errors.New("no such file") }
		panics := func(context.Context) (string, error) { panic("broken") }
		stops := func(ctx context.Context) (string, error) {
			<-ctx.Done()
			return "", ctx.Err()
		}
		ignoresItsContext := func(context.Context) (string, error) {
			time.Sleep(time.Minute)
			return "late success", nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		var history History
		err := dispatch(ctx, []Call{
			{fails, "a"}, {panics, "b"}, {succeeds, "b"}, {stops, "a"}, {succeeds, "c"},
			{ignoresItsContext, "c"}, {succeeds, "c"},
		}, &history)
		time.Sleep(time.Hour)
		assert.ErrorIs(t, err, context.Canceled)
		assert.Equal(t, []string{
			"a: error: no such file",
			"b: error: The call crashed, and may have had an effect.",
			"b: done",
			"a: error: context canceled",
			"c: done",
			"c: error: The call did not stop in time, and may still have an effect.",
			"c: error: The call did not run: context canceled",
		}, history.lines)
		assert.Regexp(t, `(?s)panic: broken\n.*TestTheDispatcherAnswersEveryCallTruly`, logged.String())
	})
}
