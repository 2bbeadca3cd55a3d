package main

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// These tests check the guide's advice on quotas and on the grace period.

// A step is a hook, a question, a quota or a tool's work, for a call such as "edit a".
type step func(call string) error

// A port is a host that has put its steps into approve and run.
type port struct{ approve, run []step }

// send returns "ok" or the error of each call.
func (p port) send(ctx context.Context, message string, options ...exec.Option) (results []string) {
	claims := func(call string) plan.Call {
		verb, file, _ := strings.Cut(call, " ")
		if verb == "edit" {
			return plan.Writes(file)
		}
		return plan.Reads(file)
	}
	take := func(steps []step, call string) error {
		for _, s := range steps {
			if err := s(call); err != nil {
				return err
			}
		}
		return nil
	}
	approve := func(_ context.Context, call string) error { return take(p.approve, call) }
	run := func(_ context.Context, call string) (string, error) { return "ok", take(p.run, call) }
	answer := func(_, text string, err error) {
		switch e := err.(type) {
		case nil:
		case *exec.NotRunError:
			text = e.Cause.Error()
		case *exec.AbandonedError:
			text = "unknown"
		default:
			text = err.Error()
		}
		results = append(results, text)
	}
	_ = exec.EachApproved(ctx, strings.Split(message, ", "), claims, approve, run, answer, options...)
	return results
}

// A tally counts the calls that reach a step.
type tally struct {
	mu    sync.Mutex
	calls int
}

func (t *tally) add() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.calls++
	return t.calls
}

func (t *tally) refusing(refused string) step {
	return func(call string) error {
		t.add()
		if call == refused {
			return errors.New("refused")
		}
		return nil
	}
}

func newQuota(allowed int) step {
	var used tally
	return func(string) error {
		count := used.add()
		if count > allowed {
			return errors.New("no quota")
		}
		return nil
	}
}

func lasting(d time.Duration) step {
	return func(string) error {
		time.Sleep(d)
		return nil
	}
}

func TestAHookAndAQuotaInApproveCountEachCallOnce(t *testing.T) {
	for _, tt := range []struct {
		place            string
		want             []string
		hooks, questions int
	}{
		{"in approve", []string{"refused", "ok", "ok", "no quota"}, 4, 3},
		{"repeated in run", []string{"refused", "ok", "no quota", "no quota"}, 5, 3},
		{"hook in run", []string{"refused", "ok", "no quota", "no quota"}, 2, 4},
	} {
		var hooks, questions tally
		hook, question, quota := hooks.refusing("edit secret"), questions.refusing(""), newQuota(2)
		ports := map[string]port{
			"in approve":      {approve: []step{hook, question, quota}},
			"repeated in run": {approve: []step{hook, question, quota}, run: []step{hook, quota}},
			"hook in run":     {approve: []step{question, quota}, run: []step{hook}},
		}
		results := ports[tt.place].send(t.Context(), "edit secret, edit a, edit a, edit a")
		assert.Equal(t, tt.want, results, tt.place)
		assert.Equal(t, tt.hooks, hooks.calls, tt.place)
		assert.Equal(t, tt.questions, questions.calls, tt.place)
	}
}

func TestAQuotaCountsAnApprovedCallThatIsCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := exec.In(exec.NewDomain())
		var other sync.WaitGroup
		other.Go(func() { port{run: []step{lasting(time.Minute)}}.send(t.Context(), "read a", shared) })
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		p := port{approve: []step{newQuota(1)}}
		assert.Equal(t, []string{"context deadline exceeded"}, p.send(ctx, "edit a", shared))
		assert.Equal(t, []string{"no quota"}, p.send(t.Context(), "edit b", shared))
		other.Wait()
	})
}

func TestWithoutAGracePeriodACancelWaitsForEveryOutcome(t *testing.T) {
	deaf := []step{lasting(time.Minute)}
	for _, tt := range []struct {
		port    port
		options []exec.Option
		want    string
		took    time.Duration
	}{
		{port{run: deaf}, []exec.Option{exec.GracePeriod(5 * time.Second)}, "unknown", 6 * time.Second},
		{port{run: deaf}, nil, "ok", time.Minute},
		{port{approve: deaf}, nil, "context deadline exceeded", time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			start := time.Now()
			assert.Equal(t, []string{tt.want}, tt.port.send(ctx, "edit a", tt.options...))
			assert.Equal(t, tt.took, time.Since(start))
			time.Sleep(time.Minute) // for the abandoned call
		})
	}
}
