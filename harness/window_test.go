package harness_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/deadline"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A provider is a model with a window. It counts tokens in another way than the agent estimates.
type provider struct {
	window  int
	refusal error // nil: it cuts the input silently
	answer  func(step int, sent []session.Message) session.Message

	steps, overflows int
	last             []session.Message // that it has accepted
}

func tokens(messages []session.Message) int {
	n := 1500 // the instructions
	add := func(content []tool.Block) {
		for _, b := range content {
			if n += 30 + len(b.Text); b.File != nil {
				n += len(b.File.Data)
			}
		}
	}
	for _, m := range messages {
		add(m.Content)
		for _, c := range m.Calls {
			n += 30 + len(c.Arguments)
		}
		for _, r := range m.Results {
			add(r.Content)
		}
	}
	return n / 3
}

func (p *provider) model(_ context.Context, r harness.Request) (session.Message, error) {
	n := tokens(r.Messages)
	if n > p.window {
		if p.overflows++; p.refusal != nil {
			return session.Message{}, p.refusal
		}
	}
	p.steps++
	m := p.answer(p.steps, r.Messages)
	p.last, m.Usage = r.Messages, session.Usage{Input: min(n, p.window), Output: 10}
	return m, nil
}

// A page says how many bytes each part of a result has.
type page struct {
	Text, Note, Image int
	Padding           string
}

func (p page) call() tool.Call {
	return tool.Call{Name: "read", Arguments: fmt.Sprintf(`{"Text":%d,"Note":%d,"Image":%d,"Padding":%q}`,
		p.Text, p.Note, p.Image, p.Padding)}
}

func (p *provider) agent(t testing.TB, log *session.Log, window int) *harness.Agent {
	read := newTool(t, tool.Spec[page, tool.Result]{Name: "read", Run: func(_ context.Context, p page) (tool.Result, error) {
		r := tool.Text("begin" + strings.Repeat("café ", p.Text/6) + "end")
		if p.Note > 0 {
			r.Notes = []tool.Note{{Content: tool.Text(strings.Repeat("n", p.Note)).Content}}
		}
		if p.Image > 0 {
			r.Content = append(r.Content, tool.Block{File: &tool.File{MediaType: "image/png", Data: make([]byte, p.Image)}})
		}
		return r, nil
	}})
	a, err := harness.New(t.Context(), log, harness.Config{Model: p.model, Tools: newSet(t, read), Window: window})
	require.NoError(t, err)
	return a
}

func (p *provider) run(t testing.TB, window int) *session.Log {
	log := session.OpenMemory()
	answer, err := p.agent(t, log, window).Ask(t.Context(), "the task")
	require.NoError(t, err)
	require.Equal(t, "done", answer)
	return log
}

// reads returns answers that read pages in each of some steps.
func reads(steps int, pages ...page) func(int, []session.Message) session.Message {
	return func(step int, _ []session.Message) (m session.Message) {
		if step > steps {
			return says("done")
		}
		for _, p := range pages {
			m.Calls = append(m.Calls, p.call())
		}
		return m
	}
}

func requirePaired(t *testing.T, messages []session.Message) {
	var before session.Message
	for _, m := range messages {
		require.True(t, m.Role != before.Role && len(m.Results) == len(before.Calls))
		for i, r := range m.Results {
			require.True(t, r.ID == before.Calls[i].ID && utf8.ValidString(r.Content[0].Text))
		}
		before = m
	}
	require.Empty(t, before.Calls)
}

func TestThousandStepsWithAKill(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	p, cacheMisses := &provider{window: 32_000, refusal: harness.ErrTooLong}, 0
	memory := map[int]*runtime.MemStats{200: {}, 590: {}, 610: {}, 1000: {}}
	p.answer = func(step int, sent []session.Message) session.Message {
		if m := memory[step]; m != nil {
			runtime.ReadMemStats(m)
		}
		if n := len(p.last); n > 0 && (len(sent) < n || tokens(p.last) != tokens(sent[:n])) {
			cacheMisses++
			requirePaired(t, sent)
			require.Greater(t, len(sent[len(sent)-1].Results[0].Content[0].Text), 1500, "the newest result is whole")
		}
		return reads(1000, page{Text: 1500})(step, sent)
	}
	killed := errors.New("killed")
	store := &records{fail: func(record string) error {
		if strings.Contains(record, `"type":"settled","at":"1.600.1"`) {
			return killed
		}
		return nil
	}}
	_, err := p.agent(t, openLog(t, store), 0).Ask(t.Context(), "the task")
	require.ErrorIs(t, err, killed)

	log := openLog(t, &records{all: store.all})
	assert.Equal(t, p.last, log.Messages(), "the conversation follows from the log")
	answer, err := p.agent(t, log, 0).Ask(t.Context(), "go on")
	require.NoError(t, err)
	assert.Equal(t, "done", answer)
	assert.Regexp(t, `^the task\n\[600 of your steps are left out.*\ngo on\n\[\d+ more left out`, p.last[0].Text())
	assert.Equal(t, p.overflows, cacheMisses)
	assert.Less(t, cacheMisses, 40)
	early, late := memory[590].Mallocs-memory[200].Mallocs, memory[1000].Mallocs-memory[610].Mallocs
	assert.Less(t, late, early*5/4, "late steps cost no more than early ones")
	t.Logf("%d cuts; %d allocations early, %d late", p.overflows, early, late)
	log.View(func(v *session.View) {
		assert.Len(t, v.Notices, p.overflows)
		assert.Len(t, v.Call("1.1.1").Result.Text(), 1508, "the log keeps everything")
		assert.Equal(t, 10*1001, v.Usage.Output)
	})
}

func TestResultsGoBeforeSteps(t *testing.T) {
	p := &provider{window: 8000, answer: reads(8, page{Text: 3000})}
	p.refusal = errors.New("400: prompt is too long: 8734 tokens > 8000 maximum")
	p.run(t, 0)
	require.Len(t, p.last, 17)
	assert.Contains(t, p.last[2].Results[0].Content[0].Text, "This result is left out")
	assert.Len(t, p.last[14].Results[0].Content[0].Text, 3008)
}

func TestNewestStepAloneIsTooLarge(t *testing.T) {
	for want, large := range map[string]page{
		`beginend begincaf.+\n\[\d+ bytes are left out.*\n.+end$`: {Text: 100_000},
		`n\n\[\d+ bytes are left out`:                             {Note: 100_000},
		`Files are left out`:                                      {Image: 100_000},
		`the task \[1 of your steps`:                              {Padding: strings.Repeat("x", 100_000)},
	} {
		p := &provider{window: 4000, refusal: harness.ErrTooLong, answer: reads(1, page{}, large)}
		p.run(t, 0)
		assert.Regexp(t, want, strings.Join(conversation(p.last), "\n"))
		assert.Less(t, p.overflows, 6)
	}
}

func TestSessionsOfAnyShapeFinish(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		size := func() int { return random.IntN(1 << random.IntN(14)) }
		p := &provider{window: 700 + size(), refusal: harness.ErrTooLong}
		p.answer = func(step int, sent []session.Message) session.Message {
			requirePaired(t, sent)
			require.Equal(t, "the task", sent[0].Content[0].Text)
			return reads(15, page{size(), size(), size(), strings.Repeat("x", size())}, page{Text: size()})(step, sent)
		}
		p.run(t, int(seed%2)*p.window)
	}
}

func TestCutsThatDoNotHelpAreUndone(t *testing.T) {
	p := &provider{window: 4000, refusal: errors.New("context_length_exceeded"), answer: reads(3, page{Text: 1000})}
	log := p.run(t, 0)
	before := log.Messages()
	_, err := p.agent(t, log, 0).Ask(t.Context(), strings.Repeat("word ", 4000))
	require.ErrorIs(t, err, harness.ErrTooLong)
	assert.ErrorIs(t, err, p.refusal)
	assert.Equal(t, before, log.Messages()[:len(before)])
}

func TestServerThatCutsSilently(t *testing.T) {
	p := &provider{window: 4096, answer: reads(20, page{Text: 2000})}
	assert.Equal(t, []string{"warned 1.11"}, story(t, p.run(t, 0), session.Warned, session.Shortened))

	p = &provider{window: 4096, answer: reads(20, page{Text: 2000})}
	assert.Empty(t, story(t, p.run(t, 4096), session.Warned))
	assert.Zero(t, p.overflows, "with a Window, it gets nothing to cut")
}

// The early steps are 201 to 600, when the window has filled, and the late ones are the last 400.
func BenchmarkLateSteps(b *testing.B) {
	for _, steps := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(steps), func(b *testing.B) {
			if testing.Short() && steps > 1000 {
				b.Skip("takes long")
			}
			var early, late time.Duration
			for b.Loop() {
				var at []time.Time
				p := &provider{window: 32_000, refusal: harness.ErrTooLong}
				p.answer = func(step int, sent []session.Message) session.Message {
					at = append(at, time.Now())
					return reads(steps, page{Text: 1500})(step, sent)
				}
				p.run(b, 0)
				early += at[600].Sub(at[200])
				late += at[steps].Sub(at[steps-400])
			}
			b.ReportMetric(float64(late)/float64(early), "late/early")
		})
	}
}

func TestADeadlineKeepsAFailureThatReadsLikeAnExcessLength(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model := func(ctx context.Context, r harness.Request) (session.Message, error) {
			if len(r.Messages) == 1 { // so that there is something to cut
				return session.Message{Content: tool.Text(strings.Repeat("Yes. ", 5000)).Content}, nil
			}
			<-ctx.Done()
			return session.Message{}, deadline.Cause(ctx, errors.New("429: prompt is too long for your quota"))
		}
		agent, err := harness.New(t.Context(), session.OpenMemory(), harness.Config{Model: model})
		require.NoError(t, err)
		_, err = agent.Ask(t.Context(), "Well?")
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err = agent.Ask(ctx, "Go on.")
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.ErrorContains(t, err, "your quota")
	})
}

func TestTheDeadlineOfOneModelDoesNotHideTheCauseOfTheTurn(t *testing.T) {
	withFallback := func(ctx context.Context, _ harness.Request) (session.Message, error) {
		first, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		<-ctx.Done()
		busy := errors.New("429")
		return session.Message{}, errors.Join(deadline.Cause(first, busy), deadline.Cause(ctx, busy))
	}
	for _, cause := range []error{context.Canceled, errStop} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			time.AfterFunc(time.Minute, func() { cancel(cause) })
			agent, err := harness.New(ctx, session.OpenMemory(), harness.Config{Model: withFallback})
			require.NoError(t, err)
			_, err = agent.Ask(ctx, "Well?")
			assert.ErrorIs(t, err, cause)
			assert.NotErrorIs(t, err, context.DeadlineExceeded)
		})
	}
}
