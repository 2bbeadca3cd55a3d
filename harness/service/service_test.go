package service_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/service"
	"github.com/keywave-go/keywave/tool"
)

func inShop(t *testing.T, test func(t *testing.T, s *shop)) {
	synctest.Test(t, func(t *testing.T) { test(t, newShop(t)) })
}

// The calls outlast the lease, and each answer comes three times.
func TestS1AnswersAtOnceRunEachCallOnceAndOneGetsTheResults(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("refund 40, close 40, refund 50, close 1")
		var mu sync.Mutex
		var got [][]string
		var pending, duplicates int
		var clicks sync.WaitGroup
		for _, question := range slices.Repeat(open, 3) {
			clicks.Go(func() {
				m, err := s.process().Answer(t.Context(), "chat", question, yes)
				mu.Lock()
				defer mu.Unlock()
				switch {
				case errors.Is(err, tool.ErrPending):
					pending++
				case errors.Is(err, tool.ErrNoQuestion):
					duplicates++
				case assert.NoError(t, err):
					got = append(got, outcomes(m))
				}
			})
		}
		clicks.Wait()
		want := []string{"refund 40", "close 40", "refund 50", "close 1"}
		assert.Equal(t, [][]string{want}, got)
		assert.Equal(t, [2]int{1, 4}, [2]int{pending, duplicates})
		assert.ElementsMatch(t, want, s.effects())
	})
}

func TestS2AClientThatHangsUpLosesNoResult(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("refund 5, refund 6")
		for _, question := range open {
			ctx, hangUp := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, hangUp)
			_, _ = s.process().Answer(ctx, "chat", question, yes)
		}
		m, err := s.process().Last(t.Context(), "chat")
		require.NoError(t, err)
		assert.Equal(t, calls("refund 5, refund 6"), m.Calls)
		assert.Equal(t, []string{"refund 5", "refund 6"}, outcomes(m))
	})
}

func TestS2RunReplacesNoResultsThatNobodyHasReceived(t *testing.T) {
	type method func(*service.Service, context.Context, string) (service.Message, error)
	for _, receive := range []method{(*service.Service).Cancel, (*service.Service).Last} {
		inShop(t, func(t *testing.T, s *shop) {
			ctx, hangUp := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, hangUp)
			_, _ = s.process().Run(ctx, "chat", calls("close 2"))
			_, err := s.process().Run(t.Context(), "chat", calls("close 1"))
			require.ErrorIs(t, err, exec.ErrBusy)

			m, err := receive(s.process(), t.Context(), "chat")
			require.NoError(t, err)
			assert.Equal(t, []string{"close 2"}, outcomes(m))
			_, err = s.process().Run(t.Context(), "chat", calls("close 1"))
			require.NoError(t, err)
			assert.Equal(t, []string{"close 2", "close 1"}, s.effects())
		})
	}
}

func TestCallsWithoutIDsOrWithRepeatedOnesRun(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		s.pipeline.Approve = nil // that postpones too
		for _, id := range []string{"", "", "call_0", "call_0"} {
			message := calls("print 1, close 1, close 2")
			for i := range message {
				message[i].ID = id
			}
			_, err := s.process().Run(t.Context(), "chat", message)
			require.ErrorIs(t, err, tool.ErrPending)
			m, err := s.process().Answer(t.Context(), "chat", s.questions()[0], printed)
			require.NoError(t, err)
			assert.Equal(t, []string{"printed", "close 1", "close 2"}, outcomes(m))
		}
	})
}

func TestADeadlineStopsTheCallsAndKeepsOtherQuestions(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("refund 5, refund 6")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := s.process().Answer(ctx, "chat", open[0], yes)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		m, err := s.process().Answer(t.Context(), "chat", open[1], yes)
		require.NoError(t, err)
		assert.Equal(t, []string{"TIMED_OUT", "refund 6"}, outcomes(m))
	})
}

// A process that reaches the store no more is dead to all others, although its calls go on.
func TestS3TheResultsAfterADeathAreTrue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		call := rapid.StringMatching(`(refund|close|print) [1-3]0?`)
		message := rapid.SliceOfNDistinct(call, 1, 5, rapid.ID).Draw(t, "message")
		lastWrite := rapid.IntRange(0, 16).Draw(t, "last write")
		replies := rapid.Bool().Draw(t, "its reply arrives")
		backAfter := rapid.SampledFrom([]int{3, 140, 400, 1 << 30}).Draw(t, "writes until the link is back")
		rapid.SyncTest(t, func(t *rapid.T) {
			s := newShop(t)
			dying := s.processOn(&link{Store: s.store, fault: func(write int) (bool, bool) {
				back := write > lastWrite+backAfter
				return write <= lastWrite || back, write != lastWrite || replies
			}})
			var process sync.WaitGroup
			process.Go(func() {
				_, err := dying.Run(t.Context(), "chat", calls(strings.Join(message, ", ")))
				for errors.Is(err, tool.ErrPending) {
					open, _ := dying.Questions(t.Context(), "chat")
					if len(open) == 0 {
						return
					}
					answer := yes
					if open[0].External {
						answer = tool.Answer{Result: new(tool.Text(open[0].Call.ID))}
					}
					_, err = dying.Answer(t.Context(), "chat", open[0].ID, answer)
				}
			})
			time.Sleep(time.Duration(rapid.IntRange(1, 100).Draw(t, "seconds until the next request")) * time.Second)
			m, err := s.process().Cancel(t.Context(), "chat")
			require.NoError(t, err)
			process.Wait()

			ran := s.effects()
			require.Len(t, slices.Compact(slices.Sorted(slices.Values(ran))), len(ran), "a call ran twice")
			for i, result := range m.Results {
				switch {
				case result.Code == "":
					require.Contains(t, ran, result.Text())
				case !result.Code.MayHaveRun():
					require.NotEqual(t, tool.Pending, result.Code)
					require.NotContains(t, ran, message[i])
				}
			}
			_, err = s.process().Run(t.Context(), "chat", calls("close 0"))
			require.NoError(t, err)
		})
	})
}

// diesAfter returns a process whose writes after the first n are lost.
func (s *shop) diesAfter(n int) *service.Service {
	return s.processOn(&link{Store: s.store, fault: func(write int) (bool, bool) { return write <= n, true }})
}

func TestS3EachRequestEndsTheMessageOfADeadProcess(t *testing.T) {
	for name, next := range map[string]func(*service.Service, string) (service.Message, error){
		"Answer": func(svc *service.Service, question string) (service.Message, error) {
			return svc.Answer(context.Background(), "chat", question, yes)
		},
		"Last": func(svc *service.Service, _ string) (service.Message, error) {
			return svc.Last(context.Background(), "chat")
		},
		"Cancel": func(svc *service.Service, _ string) (service.Message, error) {
			return svc.Cancel(context.Background(), "chat")
		},
	} {
		inShop(t, func(t *testing.T, s *shop) {
			s.pipeline.Review = func(_ context.Context, _ *tool.Invocation, r tool.Result) (tool.Result, error) {
				return tool.Text("reviewed " + r.Text()), nil
			}
			s.pipeline.Policy = func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
				if c.Call.ID == "close 0" {
					return tool.Verdict{Action: tool.Allow}, nil
				}
				return tool.Verdict{Action: tool.Ask, Scope: c.Call.Name}, nil
			}
			open := s.pause("refund 4, close 0, refund 1, close 4, close 2")
			// The writes: the lease, two starts, and the result of refund 1.
			_, err := s.diesAfter(4).Answer(t.Context(), "chat", open[0], always)
			require.ErrorContains(t, err, "results were not stored")
			require.NotErrorIs(t, err, tool.ErrPending)

			assert.Empty(t, s.questions())
			_, err = s.process().Run(t.Context(), "chat", calls("close 3"))
			require.ErrorIs(t, err, exec.ErrBusy)
			m, err := next(s.process(), open[0])
			require.NoError(t, err, name)
			want := []string{"INTERRUPTED", "reviewed close 0", "reviewed refund 1", "NOT_RUN", "NOT_RUN"}
			assert.Equal(t, want, outcomes(m), name)
		})
	}
}

// The model reads that the call was interrupted, so it should not go on.
func TestARequestThatHasLostItsLeaseStopsItsCalls(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		start := time.Now()
		cutOff := s.processOn(&link{Store: s.store, fault: func(write int) (bool, bool) {
			return write <= 2 || time.Since(start) > 17*time.Second, true
		}})
		time.AfterFunc(time.Second, func() {
			m, err := s.process().Last(t.Context(), "chat")
			assert.NoError(t, err)
			assert.Equal(t, []string{"INTERRUPTED", "NOT_RUN"}, outcomes(m))
		})
		_, err := cutOff.Run(t.Context(), "chat", calls("close 60, close 60"))
		assert.ErrorContains(t, err, "taken over")
		assert.Equal(t, 20*time.Second, time.Since(start))
		assert.Equal(t, []string{"close 60"}, s.effects())
	})
}

func TestARejectionOutlivesItsProcess(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("refund 1")
		_, _ = s.diesAfter(1).Answer(t.Context(), "chat", open[0], tool.Answer{Text: "offer a voucher"})
		m, err := s.process().Last(t.Context(), "chat")
		require.NoError(t, err)
		assert.Contains(t, m.Results[0].Text(), "offer a voucher")
	})
}

func TestABriefOutageOfTheStoreLosesNothing(t *testing.T) {
	for first := 1; first <= 6; first++ {
		for _, arrives := range []bool{false, true} {
			inShop(t, func(t *testing.T, s *shop) {
				open := s.pause("refund 1, close 1")
				svc := s.processOn(&link{Store: s.store, fault: func(write int) (bool, bool) {
					fails := first <= write && write < first+20
					return arrives || !fails, !fails
				}})
				m, err := svc.Answer(t.Context(), "chat", open[0], yes)
				require.NoError(t, err)
				assert.Equal(t, []string{"refund 1", "close 1"}, outcomes(m))
				assert.Equal(t, outcomes(m), s.effects())
			})
		}
	}
}

func TestAReadIsRepeatedAsLongAsAWrite(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		svc := s.processOn(outage{s.store, time.Now(), time.Now().Add(20 * time.Second)})
		_, err := svc.Run(t.Context(), "chat", calls("close 1"))
		require.ErrorIs(t, err, errOutage)
		_, err = svc.Run(t.Context(), "chat", calls("close 2"))
		require.NoError(t, err)
		assert.Equal(t, []string{"close 2"}, s.effects())
	})
}

func TestALiveProcessKeepsItsResultsThroughAnOutageOfMinutes(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("refund 2, refund 3, print 4")
		svc := s.processOn(outage{s.store, time.Now().Add(time.Second), time.Now().Add(4 * time.Minute)})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := svc.Answer(ctx, "chat", open[0], yes)
		require.ErrorIs(t, err, tool.ErrPending)
		require.Equal(t, open[1:], s.questions())
		m, err := svc.Cancel(t.Context(), "chat")
		require.NoError(t, err)
		assert.Equal(t, []string{"refund 2", "APPROVAL_UNAVAILABLE", "INTERRUPTED"}, outcomes(m))
	})
}

func TestADeadlineEndsTheWaitForAStoreThatFails(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		_, err := s.diesAfter(0).Run(ctx, "chat", calls("close 1"))
		assert.ErrorIs(t, err, errOutage)
		assert.Less(t, time.Since(start), 2*time.Second)
	})
}

func TestANewMessageNeedsTheResultsOfTheLastOne(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		open := s.pause("refund 1, close 1, close 2")
		_, err := s.process().Run(t.Context(), "chat", calls("close 3"))
		require.ErrorIs(t, err, exec.ErrBusy)
		assert.NotErrorIs(t, err, tool.ErrPending)
		_, err = s.process().Last(t.Context(), "chat")
		assert.ErrorIs(t, err, tool.ErrPending)

		m, err := s.process().Cancel(t.Context(), "chat")
		require.NoError(t, err)
		assert.Equal(t, []string{"APPROVAL_UNAVAILABLE", "NOT_RUN", "close 2"}, outcomes(m))
		_, err = s.process().Answer(t.Context(), "chat", open[0], yes)
		assert.ErrorIs(t, err, tool.ErrNoQuestion)
		_, err = s.process().Run(t.Context(), "chat", calls("close 3"))
		assert.NoError(t, err)
		assert.Equal(t, []string{"close 2", "close 3"}, s.effects())
	})
}

func TestS4AlwaysHoldsForOneConversationAndOneDefinitionOfTheTool(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		_, err := s.process().Answer(t.Context(), "chat", s.pause("refund 1")[0], always)
		require.NoError(t, err)
		s.define("refund", "")
		_, err = s.process().Run(t.Context(), "chat", calls("refund 2"))
		assert.NoError(t, err)
		_, err = s.process().Run(t.Context(), "other", calls("refund 3"))
		assert.ErrorIs(t, err, tool.ErrPending)
		s.define("refund", "Refunds all orders of the customer.")
		s.pause("refund 4")
		assert.Equal(t, []string{"refund 1", "refund 2"}, s.effects())
	})
}

func TestConversationsAreKeptApartByDefault(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		svc, start := s.process(), time.Now()
		var wg sync.WaitGroup
		for _, id := range []string{"a", "b"} {
			wg.Go(func() {
				_, err := svc.Run(t.Context(), id, calls("close 1"))
				assert.NoError(t, err)
			})
		}
		wg.Wait()
		assert.Equal(t, 2*time.Second, time.Since(start))
	})
}

func TestMiddlewareIsSetUpOnce(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		setUps := 0
		s.pipeline.Middleware = []tool.Middleware{func(next tool.Handler) tool.Handler {
			setUps++ // here, a quota would be reset
			return next
		}}
		svc := s.process()
		for _, id := range []string{"a", "b"} {
			_, err := svc.Run(t.Context(), id, calls("close 1"))
			require.NoError(t, err)
		}
		assert.Equal(t, 1, setUps)
	})
}

func TestMistakesAreErrors(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		_, err := service.New(s.pipeline, s.tools, nil)
		assert.ErrorContains(t, err, "a store")
		_, err = service.New(&tool.Pipeline{Session: func(context.Context) *tool.Session { return nil }}, s.tools, s.store)
		assert.ErrorContains(t, err, "Pipeline.Session")
		for _, id := range []string{"", "a\x00b", "\xff", strings.Repeat("a", 1001)} {
			_, err = s.process().Run(t.Context(), id, calls("close 1"))
			assert.ErrorContains(t, err, "the ID")
		}
		noTenant := exec.Tenant(func(context.Context) (string, error) { return "", nil })
		_, err = s.process(noTenant).Run(t.Context(), "chat", calls("close 1"))
		assert.ErrorContains(t, err, "tenant")
		_, err = s.process().Answer(t.Context(), "unknown", "", yes)
		assert.ErrorIs(t, err, tool.ErrNoQuestion)
		assert.Empty(t, s.effects())

		var svc *service.Service
		s.pipeline.Approve = func(ctx context.Context, _ tool.Question) (tool.Answer, error) {
			_, err := svc.Questions(ctx, "chat")
			assert.ErrorContains(t, err, "its own conversation")
			return tool.Answer{}, tool.ErrPending
		}
		svc = s.process()
		_, err = svc.Run(t.Context(), "chat", calls("refund 1"))
		assert.ErrorIs(t, err, tool.ErrPending)
	})
}

func TestAStoredConversationGoesOn(t *testing.T) {
	stored, err := os.ReadFile("testdata/v1-paused.json")
	require.NoError(t, err)
	inShop(t, func(t *testing.T, s *shop) {
		s.plant(stored)
		m, err := s.process().Answer(t.Context(), "chat", s.questions()[0], yes)
		require.NoError(t, err)
		assert.Equal(t, []string{"refund 1", "close 1", "close 2"}, outcomes(m))
		assert.Equal(t, []string{"refund 1", "close 1"}, s.effects())
	})
}

func TestAnotherFormatIsLeftAsItIs(t *testing.T) {
	for state, complaint := range map[string]string{
		`{"entries":1,"format":"keywave-conversation/2"}`: "keywave-conversation/2",
		`{}`:         "format",
		`{"format":`: "JSON",
	} {
		s := newShop(t)
		s.plant([]byte(state))
		_, err := s.process().Run(t.Context(), "chat", calls("close 1"))
		assert.ErrorContains(t, err, complaint)
		stored, _, _ := s.store.Load(t.Context(), "", "chat")
		assert.Equal(t, state, string(stored))
	}
}
