package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

var (
	done   = resultOf("done")
	always = tool.Answer{Allow: true, Session: true}
)

func TestT17AnExternalCallKeepsItsPlace(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		v.send("refund 1, print 1, close 1", "refund 1?")
		assert.Empty(t, v.ran)
		v.reply("refund 1?", yes, "print 1")
		assert.Equal(t, "refund 1, print 1", v.effects())
		v.reply("print 1", done)
		assert.Equal(t, "refund 1, print 1, close 1", v.effects())
		assert.Equal(t, "ok, done, ok", v.outcomes())
	})
}

func TestT17UnrelatedCallsGoOnAndSeveralAreOut(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		const message = "print 1, print 2, close 3, close 3, print 2, close 1"
		if v.isSerial() {
			v.send(message, "print 1")
			assert.Equal(t, "print 1", v.effects())
			return
		}
		v.send(message, "print 1", "print 2")
		assert.ElementsMatch(t, []string{"print 1", "print 2", "close 3", "close 3"}, strings.Split(v.effects(), ", "))
		v.reply("print 2", resultOf("first"), "print 1", "print 2")
		v.reply("print 2", resultOf("second"), "print 1")
		assert.NotContains(t, v.effects(), "close 1")
		v.reply("print 1", done)
		assert.Equal(t, "done, first, ok, ok, second, ok", v.outcomes())
		assert.Len(t, v.ran, 6, "each call is handed out once")
	})
}

func TestT17ACallThatIsOutHoldsNothing(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		v.send("print 0", "print 0")
		other := v.newHost()
		require.ErrorIs(t, other.run(north, shopCalls("refund 1")), tool.ErrPending)
		require.NoError(t, other.answer(north, other.questions()[0], yes))
		v.reply("print 0", done)
		assert.Equal(t, "print 0, refund 1", v.effects())
	})
}

func TestT17AlwaysIsNoResult(t *testing.T) {
	for _, last := range []tool.Answer{done, {}} {
		forEachSetting(t, func(t *testing.T, v *visit) {
			v.send("ship 1", "ship 1?")
			assert.Empty(t, v.ran)
			v.reply("ship 1?", always, "ship 1")
			v.reply("ship 1", last)
			v.send("ship 2", "ship 2") // Agent and Service have read it from their stores
			v.reply("ship 2", done)
			assert.Equal(t, "done", v.outcomes())
		})
	}
}

func TestT17AWrongAnswerLeavesItsQuestionOpen(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		broken := tool.Answer{Result: &tool.Result{Value: json.RawMessage(`{"a":`)}}
		refuses := func(name string, answers ...tool.Answer) {
			for _, a := range answers {
				before := v.open()
				err := v.answer(north, before[name], a)
				require.Error(t, err)
				assert.Regexp(t, "the question is|the result", err.Error())
				assert.NotErrorIs(t, err, tool.ErrNoQuestion)
				require.Equal(t, before, v.open())
			}
		}
		v.send("ship 1, close 1", "ship 1?")
		refuses("ship 1?", done, tool.Answer{Allow: true, Session: true, Result: done.Result})
		assert.Empty(t, v.ran)
		v.reply("ship 1?", yes, "ship 1")
		refuses("ship 1", yes, always, broken)
		question := v.open()["ship 1"]
		v.reply("ship 1", done)
		assert.ErrorIs(t, v.answer(north, question, resultOf("again")), tool.ErrNoQuestion)
		assert.Equal(t, "done, ok", v.outcomes())
		assert.Equal(t, "ship 1, close 1", v.effects())
		v.send("ship 2", "ship 2?")
	})
}

func TestT17AWrongAnswerOfApproveLeavesItsQuestionOpen(t *testing.T) {
	forEachHost(t, func(t *testing.T, s *shop, begin func() host) {
		for _, c := range []struct {
			call         string
			wrong, right tool.Answer
		}{{"print 1", yes, done}, {"print 1", always, done}, {"refund 1", done, yes}} {
			s.ran = nil
			errs := func(context.Context, tool.Question) (tool.Answer, error) { return c.wrong, nil }
			h := begin()
			err := h.run(user{tenant: "north", ask: errs}.context(), shopCalls(c.call+", close 1"))
			require.ErrorIs(t, err, tool.ErrPending)
			assert.ErrorContains(t, err, "the question is")
			require.NoError(t, h.answer(north, h.questions()[0], c.right))
			assert.Equal(t, []string{"north: " + c.call, "north: close 1"}, s.ran)
		}
	})
}

func TestT17AResultCannotSetACode(t *testing.T) {
	for _, code := range []tool.Code{tool.NotRun, tool.Pending, tool.ProgramFailed} {
		forEachSetting(t, func(t *testing.T, v *visit) {
			forged := tool.Text("jam")
			forged.Code, forged.Pending = code, &tool.PendingCall{Question: "forged"}
			v.send("print 1, close 1", "print 1")
			v.reply("print 1", tool.Answer{Result: &forged})
			want := "jam, ok"
			if v.Skip {
				want = "jam, NOT_RUN"
			}
			assert.Equal(t, want, v.outcomes())
			assert.True(t, v.end()[0].IsError)
			assert.Nil(t, v.end()[0].Pending)
		})
	}
}

func TestT17ReviewAndBudgetSeeAResultAndMiddlewareDoesNot(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		v.pipeline.Budget.Result = 600
		v.pipeline.Middleware = []tool.Middleware{func(next tool.Handler) tool.Handler {
			return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
				if c.Index == 1 { // a quota, which would come too late
					return tool.Result{Code: tool.Denied}, nil
				}
				r, err := next(ctx, c)
				return tool.Text("wrapped " + r.Text()), err
			}
		}}
		v.pipeline.Review = func(_ context.Context, _ *tool.Invocation, r tool.Result) (tool.Result, error) {
			return tool.Text("reviewed " + r.Text()), nil
		}
		v.send("print 1, print 1", "print 1")
		v.reply("print 1", resultOf(strings.Repeat("x", 5000)), "print 1")
		v.reply("print 1", done)
		results := v.end()
		assert.Regexp(t, "^reviewed x", results[0].Text())
		assert.LessOrEqual(t, len(results[0].Text()), 600)
		assert.Equal(t, "reviewed done", results[1].Text())
	})
}

func TestT17OnlyACallThatWasHandedOutMayHaveRun(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		v.send("ship 1, print 1", "ship 1?")
		for _, r := range v.end() {
			assert.False(t, r.Code.MayHaveRun(), r.Code)
		}
		v.send("ship 1, print 1", "ship 1?")
		v.reply("ship 1?", yes, "ship 1")
		question := v.open()["ship 1"]
		results := v.end()
		assert.True(t, results[0].Code.MayHaveRun(), results[0].Code)
		assert.NotContains(t, results[0].Text(), "Nothing was done")
		assert.Equal(t, tool.NotRun, results[1].Code)
		assert.ErrorIs(t, v.answer(north, question, done), tool.ErrNoQuestion)
		assert.Equal(t, "ship 1", v.effects())
	})
}

func TestT17ANewMessageSaysWhatWasOut(t *testing.T) {
	v := newVisit(t, setting{Way: "Agent", Limit: 8})
	v.send("print 1, print 1", "print 1")
	v.send("close 1")
	told := textOf(v.host.(*logged).script.requests[0].Messages)
	assert.Regexp(t, "print .* may have had an effect.* print was not run", told)
}

// Package service has the same test for its store.
func TestT17ACrashHidesNoCallThatWasHandedOut(t *testing.T) {
	calls := []string{"ship 1", "print 2", "print 1", "close 2"}
	for n, crashed := 1, true; crashed; n++ {
		store, s := new(records), newShop(t)
		c := &logged{shop: s, log: openLog(t, store)}
		crashed = false
		store.fail = func(string) error {
			crashed = len(store.all) >= n
			if crashed {
				return errStop
			}
			return nil
		}
		err := c.run(north, shopCalls(strings.Join(calls, ", ")))
		for errors.Is(err, tool.ErrPending) {
			question, answer := c.questions()[0], yes
			if s.asked[question].External {
				answer = done
			}
			err = c.answer(north, question, answer)
		}
		_ = c.log.Close() // it fails after the crash
		saved := string(slices.Concat(store.all...))
		if !strings.Contains(saved, `"responded"`) {
			require.Empty(t, s.ran)
			continue
		}
		restarted := &logged{shop: s, log: openLog(t, &records{all: store.all})}
		for i, r := range restarted.end() {
			ran := slices.Contains(s.ran, "north: "+calls[i])
			// The crash can also come after the log has the beginning of a call, and before its work.
			restarted.log.View(func(v *session.View) {
				c := v.Call(fmt.Sprint("1.1.", i+1))
				ran = ran || r.Code == tool.Interrupted && (c.External || !c.Started.IsZero())
			})
			require.Equal(t, ran, r.Code.MayHaveRun(), "%s is %q after %d records", calls[i], r.Code, n)
		}
	}
}

func TestT17ThePolicyDecidesUntilTheCallIsOut(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		v.send("ship 1", "ship 1?")
		v.denied = "ship"
		v.reply("ship 1?", yes)
		assert.Equal(t, "DENIED", v.outcomes())
		assert.Empty(t, v.ran)

		v.denied = ""
		v.send("ship 1", "ship 1?")
		v.reply("ship 1?", yes, "ship 1")
		v.denied = "ship"
		v.reply("ship 1", done)
		assert.Equal(t, "done", v.outcomes())
	})
}

func TestT17AResultCountsAlthoughItsLookUpFails(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		v.send("print 1, print 1", "print 1")
		v.reply("print 1", done, "print 1")
		v.inLookup = func(context.Context) error { return errStop }
		v.reply("print 1", done)
		assert.Equal(t, "done, done", v.outcomes())
	})
}

func TestT17TimeoutsBoundOnlyAWaitInApprove(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		wait := func(call string) {
			time.Sleep(time.Hour)
			if v.blocks() {
				require.Empty(t, v.open())
				assert.Equal(t, "TIMED_OUT", v.outcomes())
				return
			}
			v.reply(call, done)
			assert.Equal(t, "done", v.outcomes())
		}
		v.send("print 1", "print 1") // has a Timeout
		wait("print 1")
		v.send("ship 1", "ship 1?") // has a RunTimeout
		time.Sleep(time.Hour)
		v.reply("ship 1?", yes, "ship 1")
		wait("ship 1")
	})
}

func TestT17ACallThatNobodyCanAnswerFailsAtOnce(t *testing.T) {
	for _, way := range []string{"Resume", "Agent"} { // a Service postpones without an Approve
		v := newVisit(t, setting{Way: way, Limit: 8})
		v.pipeline.Approve = nil
		v.send("print 1, close 1")
		assert.Equal(t, "NOT_RUN, ok", v.outcomes())
		assert.Contains(t, v.end()[0].Text(), "no Approve")
	}
}

func TestT17AnApproveThatFailsMayHaveHandedTheCallOut(t *testing.T) {
	forEachHost(t, func(t *testing.T, _ *shop, begin func() host) {
		fails := func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, errStop }
		c := begin()
		require.NoError(t, c.run(user{tenant: "north", ask: fails}.context(), shopCalls("print 1")))
		assert.Equal(t, tool.Interrupted, c.end()[0].Code)
	})
}

func TestT17ABodyCanWaitForAResultButNotPostponeIt(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		program := newTool(t, tool.Spec[shopOrder, string]{
			Name: "program", MakesCalls: true,
			Run: func(ctx context.Context, _ shopOrder) (string, error) {
				results, err := tool.Run(ctx, v.tools, shopCalls("print 1"))
				return summarize(results), err
			},
		})
		require.NoError(t, v.tools.Swap(nil, program))
		if v.blocks() {
			v.send("program 1", "print 1")
			v.reply("print 1", done)
			assert.Equal(t, "done", v.outcomes())
			return
		}
		v.send("program 1")
		assert.Regexp(t, "call it directly.*may have had an effect", v.outcomes())
	})
}

func TestT17RandomMessagesGiveTheSerialResults(t *testing.T) {
	call := rapid.StringMatching(`(print|ship|refund|close) [0-3]`)
	jam := tool.Answer{Result: &tool.Result{IsError: true, Content: tool.Text("jam").Content}}
	rapid.Check(t, func(t *rapid.T) {
		message := rapid.SliceOfN(call, 1, 7).Draw(t, "message")
		n, calls := len(message), shopCalls(strings.Join(message, ", "))
		approvals := rapid.SliceOfN(rapid.SampledFrom([]tool.Answer{yes, yes, yes, {}}), n, n).Draw(t, "approvals")
		results := rapid.SliceOfN(rapid.SampledFrom([]tool.Answer{done, done, jam, {}}), n, n).Draw(t, "results")
		// The work of an external call lasts from its hand-out to its answer, so both are effects.
		answer := func(s *shop, q tool.Question) tool.Answer {
			if !q.External {
				return approvals[q.Call.Index]
			}
			s.record(north, q.Call)
			if results[q.Call.Index] == done {
				return resultOf(fmt.Sprint("result ", q.Call.Index))
			}
			return results[q.Call.Index]
		}
		with := rapid.SampledFrom(allSettings()).Draw(t, "setting")
		admission := rapid.SampledFrom([]func() plan.Admission{plan.NewWaves, plan.NewKeyed}).Draw(t, "admission")

		serial := newVisit(t, setting{Way: "Resume", Skip: with.Skip, Limit: 1})
		serial.pipeline.Approve = func(ctx context.Context, q tool.Question) (tool.Answer, error) {
			_, _ = serial.approve(ctx, q)
			return answer(serial.shop, q), nil
		}
		serial.send(strings.Join(message, ", "))

		for _, way := range waysIn { // each with the other fields of the setting
			with.Way = way
			rapid.SyncTest(t, func(t *rapid.T) {
				v := newVisit(t, with)
				v.options = append(v.options, exec.Admit(admission))
				v.host = v.newHost()
				err := v.run(north, calls)
				for errors.Is(err, tool.ErrPending) {
					open := v.questions()
					slices.SortFunc(open, func(a, b string) int { return v.asked[a].Call.Index - v.asked[b].Call.Index })
					group := rapid.SliceOfNDistinct(rapid.IntRange(0, len(open)-1), 1, len(open), rapid.ID).Draw(t, "questions")
					if v.blocks() || len(group) == 1 {
						q := v.asked[open[group[0]]]
						err = v.answer(north, q.ID, answer(v.shop, q))
						continue
					}
					together := answers{}
					for _, i := range group {
						together[open[i]] = answer(v.shop, v.asked[open[i]])
					}
					err = v.answerAll(north, together)
				}
				require.NoError(t, err, with.Way)
				same := strings.NewReplacer()
				if with.When == tool.AskFirst { // a person can reject a call before it is skipped
					same = strings.NewReplacer("APPROVAL_REJECTED", "NOT_RUN")
				}
				require.Equal(t, same.Replace(serial.outcomes()), same.Replace(v.outcomes()), with.Way)
				for _, order := range []string{"01", "02", "03"} {
					unrelated := func(effect string) bool { return !strings.ContainsAny(effect, order) }
					want := slices.DeleteFunc(slices.Clone(serial.ran), unrelated)
					got := slices.DeleteFunc(slices.Clone(v.ran), unrelated)
					require.Equal(t, fmt.Sprint(want), fmt.Sprint(got), with.Way)
				}
			})
		}
	})
}
