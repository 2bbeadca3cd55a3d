package exec_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A questioner keeps its questions, such as "2s b", and the errors of the calls.
type questioner struct {
	reply func(ctx context.Context, tool string) error
	asked []string
	errs  []error
}

func (q *questioner) each(ctx context.Context, message []work, opts ...exec.Option) error {
	start := time.Now()
	approve := func(ctx context.Context, w work) error {
		q.asked = append(q.asked, fmt.Sprint(time.Since(start), " ", w.tool)) // -race finds two at once
		return q.reply(ctx, w.tool)
	}
	return exec.EachApproved(ctx, message,
		func(w work) plan.Call { return w.class },
		approve,
		func(ctx context.Context, w work) (string, error) { return "ran", w.body(ctx) },
		func(_ work, _ string, err error) { q.errs = append(q.errs, err) },
		opts...)
}

func repliesAfter(d time.Duration) *questioner {
	return &questioner{reply: func(ctx context.Context, _ string) error { return sleep(ctx, d) }}
}

// These two use no timer. Many timers that are due at once can crash the race detector in a bubble:
// see https://go.dev/issue/78156.
func succeedsAtOnce(context.Context) error { return nil }

func repliesAtOnce() *questioner {
	return &questioner{reply: func(context.Context, string) error { return nil }}
}

func causeOf(t *testing.T, err error) error {
	require.IsType(t, new(exec.NotRunError), err)
	return err.(*exec.NotRunError).Cause
}

func independent(n int, body func(context.Context) error) (message []work) {
	for i := range n {
		message = append(message, writer(fmt.Sprint(i), fmt.Sprint(i), body))
	}
	return message
}

func TestE24QuestionsComeOneAtATimeWhenTheirCallsMayStart(t *testing.T) {
	message := []work{
		writer("a", "x", takes(time.Minute)), writer("b", "x", succeedsAtOnce),
		writer("c", "y", succeedsAtOnce), writer("d", "y", succeedsAtOnce),
	}
	overlapping := []string{"0s a", "1s c", "2s d", "1m1s b"}
	for name, c := range map[string]struct {
		option exec.Option
		want   []string
	}{
		"the default":  {exec.Limit(exec.DefaultLimit), []string{"0s a", "1m1s b", "1m2s c", "1m3s d"}},
		"waves":        {exec.Admit(plan.NewWaves), overlapping},
		"keyed":        {exec.Admit(plan.NewKeyed), overlapping},
		"a limit of 1": {exec.Limit(1), []string{"0s a", "1m1s b", "1m2s c", "1m3s d"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			q := repliesAfter(time.Second)
			require.NoError(t, q.each(t.Context(), message, c.option))
			assert.Equal(t, c.want, q.asked, name)
			assert.Equal(t, make([]error, 4), q.errs, name)
		})
	}
}

func TestE24IndependentCallsAreApprovedInTheModelsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var want []string
		for i := range 500 {
			want = append(want, fmt.Sprint("0s ", i))
		}
		q := repliesAtOnce()
		require.NoError(t, q.each(t.Context(), independent(500, succeedsAtOnce)))
		assert.Equal(t, want, q.asked)
	})
}

func TestE24ApprovedCallsOverlapButPassNoWaitingCall(t *testing.T) {
	for files, rounds := range map[string]time.Duration{"abcde": 1, "abcabc": 2, "aabbcc": 4} {
		synctest.Test(t, func(t *testing.T) {
			var message []work
			for _, file := range files {
				message = append(message, writer("edit", string(file), takes(time.Minute)))
			}
			start := time.Now()
			require.NoError(t, repliesAtOnce().each(t.Context(), message))
			assert.Equal(t, rounds*time.Minute, time.Since(start), files)
		})
	}
}

// This is the guide's advice. Its control stops with a cancel.
func TestE24RefusingTheLaterCallsInterruptsNoEarlierOne(t *testing.T) {
	edit := func(name, file string) work { return writer(name, file, takes(time.Minute)) }
	message := []work{edit("", "a"), edit("", "a"), edit("rejected", "b"), edit("", "c")}
	for cancels, second := range map[bool]error{false: nil, true: context.Canceled} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var rejection error
			q := &questioner{reply: func(_ context.Context, tool string) error {
				time.Sleep(time.Second)
				if tool == "rejected" {
					rejection = errTest
				}
				if rejection != nil && cancels {
					cancel()
				}
				return rejection
			}}
			_ = q.each(ctx, message)
			assert.Equal(t, []error{nil, second}, q.errs[:2])
			assert.Same(t, errTest, causeOf(t, q.errs[2]))
			assert.Error(t, causeOf(t, q.errs[3]))
		})
	}
}

func TestE24AQuestionDelaysNoOtherConversation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []exec.Option{exec.In(exec.NewDomain()), exec.Shared(semaphore.NewWeighted(1))}
		message := independent(2, succeedsAtOnce)
		var hesitant sync.WaitGroup
		hesitant.Go(func() { assert.NoError(t, repliesAfter(time.Hour).each(t.Context(), message, opts...)) })
		synctest.Wait()
		start := time.Now()
		require.NoError(t, repliesAtOnce().each(t.Context(), message, opts...))
		assert.Zero(t, time.Since(start))
		hesitant.Wait()
	})
}

func TestE24ARefusalStopsOnlyItsCall(t *testing.T) {
	q := &questioner{reply: func(_ context.Context, tool string) error {
		switch tool {
		case "0":
			return errTest
		case "1":
			panic(errTest)
		case "2":
			runtime.Goexit()
		}
		return nil
	}}
	require.NoError(t, q.each(t.Context(), independent(4, failsAtOnce)))
	assert.Same(t, errTest, causeOf(t, q.errs[0]))
	assert.IsType(t, new(exec.PanicError), causeOf(t, q.errs[1]))
	assert.IsType(t, new(exec.PanicError), causeOf(t, q.errs[2]))
	assert.Same(t, errTest, q.errs[3], "its body has run")
}

func TestE24ARefusalNamesItsOwnCall(t *testing.T) {
	q := &questioner{reply: func(context.Context, string) error { return errTest }}
	require.NoError(t, q.each(t.Context(), independent(3, succeedsAtOnce)))
	for i := range 3 {
		assert.Equal(t, &exec.NotRunError{Call: i, Cause: errTest}, q.errs[i])
	}
}

func TestE24ARejectionThatStopsTheTurnKeepsItsReason(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	q := &questioner{reply: func(context.Context, string) error {
		cancel()
		return errTest
	}}
	assert.ErrorIs(t, q.each(ctx, independent(2, succeedsAtOnce)), context.Canceled)
	assert.Len(t, q.asked, 1)
	assert.Same(t, errTest, causeOf(t, q.errs[0]))
	assert.Same(t, context.Canceled, causeOf(t, q.errs[1]))
}

// A tardyContext is done before its children are, which widens a real gap.
type tardyContext struct {
	context.Context
	done <-chan struct{}
}

func (c tardyContext) Done() <-chan struct{} { return c.done }

func TestE24NobodyIsAskedWhileACancelIsOnItsWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		time.AfterFunc(time.Minute, cancel)
		time.AfterFunc(2*time.Minute, func() { close(done) })
		q := &questioner{reply: func(context.Context, string) error { return sleep(ctx, time.Hour) }}
		_ = q.each(tardyContext{ctx, done}, independent(3, succeedsAtOnce))
		assert.Equal(t, []string{"0s 0"}, q.asked)
		assert.Equal(t, context.Canceled, causeOf(t, q.errs[2]))
		time.Sleep(time.Hour)
	})
}

func TestE24NobodyIsAskedWhenTheLaneFailsBeforeATurn(t *testing.T) {
	// The second question ends when the third call may not have been cancelled yet.
	for range 100 {
		synctest.Test(t, func(t *testing.T) {
			asked := 0
			approve := func(ctx context.Context, i int) error {
				asked++
				if i > 0 {
					<-ctx.Done()
				}
				return nil
			}
			_ = exec.EachApproved(t.Context(), []int{0, 1, 2}, func(int) plan.Call { return plan.Free() }, approve,
				func(ctx context.Context, _ int) (int, error) { return 0, sleep(ctx, time.Second) },
				func(int, int, error) {}, exec.Flush(failsAtOnce))
			assert.Equal(t, 2, asked)
		})
	}
}

func TestE24NoQuestionOverlapsAnotherWhenTheLaneFails(t *testing.T) {
	for range 50 {
		synctest.Test(t, func(t *testing.T) {
			q := &questioner{reply: func(context.Context, string) error { return sleep(t.Context(), time.Minute) }}
			err := q.each(t.Context(), independent(100, takes(time.Second)), exec.Flush(failsAtOnce))
			assert.ErrorIs(t, err, errTest)
			assert.Equal(t, []string{"0s 0", "1m0s 1"}, q.asked)
		})
	}
}

func TestE24AQuestionThatIgnoresACancelIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		q, start := new(questioner), time.Now()
		q.reply = func(context.Context, string) error { return sleep(t.Context(), time.Minute) }
		ran := func(context.Context) error { panic("it has run") }
		err := q.each(ctx, independent(2, ran), exec.GracePeriod(5*time.Second))
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.Equal(t, 6*time.Second, time.Since(start))
		time.Sleep(time.Hour) // the late yes
		for _, err := range q.errs {
			assert.Equal(t, context.DeadlineExceeded, causeOf(t, err))
		}
	})
}

func TestACallWhoseClaimsGrowInApproveDoesNotRun(t *testing.T) {
	for _, opts := range [][]exec.Option{nil, {exec.In(exec.NewDomain())}} {
		var got error
		err := exec.EachApproved(t.Context(), []*string{new("a")},
			func(path *string) plan.Call { return plan.Writes(*path) },
			func(_ context.Context, path *string) error { *path = "b"; return nil },
			func(context.Context, *string) (string, error) { return "ran", nil },
			func(_ *string, _ string, err error) { got = err },
			opts...)
		require.NoError(t, err)
		assert.ErrorIs(t, causeOf(t, got), exec.ErrChanged)
	}
}

func TestEachApprovedNeedsApprove(t *testing.T) {
	var errs []error
	err := exec.EachApproved(t.Context(), []int{0, 1},
		func(int) plan.Call { return plan.Free() },
		nil,
		func(context.Context, int) (int, error) { return 0, errors.New("it has run") },
		func(_, _ int, err error) { errs = append(errs, causeOf(t, err)) })
	assert.ErrorIs(t, err, exec.ErrOption)
	assert.Equal(t, slices.Repeat([]error{err}, 2), errs)
}
