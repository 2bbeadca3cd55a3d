package exec_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A work is a call that a lane or a gate can run.
type work struct {
	tool   string
	class  plan.Call
	lookup func(context.Context) (plan.Call, error) // in place of class
	body   func(context.Context) error
}

// A way runs a message and returns the error of each call.
type way func(ctx context.Context, message []work, opts ...exec.Option) []error

func (w way) one(ctx context.Context, call work, opts ...exec.Option) error {
	return w(ctx, []work{call}, opts...)[0]
}

// bothWays runs a test in a bubble, with lanes and with gates.
func bothWays(t *testing.T, test func(*testing.T, way)) {
	t.Run("lane", func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, inLane) }) })
	t.Run("gate", func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, atGate) }) })
}

func takes(d time.Duration) func(context.Context) error {
	return func(ctx context.Context) error { return sleep(ctx, d) }
}

var subAgent = plan.Call{ConcurrencySafe: true, MakesCalls: true}

// A workJob is the job of a work.
type workJob struct {
	work
	lookedUp bool
	err      error
}

func (j *workJob) Tool() string                 { return j.tool }
func (j *workJob) Classify() plan.Call          { return j.class }
func (j *workJob) Approve(context.Context) bool { return false }
func (j *workJob) Commit(context.Context) error { return nil }

func (j *workJob) Lookup(outdated bool) func(context.Context) {
	if j.lookup == nil || j.lookedUp && !outdated {
		return nil
	}
	return func(ctx context.Context) {
		j.class, j.err = j.lookup(ctx)
		if j.err != nil {
			j.class = plan.Call{}
		}
		j.lookedUp = true
	}
}

func (j *workJob) Prepare(context.Context) (exec.Decision, error) {
	if j.err != nil {
		return exec.Refuse, nil
	}
	return exec.Proceed, nil
}

func (j *workJob) Run(ctx context.Context) exec.Outcome { return exec.Outcome{Err: j.body(ctx)} }

func (j *workJob) Settled(_ context.Context, o exec.Outcome) error {
	if j.err == nil {
		j.err = o.Err
	}
	return nil
}

func inLane(ctx context.Context, message []work, opts ...exec.Option) []error {
	l, err := exec.NewLane(ctx, append([]exec.Option{exec.Admit(plan.NewKeyed)}, opts...)...)
	if err != nil {
		return []error{err}
	}
	var jobs []exec.Job
	for _, w := range message {
		jobs = append(jobs, &workJob{work: w})
	}
	_, _ = l.Submit(jobs...)
	_ = wait(l)
	var errs []error
	for _, j := range jobs {
		errs = append(errs, j.(*workJob).err)
	}
	return errs
}

func atGate(ctx context.Context, message []work, opts ...exec.Option) []error {
	g, err := exec.NewGate(opts...)
	if err != nil {
		return []error{err}
	}
	errs := make([]error, len(message))
	var framework sync.WaitGroup
	for i, w := range message {
		var p *exec.Place
		if w.lookup != nil {
			p = g.ReserveContext(w.tool, w.lookup)
		} else {
			p = g.Reserve(w.tool, func() plan.Call { return w.class })
		}
		framework.Go(func() {
			body, err := p.Enter(ctx)
			if err == nil {
				err = w.body(body)
				p.Leave()
			}
			errs[i] = err
		})
	}
	framework.Wait()
	return errs
}

// A gauge records how many bodies have run at the same time.
type gauge struct {
	mu        sync.Mutex
	now, peak int
}

func (g *gauge) add(n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.now += n
	g.peak = max(g.peak, g.now)
}

func (g *gauge) count(body func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		g.add(1)
		defer g.add(-1)
		return body(ctx)
	}
}
