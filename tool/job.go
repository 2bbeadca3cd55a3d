package tool

import (
	"context"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/exec"
)

// A job is a call on its way through a lane, which calls its methods as [exec.Job] describes.
//
// # The life of a call
//
//	            ┌─ Prepare ─┬──────────────────────────── Run ──┐
//	Submit ─────┤           ├─ Approve: ask a person ──── Run ──┤
//	Resume ─────┤           ├─ Approve: (ask,) hand out ────────┼─ Settled ─ Commit
//	            │           └─ refuse ──────────────────────────┤
//	            └─ cancelled before its turn ───────────────────┘
//
// The steps are these:
//
//  1. Lookup and Classify give the call its tool and its claims (binding.go). The lane repeats them
//     while the call waits for its turn.
//  2. Prepare checks the earlier calls and asks the policy (decide.go). The lane calls it again if
//     the call has waited since.
//  3. Approve asks a person if the policy wants that (approve.go). If the tool is external, Approve
//     then hands the call out and waits for its result (external.go). Such a call skips step 4.
//  4. Run runs the middleware and the body (body.go).
//  5. Settled turns what has happened into a result. Commit reviews that result and delivers it, in
//     the model's order (settle.go). Every call gets here, from whichever step it has stopped in,
//     unless the lane fails. [Lane.complete] then gives it a result.
//
// A call pauses if its answer is postponed, or if it conflicts with an earlier call that has paused.
// To the lane, that is a refusal like any other: the job ends, and its result has the code [Pending].
// That result holds all that must be remembered (pending.go), because the process may end too.
//
// A resumption makes new jobs from the stored results (resumed.go). A call that was pending starts
// again at step 1, and finds its answer in step 3 instead of asking for one. If it was handed out,
// it skips the checks of steps 1 and 2, because its work may be done. A call that had finished only
// keeps its index.
//
// # Who uses a job
//
// The comment on each part says which of these goroutines write it:
//
//   - The creator is the caller of Submit or Resume. It is done before the lane gets the job.
//   - The driver is the goroutine of the lane. It calls all methods except Approve and Run.
//   - The asker is the goroutine that runs Approve. With [AskFirst] and [AskInOrder], the driver can
//     ask a question itself, and then no asker exists at that time.
//   - The runner is the goroutine that runs Run. Goroutines that the body starts count as the runner.
//
// Look-ups run on further goroutines, but write only their answer, which is atomic (lookup.go).
//
// The lane starts the asker or the runner after the driver's last write, and lets the driver go on
// with the job only when that goroutine has returned. So they take turns, and need no lock. There are
// two exceptions. After [exec.GracePeriod], the driver abandons the goroutine, and calls Settled and
// Commit beside it. And a goroutine that a body has started can outlive Run. Every field that one side
// may then write and the other may read is atomic or has a lock.
//
// [Pipeline.Finish] makes jobs without a lane, and its caller is both their creator and their driver.
// In the lane of an [Async], an [asyncJob] stands in for each job.
type job struct {
	// The creator sets these, and they never change.
	lane    *Lane
	message *message
	index   int       // in the lane
	made    time.Time // when the message came
	name    string    // for the model
	turn    *turn     // in the sequence of questions, which has its own lock; nil: there is none

	// call is what hooks see. The creator sets it. The driver replaces it in Lookup and Classify, and in
	// Settled if the call was never prepared. No asker or runner exists at those times. The driver never
	// changes the Invocation itself, because hooks may keep that.
	call *Invocation

	seenWork int // how much of [Lane.outsideWork] the look-up has seen; only the driver uses it

	binding        binding       // binding.go
	deadline       deadline      // deadline.go
	decision       decision      // decide.go
	approval       approval      // approve.go
	handOver       handOver      // external.go
	execution      execution     // body.go
	progress       progress      // report.go
	innerQuestions openQuestions // subagent.go
	ending         ending        // settle.go
	resumption     resumption    // resumed.go
}

// Tool returns the name of the tool, for [exec.Group].
func (j *job) Tool() string { return j.name }

// Arguments returns the arguments of the call, for [exec.Request].
func (j *job) Arguments() []byte { return j.call.Arguments }

// observe passes an event to the observer of the pipeline. A cancel of the call must not keep it from writing a log.
func (j *job) observe(ctx context.Context, e Event) error {
	observe := j.lane.pipeline.Observe
	if observe == nil {
		return nil
	}
	e.Call, e.Time, e.Message, e.Submitted = j.call, time.Now(), j.lane.number, j.made
	ctx = exec.WithoutChecks(context.WithoutCancel(ctx))
	_, err := safely(func() (struct{}, error) { return struct{}{}, observe(ctx, e) })
	if err != nil {
		j.lane.noteStop(err)
	}
	return err
}

// safely returns a panic of f as an error.
func safely[T any](f func() (T, error)) (v T, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	return f()
}
