package tool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/starts"
)

// Run runs the calls of one message, and returns one result for each call, in the order of the
// calls. A call that fails is not an error of Run: its result describes the failure. Identical
// calls all run, as they would one by one. The example for repeated calls at [Pipeline] shows how
// to prevent that.
//
// If ctx is cancelled, Run returns the cause of ctx, but still returns one result for every call.
// Give all these results to the model, because some calls may have done their work. The results of
// the others say that they did not run or were interrupted. The same holds if a body is abandoned
// (see [exec.GracePeriod]). If Observe fails, every call gets a result too, but the results that
// were not yet committed are [Withheld].
//
// Run returns no results only if it cannot start, because an option is invalid or the function of
// [exec.Tenant] has failed. No call has run in that case.
//
// The options are those of package exec. [exec.Limit] sets how many calls run at the same time.
// With exec.Admit([plan.NewKeyed]), a call waits only for the calls that it conflicts with. To keep
// the calls of concurrent messages apart, pass [exec.In] with the same domain to each Run.
func Run(ctx context.Context, t Tools, calls []Call, opts ...exec.Option) ([]Result, error) {
	return new(Pipeline).Run(ctx, t, calls, opts...)
}

// Run is like the function [Run], but puts the functions of the pipeline around each call. If
// Approve has postponed a question, the error is [ErrPending].
//
// If you call Run in the body of another call, p replaces the pipeline of the outer call, whose
// Policy then does not see the nested calls. The exception is a p that sets nothing but Approve,
// Session or AskWhen: it leaves the outer pipeline in place.
func (p *Pipeline) Run(ctx context.Context, t Tools, calls []Call, opts ...exec.Option) ([]Result, error) {
	l, err := p.Open(ctx, t, opts...)
	if err != nil {
		return nil, err
	}
	results := make([]Result, len(calls))
	_, err = l.Submit(calls, func(i int, r Result) { results[i] = r })
	closeErr := l.complete(results)
	return results, cmp.Or(err, closeErr)
}

// complete closes a lane with one message, and fills in the results that it has not delivered.
func (l *Lane) complete(results []Result) error {
	err := l.Close()
	for i, j := range l.jobs { // the lane has failed before their commits
		results[i] = j.undelivered(err)
	}
	pending := slices.ContainsFunc(results, func(r Result) bool { return r.Code == Pending && r.Pending != nil })
	switch {
	case !pending, errors.Is(err, ErrPending):
		return err
	case err == nil:
		return ErrPending
	}
	return errors.Join(err, ErrPending)
}

// undelivered returns the result of a call whose lane has failed with err before its commit.
func (j *job) undelivered(err error) Result {
	switch {
	case j.resumption.wasFinished:
		return j.ending.result
	case j.execution.bodyStarted.Load():
		return ended(Withheld, j.name, err)
	case j.handOver.isOut():
		return ended(Interrupted, j.name, err)
	}
	return ended(NotRun, j.name, err)
}

// Classify returns how calls may overlap, without running them. If a call is exclusive because something is wrong with it,
// errs says what.
//
// A plan made from the answer can go stale: an earlier call can change what a later one claims, as
// with a look-up. [Run] classifies again for that reason. Do so after each wave if you run them yourself.
func Classify(t Tools, calls []Call) (classes []plan.Call, errs []error) {
	return new(Pipeline).Classify(t, calls)
}

// Classify is the function [Classify] for the arguments as the pipeline repairs them.
func (p *Pipeline) Classify(t Tools, calls []Call) (classes []plan.Call, errs []error) {
	return p.ClassifyContext(context.Background(), t, calls)
}

// ClassifyContext is Classify with the context for [Spec.ClassifyContext].
func (p *Pipeline) ClassifyContext(ctx context.Context, t Tools, calls []Call) (classes []plan.Call, errs []error) {
	classes, errs = make([]plan.Call, len(calls)), make([]error, len(calls))
	for i := range calls {
		c := Invocation{Call: calls[i]}
		c.bind(t, p.RepairArguments)
		if lookup := c.dueLookup(true); lookup != nil {
			lookup(ctx)
		}
		classes[i], errs[i] = c.classify()
	}
	return classes, errs
}

// A Lane runs calls that come one after another, such as those of a program. [Pipeline.Run] is the short form for the calls
// of a message. Its methods are safe for concurrent use.
//
// Every Lane needs a [Lane.Close].
type Lane struct {
	ctx      context.Context
	number   uint64 // see [Event.Message]
	pipeline *Pipeline
	session  *Session
	origin   origin
	tools    Tools
	parent   *job // whose body makes the calls, or nil
	lane     *exec.Lane
	starts   starts.Order
	asking   stopwatch // runs while a call waits for a person
	sequence *sequence // of the questions; nil: their order does not matter

	// Only the goroutine that drives the lane uses these.
	obstacles   obstacles // an [Async] keeps its own instead
	pending     []pendingClaim
	outsideWork []plan.Call // see [job.noteOutsideWork]

	judging chan struct{}         // is full while the policy is called
	misfit  atomic.Pointer[error] // the first answer of Approve that was of the wrong kind
	stopped atomic.Pointer[error] // the first failure of Observe or abandoned body; no call starts after it

	cannotPostpone string // why the questions of the lane need their answers now; empty: they do not

	mu   sync.Mutex
	jobs map[int]*job // by their index, until they are committed
	next int          // the index of the next call

	submission uint64 // of the last calls, see [Invocation.Submission]
	seen       int    // how many results were known when those were made
}

var lanes, submissions atomic.Uint64 // the number of the last one

// Open returns a Lane. In the body of a call, an empty Pipeline runs the new calls as children of that call: they go through
// its pipeline, without its Budget, and must be covered by its claims. Any other Pipeline runs them as a message of its own, such
// as that of a sub-agent.
func (p *Pipeline) Open(ctx context.Context, t Tools, opts ...exec.Option) (*Lane, error) {
	ctx = exec.WithoutChecks(ctx) // for the hooks
	l := &Lane{ctx: ctx, number: lanes.Add(1), pipeline: p, tools: t, jobs: map[int]*job{}}
	l.judging = make(chan struct{}, 1)
	if outer := jobOf(ctx); outer != nil && p.empty() {
		l.parent, l.pipeline = outer, outer.lane.pipeline
		l.number = outer.execution.laneNumber(l.number)
		l.session = outer.lane.session
		l.cannotPostpone = "a call that a tool or a program makes cannot wait for a later answer; call it directly"
	} else {
		l.session = p.sessionOf(ctx)
	}
	if l.pipeline.Observe != nil {
		opts = append(opts[:len(opts):len(opts)], exec.Observe(l.waits))
	}
	if p := l.pipeline; p.SkipDependents && p.Policy != nil && p.Approve != nil {
		l.sequence = new(sequence)
		opts = append(opts[:len(opts):len(opts)], exec.Observe(l.breakCycles))
	}
	var err error
	l.lane, err = exec.NewLane(ctx, opts...)
	if err != nil {
		return nil, err
	}
	l.origin.Tenant, l.origin.InDomain = l.lane.Tenant()
	return l, nil
}

// empty reports whether the pipeline adds nothing to a call.
func (p *Pipeline) empty() bool {
	return p.Policy == nil && len(p.Middleware) == 0 && p.Review == nil && p.Observe == nil && !p.Budget.bounded() &&
		!p.SkipDependents && !p.RepairArguments
}

// Submit adds the calls of a message and returns the index of the first one. It does not wait. When a call is committed, done
// is called with its index and result, in the order of the calls.
func (l *Lane) Submit(calls []Call, done func(i int, r Result)) (first int, err error) {
	return l.SubmitAfter(math.MaxInt, calls, done)
}

// SubmitAfter is Submit for calls that were made when only the results of the first seen calls of
// the lane were known, as under Promise.all. For [Pipeline.SkipDependents], they also depend on
// the calls after those.
func (l *Lane) SubmitAfter(seen int, calls []Call, done func(i int, r Result)) (first int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, jobs := l.addMessage(seen, calls, done)
	return l.lane.Submit(jobs...)
}

// addMessage makes the jobs for calls. It is called with the lock held.
func (l *Lane) addMessage(seen int, calls []Call, done func(i int, r Result)) (*message, []exec.Job) {
	m := &message{first: l.next, done: done, seen: min(seen, l.next), left: l.pipeline.Budget.Message, pending: len(calls)}
	since := l.next
	if l.parent != nil {
		since = 0 // a rejection counts for the rest of a program
	}
	if l.submission == 0 || m.seen != l.seen {
		l.submission, l.seen = submissions.Add(1), m.seen
	}
	now, jobs := time.Now(), make([]exec.Job, len(calls))
	for i, c := range calls {
		j := &job{
			lane: l, message: m, index: l.next, made: now, name: c.Name,
			call:     &Invocation{Index: l.next, Call: c, Submission: l.submission},
			progress: newProgress(),
		}
		j.approval.cancelled, j.approval.cancel = context.WithCancelCause(context.Background())
		if l.parent != nil {
			j.call.Parent = l.parent.call
			j.call.Index = l.parent.execution.nextChild()
		}
		j.turn = l.sequence.add(since)
		m.jobs = append(m.jobs, j)
		jobs[i], l.jobs[j.index] = j, j
		l.next++
	}
	return m, jobs
}

// Cancel cancels one call, see [exec.Lane.CancelCall].
func (l *Lane) Cancel(i int, cause error) {
	l.mu.Lock()
	j := l.jobs[i]
	l.mu.Unlock()
	l.lane.CancelCall(i, cause)
	if j != nil { // after CancelCall, so that the question is not asked again
		j.approval.cancel(cause)
	}
}

// Close waits until all calls have ended. After a cancel of the context it returns the cause.
//
// It returns [ErrPending] only after a wrong [Answer]: look for results with the code [Pending].
// Conflicting calls of later messages are pending too, so resume the messages in their order.
func (l *Lane) Close() error {
	l.lane.Close()
	return l.Wait()
}

// Wait waits until Close has returned, or until the lane has failed, for example because Observe returned an error. Then calls
// get no results any more. It returns the same error as Close.
func (l *Lane) Wait() error {
	err := l.lane.Wait()
	if misfit := l.misfit.Load(); misfit != nil && err == nil {
		return fmt.Errorf("%w: %w", ErrPending, *misfit)
	}
	return err
}

// noteStop records why the lane starts no more calls, so that [Async.Start] can tell the host.
func (l *Lane) noteStop(err error) { l.stopped.CompareAndSwap(nil, &err) }

// ApprovalTime returns for how long, so far, at least one question has been open about a call of
// the lane or a call that their bodies make. A limit on time can leave that out.
func (l *Lane) ApprovalTime() time.Duration { return l.asking.elapsed() }

// waits passes on what a call waits for. That it waits for an approval is known before the lane reports it.
func (l *Lane) waits(e exec.Event) {
	if e.Step != exec.Waiting || e.Wait.For == exec.WaitApproval {
		return
	}
	l.mu.Lock()
	j := l.jobs[e.Call]
	if by := l.jobs[e.Wait.Call.Call]; by != nil && e.Wait.For == exec.WaitCall {
		e.Wait.Call.Call = by.call.Index // the calls of a body can have several lanes, but are counted together
	}
	l.mu.Unlock()
	if j.resumption.wasFinished {
		return
	}
	if err := j.observe(l.ctx, Event{Stage: Waiting, Wait: e.Wait}); err != nil {
		l.lane.Cancel(err)
	}
}

// A message holds the calls that a model has made at once. The creator of its jobs fills it in, and
// after that only the driver uses asked, precedents and the counts for the budget.
type message struct {
	jobs  []*job
	done  func(i int, r Result) // can be nil
	asked bool                  // about all of its calls, with AskFirst

	first      int         // the index of its first call in the lane
	precedents []precedent // that no pending call has taken over

	seen int // how many results of the lane were known when the calls were made

	left      int // bytes of its Budget
	fileBytes int // that count against Budget.Files
	pending   int // calls that are not committed
}

// Finish returns the final results of a message whose bodies have run before, for example in a process that was killed. It
// applies what follows a body: review, budget and observer. The first results can be final already, because they were
// committed: they only count for the budget.
//
// A result that has only a code gets the text of that code: [Interrupted] for a call whose body had started, and [NotRun] for
// one whose body had not. Review does not see such a result, a pending one, or one in which keywave
// says that a call with a valid name was not run, as after a rejection. It sees all others,
// including the reason of a policy's [Fail].
//
// A stored result does not say who wrote it. So a refusal by [Middleware] also skips Review if it
// has nothing but a code and keywave's own wording, such as "pay was not run: it is not allowed
// (any reason). Nothing was done." With [UnknownTool] and [InvalidArguments], more text can follow.
func (p *Pipeline) Finish(ctx context.Context, t Tools, calls []Call, results []Result, committed int) ([]Result, error) {
	if len(results) != len(calls) || committed < 0 || committed > len(calls) {
		return nil, fmt.Errorf("finish: %d calls have %d results, %d of them committed", len(calls), len(results), committed)
	}
	results = slices.Clone(results)
	l, m := &Lane{number: lanes.Add(1), pipeline: p, tools: t}, &message{left: p.Budget.Message, pending: len(calls)}
	for i, c := range calls {
		if i < committed {
			m.spend(&p.Budget, results[i])
			continue
		}
		r, err := results[i].clean(c.Name)
		if err != nil {
			return nil, fmt.Errorf("finish: result %d: %w", i+1, err)
		}
		j := &job{lane: l, message: m, made: time.Now(), name: c.Name, call: &Invocation{Index: i, Call: c}}
		j.ending.result = r
		j.ending.reviewable = results[i].needsReview(c.Name)
		if r.Code == Pending {
			j.ending.result.Pending, j.ending.reviewable = results[i].Pending, false
		}
		j.call.bind(t, p.RepairArguments)
		if err := j.Commit(context.WithoutCancel(ctx)); err != nil {
			return nil, fmt.Errorf("finish: call %d: %w", i+1, err)
		}
		results[i] = j.ending.result
	}
	return results, nil
}
