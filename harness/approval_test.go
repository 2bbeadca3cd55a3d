package harness_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

var yes = tool.Answer{Allow: true}

func later(context.Context, tool.Question) (tool.Answer, error) {
	return tool.Answer{}, tool.ErrPending
}

// A ledger is what outlives the processes of a service: its data, and the log of one session.
// The tools add and refund append the call's ID to a key, and get reads it. Refunds need approval.
type ledger struct {
	t      require.TestingT
	config harness.Config
	store  *records
	log    *session.Log // of the last restart

	mu      sync.Mutex
	entries map[string][]string
}

type ledgerKey struct{ Key string }

// newLedger takes the messages of the model, such as "refund a, get a".
func newLedger(t require.TestingT, messages ...string) *ledger {
	l := &ledger{t: t, store: new(records), entries: map[string][]string{}}
	l.config = harness.Config{
		Tools:    newSet(t, l.tool("add", plan.Writes), l.tool("refund", plan.Writes), l.tool("get", plan.Reads)),
		Pipeline: &tool.Pipeline{Policy: askAbout("refund"), Approve: later},
		Domain:   exec.NewDomain(),
	}
	l.config.Model = func(_ context.Context, r harness.Request) (m session.Message, _ error) {
		step := strings.Count(textOf(r.Messages), "assistant:")
		if step >= len(messages) {
			return says("done"), nil
		}
		for i, call := range strings.Split(messages[step], ", ") {
			name, key, _ := strings.Cut(call, " ")
			id := fmt.Sprintf("%d.%d", step+1, i+1)
			m.Calls = append(m.Calls, tool.Call{ID: id, Name: name, Arguments: fmt.Sprintf(`{"Key":%q}`, key)})
		}
		return m, nil
	}
	return l
}

func (l *ledger) tool(name string, claim func(...string) plan.Call) *tool.Tool {
	return newTool(l.t, tool.Spec[ledgerKey, tool.Result]{
		Name:     name,
		Classify: func(in ledgerKey) (plan.Call, error) { return claim(strings.Split(in.Key, "")...), nil },
		Run: func(ctx context.Context, in ledgerKey) (tool.Result, error) {
			l.mu.Lock()
			defer l.mu.Unlock()
			id := tool.InvocationOf(ctx).Call.ID
			text := ""
			for key := range strings.SplitSeq(in.Key, "") {
				if name != "get" {
					l.entries[key] = append(l.entries[key], id)
				}
				text += fmt.Sprint(l.entries[key])
			}
			r := tool.Text(text)
			r.Notes = []tool.Note{{Content: tool.Text(id).Content}}
			return r, nil
		},
	})
}

// restart returns the agent of a new process, which knows only what was saved.
func (l *ledger) restart() *harness.Agent {
	l.store = &records{all: slices.Clone(l.store.all)}
	l.log = openLog(l.t, l.store)
	return l.agent()
}

func (l *ledger) agent() *harness.Agent {
	agent, err := harness.New(context.Background(), l.log, l.config)
	require.NoError(l.t, err)
	return agent
}

func (l *ledger) questions() (open []session.Question) {
	l.log.View(func(v *session.View) { open = v.Questions() })
	return open
}

// pause runs a turn until it pauses, and returns the ID of the first question.
func (l *ledger) pause() string {
	_, err := l.restart().Ask(context.Background(), "go")
	require.ErrorIs(l.t, err, tool.ErrPending)
	return l.questions()[0].ID
}

func TestH12RestartAtEveryQuestion(t *testing.T) {
	call := rapid.StringMatching(`(add|refund|get|unknown) (a|b|c|ab|bc)`)
	message := rapid.Map(rapid.SliceOfN(call, 1, 6), func(calls []string) string { return strings.Join(calls, ", ") })
	rapid.Check(t, func(t *rapid.T) {
		messages := rapid.SliceOfN(message, 1, 3).Draw(t, "messages")
		rejected := rapid.SliceOf(rapid.StringMatching(`[1-3]\.[1-6]`)).Draw(t, "rejected")
		skip := rapid.Bool().Draw(t, "skipDependents")
		askWhen := rapid.SampledFrom([]tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst}).Draw(t, "askWhen")
		always := rapid.Bool().Draw(t, "always")
		decide := func(c tool.Call) tool.Answer {
			if always { // mixed with rejections, the order of the answers would matter
				return tool.Answer{Allow: true, Session: true}
			}
			return tool.Answer{Allow: !slices.Contains(rejected, c.ID), Text: "not " + c.ID}
		}

		serial := newLedger(t, messages...)
		serial.config.Limit = 1
		serial.config.Pipeline.SkipDependents = skip
		serial.config.Pipeline.Approve = func(_ context.Context, q tool.Question) (tool.Answer, error) {
			return decide(q.Call.Call), nil
		}
		_, err := serial.restart().Ask(t.Context(), "go")
		require.NoError(t, err)

		late := newLedger(t, messages...)
		late.config.Limit = rapid.IntRange(0, 2).Draw(t, "limit")
		late.config.Pipeline.SkipDependents = skip
		late.config.Pipeline.AskWhen = askWhen
		if rapid.Bool().Draw(t, "keyed") {
			late.config.Admission = plan.NewKeyed
		}
		_, err = late.restart().Ask(t.Context(), "go")
		for err != nil {
			require.ErrorIs(t, err, tool.ErrPending)
			agent := late.restart()
			open := late.questions()
			q := open[rapid.IntRange(0, len(open)-1).Draw(t, "question")]
			_, err = agent.Answer(t.Context(), q.ID, decide(q.Call))
			_, again := late.restart().Answer(t.Context(), q.ID, yes)
			require.ErrorIs(t, again, tool.ErrNoQuestion)
		}
		require.Equal(t, serial.entries, late.entries)
		if skip && askWhen == tool.AskFirst {
			return // it also asks about calls that are skipped later, and the model reads those answers
		}
		require.Equal(t, conversation(serial.log.Messages()), conversation(late.log.Messages()))
	})
}

func TestH12CrashAtEveryEvent(t *testing.T) {
	for saved, crashed := 0, true; crashed; saved++ {
		l := newLedger(t, "refund a, add b, add a, refund c, get b")
		agent := l.restart()
		left := saved
		l.store.fail = func(string) error {
			left--
			if left < 0 {
				return errStop
			}
			return nil
		}
		var answered []string
		_, _ = agent.Ask(t.Context(), "go") // the log reports the crash
		for l.log.Sync() == nil && len(l.questions()) > 0 {
			id := l.questions()[0].ID
			answered = append(answered, id)
			_, _ = agent.Answer(t.Context(), id, yes)
		}
		crashed = l.log.Sync() != nil

		agent = l.restart()
		for _, id := range answered { // the client sends its answers again
			_, _ = agent.Answer(t.Context(), id, yes)
		}
		_, _ = agent.Ask(t.Context(), "go on")
		agent.Cancel(nil)
		requirePaired(t, l.log.Messages())
		ran := slices.Concat(l.entries["a"], l.entries["b"], l.entries["c"])
		assert.Len(t, slices.Compact(slices.Sorted(slices.Values(ran))), len(ran), "after %d events", saved)
		l.log.View(func(v *session.View) {
			require.Nil(t, v.CurrentTurn())
			for _, c := range v.Turns[0].Steps[0].Calls {
				assert.NotEqual(t, tool.Pending, c.Result.Code)
				if c.Name != "get" && c.Result.Code != tool.Interrupted {
					assert.Equal(t, c.Result.Code == "", slices.Contains(ran, c.ID), "%s after %d events", c.At, saved)
				}
			}
		})
	}
}

func TestH12TwoReplicasGetTheAnswer(t *testing.T) {
	l := newLedger(t, "refund a", "refund a")
	id := l.pause()
	stale := l.restart()
	l.store.fail = func(string) error { return session.ErrLocked } // the next replica is the writer
	leader := l.restart()

	errs := make(chan error, 3)
	for _, agent := range []*harness.Agent{stale, leader, leader} {
		go func() {
			_, err := agent.Answer(t.Context(), id, yes)
			errs <- err
		}()
	}
	all := fmt.Errorf("%w, %w, %w", <-errs, <-errs, <-errs)
	assert.ErrorIs(t, all, session.ErrLocked)
	assert.ErrorIs(t, all, tool.ErrNoQuestion)
	assert.ErrorIs(t, all, tool.ErrPending)
	assert.Equal(t, []string{"1.1"}, l.entries["a"], "an equal refund needs its own answer")
}

func TestNewMessageOrCancelClosesQuestions(t *testing.T) {
	for name, interrupt := range map[string]func(*testing.T, *harness.Agent){
		"cancel": func(_ *testing.T, agent *harness.Agent) { agent.Cancel(errStop) },
		"message": func(t *testing.T, agent *harness.Agent) {
			_, err := agent.Ask(t.Context(), "never mind")
			require.NoError(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t, "refund a, add b, add a")
			id := l.pause()
			interrupt(t, l.restart())
			assert.Equal(t, []string{"1.1.1 APPROVAL_UNAVAILABLE", "1.1.2", "1.1.3 NOT_RUN"}, codes(l.log))
			assert.Equal(t, "ended 1 cancelled", story(t, l.log, session.Ended)[0])
			_, err := l.restart().Answer(t.Context(), id, yes)
			assert.ErrorIs(t, err, tool.ErrNoQuestion)
			assert.Empty(t, l.entries["a"])
		})
	}
}

func TestCancelWhileAnUnrelatedCallRuns(t *testing.T) {
	l := newLedger(t, "refund a, add b")
	var agent *harness.Agent
	l.config.Pipeline.Observe = func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Committed && e.Result.Code == tool.Pending {
			agent.Cancel(errStop)
		}
		return nil
	}
	agent = l.restart()
	_, err := agent.Ask(t.Context(), "go")
	require.ErrorIs(t, err, errStop)
	assert.Empty(t, l.questions())
	assert.Equal(t, "1.1.1 APPROVAL_UNAVAILABLE", codes(l.log)[0])
}

func TestCancelDuringAnAnswerClosesTheOtherQuestions(t *testing.T) {
	l := newLedger(t, "refund a, refund b, add ab")
	id := l.pause()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	l.config.Pipeline.Observe = func(context.Context, tool.Event) error {
		cancel()
		return nil
	}
	_, err := l.restart().Answer(ctx, id, tool.Answer{Text: "offer a voucher"})
	require.ErrorIs(t, err, context.Canceled)
	assert.Empty(t, l.questions())
	assert.Empty(t, l.entries)
	assert.NotRegexp(t, "PENDING|open", codes(l.log))
	assert.Contains(t, textOf(l.log.Messages()), "offer a voucher")
}

func TestWhatLeavesAQuestionOpen(t *testing.T) {
	l := newLedger(t, "refund a")
	id := l.pause()
	saved := len(l.store.all)
	agent := l.restart()

	_, err := agent.Continue(t.Context())
	assert.ErrorIs(t, err, tool.ErrPending)
	assert.ErrorIs(t, agent.Steer("hurry"), harness.ErrNoTurn)
	assert.ErrorIs(t, agent.CancelCall("1.1.1", nil), tool.ErrPending)
	_, err = agent.Answer(t.Context(), "", yes)
	assert.ErrorIs(t, err, tool.ErrNoQuestion)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = agent.Answer(cancelled, id, yes)
	assert.ErrorIs(t, err, context.Canceled)
	l.config.Options = []exec.Option{exec.Tenant(func(context.Context) (string, error) { return "", errStop })}
	_, err = l.agent().Answer(t.Context(), id, yes)
	assert.ErrorIs(t, err, errStop)
	require.NoError(t, l.log.Sync())
	assert.Len(t, l.store.all, saved)
	assert.Equal(t, "user: go", textOf(l.log.Messages()), "no model sees a placeholder")

	require.NoError(t, agent.Note("thank you"))
	_, err = agent.Answer(t.Context(), id, yes)
	require.NoError(t, err)
	assert.Contains(t, textOf(l.log.Messages()), "thank you")
}

func TestPolicyDecidesAgainAfterAPause(t *testing.T) {
	l := newLedger(t, "refund a")
	id := l.pause()
	l.config.Pipeline.Policy = func(context.Context, *tool.Invocation) (tool.Verdict, error) {
		return tool.Verdict{Action: tool.Deny}, nil
	}
	_, err := l.restart().Answer(t.Context(), id, yes)
	require.NoError(t, err)
	assert.Equal(t, []string{"1.1.1 DENIED"}, codes(l.log))
}

func TestLimitsOfATurnHoldAcrossAPause(t *testing.T) {
	for _, limits := range [][2]int{{2, 0}, {0, 2}} {
		l := newLedger(t, "unknown a", "refund a")
		l.config.MaxSteps, l.config.MaxFailures = limits[0], limits[1]
		id := l.pause()
		_, err := l.restart().Answer(t.Context(), id, tool.Answer{})
		assert.ErrorIs(t, err, harness.ErrLimit)
	}
}

func TestDamageAfterAPauseClosesQuestions(t *testing.T) {
	l := newLedger(t, "refund a")
	id := l.pause()
	text := ""
	for _, record := range l.store.all {
		text += string(record) + "\n"
	}
	path := filepath.Join(t.TempDir(), "log.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(text+"\x00\x00\x00\x00\"at\":\"1.1.1\"}\n"), 0o600))
	var err error
	l.log, err = session.Open(path)
	require.NoError(t, err)
	defer l.log.Close()
	_, err = l.agent().Answer(t.Context(), id, yes)
	assert.ErrorIs(t, err, tool.ErrNoQuestion)
	assert.Equal(t, []string{"1.1.1 INTERRUPTED"}, codes(l.log))
}

// A question can be open while the service is upgraded.
func TestStoredQuestionCanBeAnswered(t *testing.T) {
	stored, err := os.ReadFile("session/testdata/v2-paused.jsonl")
	require.NoError(t, err)
	l := newLedger(t)
	l.store.all = slices.Collect(bytes.Lines(stored))
	agent := l.restart()
	_, err = agent.Answer(t.Context(), l.questions()[0].ID, yes)
	require.NoError(t, err)
	assert.Equal(t, map[string][]string{"a": {"1.1", "1.3"}}, l.entries)
}

func TestLateRefusalReachesTheModelWhateverThePolicySays(t *testing.T) {
	for _, action := range []tool.Action{tool.Ask, tool.Allow, tool.Deny, tool.Fail} {
		l := newLedger(t, "refund a")
		id := l.pause()
		l.config.Pipeline.Policy = func(context.Context, *tool.Invocation) (tool.Verdict, error) {
			return tool.Verdict{Action: action}, nil
		}
		_, err := l.restart().Answer(t.Context(), id, tool.Answer{Text: "offer a voucher"})
		require.NoError(t, err)
		assert.Empty(t, l.entries)
		assert.Equal(t, 1, strings.Count(textOf(l.log.Messages()), "offer a voucher"), "action %d", action)
		assert.Len(t, story(t, l.log, session.Answered), 1, "action %d", action)
	}
}

func TestInnerCallDoesNotPauseTheOuterTurn(t *testing.T) {
	inner := newLedger(t, "refund a")
	delegate := newTool(t, tool.Spec[none, string]{
		Name: "delegate", MakesCalls: true,
		Run: func(ctx context.Context, _ none) (string, error) { return inner.restart().Ask(ctx, "go") },
	})
	config := inner.config
	config.Model = nil
	config.Tools = newSet(t, delegate, silentProgram(t, free(t, "refund", takes(0))))
	agent, log, _ := newAgent(t, config, calls("program", "delegate"))
	_, err := agent.Ask(t.Context(), "go")
	require.NoError(t, err)
	log.View(func(v *session.View) {
		assert.Contains(t, v.Call("1.1.2").Result.Text(), "waits for an approval")
		assert.Equal(t, tool.ApprovalUnavailable, v.Call("1.1.1.1").Result.Code)
	})

	agent = inner.restart()
	_, err = agent.Answer(t.Context(), inner.questions()[0].ID, yes)
	require.NoError(t, err)
	assert.Len(t, inner.entries["a"], 1)
}
