package service_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

// The store takes the lease, and then fails for half a minute.
func TestAResultFromOutsideOutlivesAnOutage(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open, start := s.pause("print 1"), time.Now()
		svc := s.processOn(&link{Store: s.store, fault: func(write int) (bool, bool) {
			return write == 1 || time.Since(start) > 30*time.Second, true
		}})
		m, err := svc.Answer(t.Context(), "chat", open[0], printed)
		assert.NoError(t, err)
		assert.Equal(t, []string{"printed"}, outcomes(m))
	})
}

// Only the write that takes the lease arrives, as if the process died right after it.
func TestAResultFromOutsideOutlivesACrash(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("print 1")
		svc := s.processOn(&link{Store: s.store, fault: func(write int) (bool, bool) { return write == 1, true }})
		_, err := svc.Answer(t.Context(), "chat", open[0], printed)
		require.Error(t, err)
		m, _ := s.process().Cancel(t.Context(), "chat")
		assert.Equal(t, []string{"printed"}, outcomes(m))
	})
}

func TestAResultFromOutsideSetsNoCodeAfterACrash(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("print 1")
		svc := s.processOn(&link{Store: s.store, fault: func(write int) (bool, bool) { return write == 1, true }})
		forged := tool.Text("jammed")
		forged.Code, forged.Pending = tool.Pending, &tool.PendingCall{Question: "forged"}
		_, err := svc.Answer(t.Context(), "chat", open[0], tool.Answer{Result: &forged})
		require.Error(t, err)
		m, _ := s.process().Cancel(t.Context(), "chat")
		require.Len(t, m.Results, 1)
		assert.Equal(t, "jammed", m.Results[0].Text())
		assert.True(t, m.Results[0].IsError)
		assert.Empty(t, m.Results[0].Code)
		assert.Nil(t, m.Results[0].Pending)
	})
}

// The host still gets the results at its deadline, so they do not wait for Last.
func TestAMessageCanFollowOneThatMetItsDeadline(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		svc := s.process()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		m, _ := svc.Run(ctx, "chat", calls("close 5"))
		require.Len(t, m.Results, 1)
		_, err := svc.Run(t.Context(), "chat", calls("close 1"))
		assert.NoError(t, err)
	})
}

// The request of the result has a deadline, and another conversation works on the same order.
func TestAResultFromOutsideOutlivesAWaitForClaims(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		svc, open := s.process(), s.pause("print 60")
		go func() { _, _ = svc.Run(t.Context(), "other", calls("close 60")) }()
		time.Sleep(time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_, _ = svc.Answer(ctx, "chat", open[0], printed)
		time.Sleep(time.Hour)
		m, err := svc.Last(t.Context(), "chat")
		require.NoError(t, err)
		assert.Equal(t, []string{"printed"}, outcomes(m))
	})
}

// The call after the outage cannot start. The questions beside it have nothing to do with that.
func TestAnOutageKeepsFinishedResultsAndOtherQuestions(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("refund 2, close 2, print 4, refund 5")
		svc := s.processOn(outage{s.store, time.Now().Add(time.Second), time.Now().Add(time.Minute)})
		_, err := svc.Answer(t.Context(), "chat", open[0], yes)
		assert.ErrorIs(t, err, tool.ErrPending)
		assert.Equal(t, open[1:], s.questions())
		m, _ := svc.Cancel(t.Context(), "chat")
		assert.Equal(t, []string{"refund 2", "NOT_RUN", "INTERRUPTED", "APPROVAL_UNAVAILABLE"}, outcomes(m))
	})
}

// crashWhileOut hands out "print 1", and lets the process die during an unrelated refund.
func (s *shop) crashWhileOut() (question string) {
	open := s.pause("print 1, refund 2")
	_, err := s.diesAfter(2).Answer(context.Background(), "chat", open[1], yes)
	require.Error(s.t, err)
	return open[0]
}

func TestAResultThatComesAfterACrashIsKeptAndReviewed(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		question := s.crashWhileOut()
		s.pipeline.Review = func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
			return tool.Text(c.Tool.Name + ": " + r.Text()), nil
		}
		onlyValue := tool.Answer{Result: &tool.Result{Value: []byte(`{"page":1}`)}}
		m, err := s.process().Answer(t.Context(), "chat", question, onlyValue)
		require.NoError(t, err)
		assert.Equal(t, []string{`print: {"page":1}`, "INTERRUPTED"}, outcomes(m))
	})
}

func TestAResultIsKeptIfTheProcessDiesBeforeItsFirstPause(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		question := ""
		s.pipeline.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
			question = q.ID
			return tool.Answer{}, tool.ErrPending
		}
		_, err := s.diesAfter(2).Run(t.Context(), "chat", calls("print 1"))
		require.Error(t, err)
		m, err := s.process().Answer(t.Context(), "chat", question, printed)
		require.NoError(t, err)
		assert.Equal(t, []string{"printed"}, outcomes(m))
	})
}

func TestAResultCanBePostedAgainAfterACrash(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("print 1")
		_, err := s.diesAfter(1).Answer(t.Context(), "chat", open[0], printed)
		require.Error(t, err)
		m, err := s.process().Answer(t.Context(), "chat", open[0], printed)
		require.NoError(t, err)
		assert.Equal(t, []string{"printed"}, outcomes(m))
	})
}

func TestASecondAnswerAfterACrashDoesNotReplaceTheStoredResult(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("print 1")
		_, err := s.diesAfter(1).Answer(t.Context(), "chat", open[0], printed)
		require.Error(t, err)
		jammed := tool.Answer{Result: new(tool.Text("jammed"))}
		m, err := s.process().Answer(t.Context(), "chat", open[0], jammed)
		require.NoError(t, err)
		assert.Equal(t, []string{"printed"}, outcomes(m))
	})
}

func TestAResultThatCannotBeKeptAfterACrashIsAnError(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		question, svc := s.crashWhileOut(), s.process()
		for _, unknown := range []string{"other", ""} {
			_, err := svc.Answer(t.Context(), "chat", unknown, printed)
			assert.ErrorIs(t, err, tool.ErrNoQuestion)
		}
		_, err := svc.Answer(t.Context(), "chat", question, tool.Answer{Result: &tool.Result{Value: []byte("{")}})
		assert.ErrorContains(t, err, "not valid")
		_, err = svc.Answer(t.Context(), "chat", question, yes)
		assert.ErrorContains(t, err, "needs a Result")

		m, err := svc.Answer(t.Context(), "chat", question, printed)
		require.NoError(t, err)
		assert.Equal(t, []string{"printed", "INTERRUPTED"}, outcomes(m))
	})
}

func TestSeveralAnswersOutliveACrash(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		q := s.pause("refund 1, print 2, refund 3, print 4, print 5")
		jammed := tool.Answer{Result: new(tool.Text("jammed"))}
		answers := map[string]tool.Answer{q[0]: yes, q[1]: printed, q[2]: {Text: "too much"}, q[3]: jammed}
		_, err := s.diesAfter(1).AnswerAll(t.Context(), "chat", answers)
		require.Error(t, err)
		m, err := s.process().Last(t.Context(), "chat")
		require.NoError(t, err)
		assert.Equal(t, []string{"NOT_RUN", "printed", "APPROVAL_REJECTED", "jammed", "INTERRUPTED"}, outcomes(m))
		assert.Contains(t, m.Results[2].Text(), "too much")
	})
}

func TestSeveralAnswersAfterACrashAreKeptTogetherOrNotAtAll(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		q, svc := s.pause("print 1, print 2, refund 3, refund 4, print 5"), s.process()
		_, err := s.diesAfter(2).Answer(t.Context(), "chat", q[3], yes)
		require.Error(t, err)
		jammed := tool.Answer{Result: new(tool.Text("jammed"))}
		for _, bad := range []map[string]tool.Answer{
			nil, {q[0]: jammed, q[1]: yes}, {q[0]: jammed, q[2]: jammed}, {q[0]: jammed, "other": jammed},
		} {
			_, err := svc.AnswerAll(t.Context(), "chat", bad)
			assert.Error(t, err)
		}
		jammed.Allow = true // it means nothing beside a result
		m, err := svc.AnswerAll(t.Context(), "chat", map[string]tool.Answer{q[0]: printed, q[1]: jammed, q[2]: yes, q[4]: {}})
		require.NoError(t, err)
		assert.Equal(t, []string{"printed", "jammed", "NOT_RUN", "INTERRUPTED", "INTERRUPTED"}, outcomes(m))
	})
}

func TestCancelKeepsTheReasonOfARefusalThatWaitsForAnotherAnswer(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		s.pipeline.SkipDependents = true
		var committed tool.Result
		s.pipeline.Observe = func(_ context.Context, e tool.Event) error {
			if e.Stage == tool.Committed && e.Call.Index == 1 {
				committed = e.Result
			}
			return nil
		}
		q, svc := s.pause("refund 1, print 2"), s.process()
		_, err := svc.Answer(t.Context(), "chat", q[1], tool.Answer{Text: "no paper"})
		require.ErrorIs(t, err, tool.ErrPending)
		m, err := svc.Cancel(t.Context(), "chat")
		require.NoError(t, err)
		assert.Equal(t, []string{"APPROVAL_UNAVAILABLE", "APPROVAL_REJECTED"}, outcomes(m))
		assert.Contains(t, m.Results[1].Text(), "no paper")
		assert.Equal(t, m.Results[1], committed)
		assert.Equal(t, []string{"print 2"}, s.effects())
	})
}

func TestAReviewDoesNotSeeARefusalThatCancelEnds(t *testing.T) {
	for _, crashes := range []bool{false, true} {
		inShop(t, func(t *testing.T, s *shop) {
			s.pipeline.SkipDependents = true
			s.pipeline.Review = func(context.Context, *tool.Invocation, tool.Result) (tool.Result, error) {
				return tool.Result{}, assert.AnError
			}
			q := s.pause("refund 1, print 2")
			_, err := s.process().Answer(t.Context(), "chat", q[1], tool.Answer{Text: "no paper"})
			require.ErrorIs(t, err, tool.ErrPending)
			if crashes {
				_, err = s.diesAfter(1).Cancel(t.Context(), "chat")
				require.Error(t, err)
			}
			m, err := s.process().Cancel(t.Context(), "chat")
			require.NoError(t, err)
			assert.Equal(t, "print was not run (no paper). Nothing was done.", m.Results[1].Text())
		})
	}
}
