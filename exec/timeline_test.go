package exec_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// waits returns what each call has waited for, such as "1s for call 2 (write a)".
func waits(spans []exec.Span) [][]string {
	all := make([][]string, len(spans))
	for i, s := range spans {
		for _, w := range s.Waits {
			all[i] = append(all[i], fmt.Sprintf("%v for %v", w.To.Sub(w.From), w))
		}
	}
	return all
}

// Two bodies can run at a time, because of the limit or of shared permits.
func TestE14TimelineSaysWhatCallsWaitFor(t *testing.T) {
	for _, limit := range []exec.Option{exec.Limit(2), exec.Shared(semaphore.NewWeighted(2))} {
		synctest.Test(t, func(t *testing.T) {
			domain, timeline := exec.NewDomain(), new(exec.Timeline)
			other, err := domain.Enqueue(exec.Request{By: exec.Caller{Lane: "agent B", Call: 6}, Call: plan.Writes("c")})
			require.NoError(t, err)
			time.AfterFunc(4*time.Second, other.Release)
			j := newJournal()
			jobs := j.jobs(plan.Writes("a"), plan.Reads("a"), plan.Writes("b"), plan.Writes("c"), plan.Free())
			for _, b := range jobs {
				b.takes = 3 * time.Second
			}
			jobs[2].asks(time.Second)
			require.NoError(t, wait(submit(t, t.Context(), jobs, limit, exec.In(domain), exec.Observe(timeline.Add), exec.Admit(plan.NewKeyed))))
			assert.Equal(t, [][]string{
				nil,
				{"3s for call 1 (write a)"},
				{"1s for its approval", "2s for a permit"},
				{"4s for call 7 of agent B (write c)", "2s for a permit"},
				nil,
			}, waits(timeline.Spans()))
		})
	}
}

// Call 2 finds right before its start that it must write a file. Call 3 writes the same file, and no longer waits for a permit.
func TestE14TimelineAfterAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, timeline := newJournal(), new(exec.Timeline)
		jobs := j.jobs(plan.Free(), plan.Free(), plan.Free(), plan.Writes("a"))
		for i, b := range jobs {
			b.takes = time.Duration(i+1) * time.Second
		}
		jobs[0].commit = func(context.Context) error { jobs[2].class = plan.Writes("a"); return nil }
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(2), exec.Observe(timeline.Add), exec.Admit(plan.NewKeyed))))
		assert.Equal(t, [][]string{nil, nil, {"1s for a permit"}, {"1s for a permit", "3s for call 3 (write a)"}}, waits(timeline.Spans()))
	})
}

// In the rolling pool, call 4 first waits for the others to start. If call 3 has new claims then,
// call 1 still waits for its approval.
func TestE14AStartChangesOnlyTheWaitsThatItEnds(t *testing.T) {
	for _, changes := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			j, timeline := newJournal(), new(exec.Timeline)
			jobs := j.named("", "", "", "")
			jobs[0].asks(time.Minute)
			if changes {
				jobs[1].prepare = func(context.Context) (exec.Decision, error) {
					jobs[2].class = plan.Reads("a")
					return exec.Proceed, nil
				}
			}
			require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(2), exec.Observe(timeline.Add), exec.Admit(plan.NewRolling))))
			assert.Equal(t, [][]string{{"1m0s for its approval"}, nil, nil, {"1s for a permit"}}, waits(timeline.Spans()))
		})
	}
}

// Call 2 waits for the first wave, which call 4 leaves when it asks for an approval.
func TestE14ACallIsNotSaidToWaitForTheApprovalOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, timeline := newJournal(), new(exec.Timeline)
		jobs := j.jobs(plan.Writes("a"), plan.Writes("a"), plan.Free(), plan.Free())
		jobs[0].takes, jobs[2].takes = time.Second, time.Minute
		jobs[3].asks(time.Hour)
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(2), exec.Observe(timeline.Add))))
		assert.Equal(t, []string{"1s for call 1 (write a)", "59s for call 3 (order)"}, waitsOf(timeline.Spans()[1]))
	})
}

// Call 1 runs alone. Then two calls run at a time.
func TestE14TimelineAtTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, timeline := newJournal(), new(exec.Timeline)
		jobs := j.jobs(plan.Call{}, plan.Free(), plan.Writes("a"), plan.Free(), plan.Writes("a"))
		for i, takes := range []time.Duration{1, 5, 1, 5, 1} {
			jobs[i].takes = takes * time.Second
		}
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Limit(2), exec.Observe(timeline.Add), exec.Admit(plan.NewKeyed))))
		assert.Equal(t, [][]string{
			nil,
			{"1s for call 1 (exclusive)"},
			{"1s for call 1 (exclusive)"},
			{"1s for call 1 (exclusive)", "1s for a permit"},
			{"2s for call 3 (write a)", "4s for a permit"},
		}, waits(timeline.Spans()))
	})
}

func TestE14ACallWaitsForAnExclusiveOneAndThenForItsGroup(t *testing.T) {
	bothWays(t, func(t *testing.T, w way) {
		var timeline exec.Timeline
		searches := semaphore.NewWeighted(1)
		require.True(t, searches.TryAcquire(1))
		snapshot := make(chan []exec.Span, 1)
		time.AfterFunc(time.Minute, func() {
			snapshot <- timeline.Spans()
			searches.Release(1)
		})
		message := []work{{body: takes(time.Second)}, {tool: "search", class: plan.Free(), body: takes(0)}}
		errs := w(t.Context(), message, exec.Group(searches, "search"), exec.Observe(timeline.Add))
		require.NoError(t, errors.Join(errs...))
		assert.Equal(t, [][]string{nil, {"1s for call 1 (exclusive)", "59s for a permit"}}, waits(timeline.Spans()))
		assert.Equal(t, time.Now(), timeline.Spans()[1].Started)
		earlier := <-snapshot
		assert.Zero(t, earlier[1].Waits[1].To, "the call was still waiting then")
	})
}

// Call 2 is approved while the outcome of call 1 is recorded. It starts after the slow commit.
func TestE14AnApprovedCallIsNotSaidToWaitForItsApproval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, timeline := newJournal(), new(exec.Timeline)
		jobs := j.jobs(plan.Free(), plan.Free())
		jobs[0].takes, jobs[0].commit = time.Second, takes(time.Hour)
		jobs[0].settled = func(ctx context.Context, _ exec.Outcome) error { return sleep(ctx, time.Minute) }
		jobs[1].asks(time.Minute)
		require.NoError(t, wait(submit(t, t.Context(), jobs, exec.Observe(timeline.Add))))
		assert.Equal(t, []string{"1m1s for its approval", "1h0m0s for a permit"}, waitsOf(timeline.Spans()[1]))
	})
}
