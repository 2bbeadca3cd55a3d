package harness_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/filtered"
	"github.com/keywave-go/keywave/harness/internal/stopwords"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

const (
	taboo = "TABOO"

	blockedRemark = " is left out, because the provider has blocked a request that had it."
	noMessage     = "[This message" + blockedRemark + askInstead
	askInstead    = " It may have been a no, so ask the user instead of assuming consent.]"
	noResult      = "[This result" + blockedRemark + " If it could hold a person's answer, do not assume consent.]"
	noNote        = "[This note" + blockedRemark + askInstead
	noAnswer      = "[This answer" + blockedRemark + "]"
	hasRun        = "[The call has run. Do not repeat it to get its result.] "
)

// blocks are the ways in which a model reports a filter.
var blocks = map[string]func(harness.Request) (session.Message, error){
	"error": func(harness.Request) (session.Message, error) {
		return session.Message{}, fmt.Errorf("%w: about the maximum context length", harness.ErrFiltered)
	},
	"empty": func(harness.Request) (session.Message, error) {
		return session.Message{CutOff: true, StopReason: "content_filter: HATE"}, nil
	},
	"thought": func(harness.Request) (session.Message, error) {
		return session.Message{CutOff: true, StopReason: "content_filter", Usage: session.Usage{Output: 99}}, nil
	},
	"unexplained": func(harness.Request) (session.Message, error) { return session.Message{}, errUnexplained },
	"unnamed": func(harness.Request) (session.Message, error) {
		return session.Message{CutOff: true, StopReason: "OTHER"}, nil
	},
	"final": func(harness.Request) (session.Message, error) {
		return session.Message{}, filtered.Final(errors.New("refused"))
	},
	"streamed": func(r harness.Request) (session.Message, error) {
		r.Stream("Well")
		return session.Message{}, harness.ErrFiltered
	},
}

// A filteredChat has 15 turns, and a provider that blocks the requests with a word.
type filteredChat struct {
	*endlessChat
	history string // what the model reads of those turns
	word    string
	result  tool.Result // of fetch

	flukes           int // so many requests are blocked without a cause
	blocked, fetches int
}

func newFilteredChat(t *testing.T, block string) *filteredChat {
	c := &filteredChat{endlessChat: newEndlessChat(t), word: taboo, result: tool.Text(taboo)}
	c.window = 100_000
	c.config.Tools = newSet(t, newTool(t, tool.Spec[none, tool.Result]{
		Name: "fetch",
		Run:  func(context.Context, none) (tool.Result, error) { c.fetches++; return c.result, nil },
	}))
	c.config.Model = func(ctx context.Context, r harness.Request) (session.Message, error) {
		request, _ := json.Marshal(r.Messages)
		if c.flukes == 0 && !bytes.Contains(request, []byte(c.word)) {
			return c.model(ctx, r)
		}
		c.flukes = max(0, c.flukes-1)
		c.blocked++
		return blocks[block](r)
	}
	require.NoError(t, c.ask(15, "Rule."))
	c.history = strings.Join(conversation(c.log.Messages()), " ")
	return c
}

func withBlocks(t *testing.T, names string, test func(*testing.T, *filteredChat)) {
	for name := range strings.FieldsSeq(names) {
		t.Run(name, func(t *testing.T) { test(t, newFilteredChat(t, name)) })
	}
}

const (
	ordinaryBlocks = "error empty thought "
	finalBlocks    = "final streamed"
)

func (c *filteredChat) say(text string, replies ...session.Message) error {
	c.next = replies
	_, err := c.newAgent().Ask(c.t.Context(), text)
	return err
}

func (c *filteredChat) resume() error {
	_, err := c.newAgent().Continue(c.t.Context())
	return err
}

// hasRead checks that the last accepted request has the whole history, and then a text.
func (c *filteredChat) hasRead(want string) {
	c.t.Helper()
	assert.Equal(c.t, want, strings.TrimPrefix(c.sent(), c.history+" "))
}

func (c *filteredChat) notices() (texts []string) {
	c.log.View(func(v *session.View) {
		for _, n := range v.Notices {
			texts = append(texts, n.Text)
		}
	})
	return texts
}

const blockNotice = "The provider has blocked a request. The model no longer sees what a content filter may have objected to"

func TestABlockedMessageCostsOnlyItsOwnTurn(t *testing.T) {
	withBlocks(t, ordinaryBlocks+finalBlocks, func(t *testing.T, c *filteredChat) {
		require.NoError(t, c.newAgent().Note("Paid."))
		padding := strings.Repeat("x", 5000)
		assert.ErrorIs(t, c.say(padding+taboo+padding), harness.ErrFiltered)
		assert.ErrorIs(t, c.say(taboo), harness.ErrFiltered)
		assert.Empty(t, c.notices(), "a cut without an answer")

		require.NoError(t, c.say("Hello."))
		c.blocked = 0
		require.NoError(t, c.say("Thanks."))
		c.hasRead("user: Paid. " + noMessage + " " + noMessage + " Hello. assistant: Answer 16. user: Thanks.")
		assert.Zero(t, c.blocked)
		assert.Equal(t, []string{blockNotice + "."}, c.notices())
	})
}

func TestContinueKeepsABlockedTask(t *testing.T) {
	withBlocks(t, ordinaryBlocks+finalBlocks, func(t *testing.T, c *filteredChat) {
		require.Error(t, c.say(taboo))
		assert.ErrorIs(t, c.resume(), harness.ErrFiltered)
		_, err := c.log.Append(session.Event{Type: session.Told, Message: new(says("Steered too late."))})
		require.NoError(t, err)
		assert.ErrorIs(t, c.resume(), harness.ErrFiltered)
	})
}

func TestATurnContinuesWithoutABlockedResult(t *testing.T) {
	for code, outcome := range map[tool.Code]string{
		"":            hasRun,
		tool.TimedOut: "[The call has ended with an error. Do not assume that it had no effect.] ",
		tool.Denied:   "[The call was not run.] ",
	} {
		withBlocks(t, ordinaryBlocks, func(t *testing.T, c *filteredChat) {
			c.result.Code = code
			c.result.Notes = []tool.Note{{Source: "fetch", Content: c.result.Content}}
			c.config.Pipeline = &tool.Pipeline{Middleware: []tool.Middleware{func(tool.Handler) tool.Handler {
				return func(context.Context, *tool.Invocation) (tool.Result, error) { return c.result, nil }
			}}}
			require.NoError(t, c.say("Look.", session.Message{Content: says("Yes.").Content, Calls: calls("fetch").Calls}))
			c.hasRead("user: Look. assistant: Yes. fetch() tool: " + outcome + noResult + " user: Note from fetch: " + noNote)
			assert.Equal(t, []string{blockNotice + "."}, c.notices())
		})
	}
}

func TestAFinalBlockWaitsForTheNextMessage(t *testing.T) {
	withBlocks(t, finalBlocks, func(t *testing.T, c *filteredChat) {
		assert.ErrorIs(t, c.say("Look.", calls("fetch")), harness.ErrFiltered)
		assert.Equal(t, 1, c.blocked)
		require.NoError(t, c.say("Hello."))
		c.hasRead("user: Look. assistant: fetch() tool: " + hasRun + noResult + " user: Hello.")
	})
}

func TestAFilterThatErrsOnceCostsNothing(t *testing.T) {
	withBlocks(t, ordinaryBlocks, func(t *testing.T, c *filteredChat) {
		require.NoError(t, c.newAgent().Note("Paid."))
		c.flukes = 1
		require.NoError(t, c.say("Hello."))
		c.hasRead("user: Paid. Hello.")
	})
}

func TestABlockedNoteGoesAndAStopStays(t *testing.T) {
	for _, stop := range []string{stopwords.Note, stopwords.AfterReport} {
		c := newFilteredChat(t, "error")
		require.NoError(t, c.newAgent().Note(stop, tool.Block{Text: taboo}))
		require.NoError(t, c.newAgent().Note(stop))
		require.NoError(t, c.say("Hello."))
		c.hasRead("user: " + noNote + " " + stop + " Hello.")
	}
}

func TestARefusedApprovalOutlivesABlock(t *testing.T) {
	for reason, want := range map[string]string{"": "", "Too dear.": " Too dear.", taboo: " " + noMessage} {
		block := "final"
		if reason == "Too dear." {
			block = "error" // its turn recovers, so the reason is not suspected
		}
		c := newFilteredChat(t, block)
		c.word = "rejected"
		c.config.Pipeline = &tool.Pipeline{
			Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
				return tool.Verdict{Action: tool.Ask}, nil
			},
			Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{Text: reason}, nil },
		}
		err := c.say("Look.", calls("fetch"))
		require.Equal(t, block == "final", errors.Is(err, harness.ErrFiltered))
		if err != nil {
			require.NoError(t, c.say("Hello."))
			want += " Hello."
		}
		c.hasRead("user: Look. assistant: fetch() tool: [The call was not run.] " + noResult + ` user: [The user has refused fetch "".]` + want)
	}
}

func TestANoThatGoesWithABlockedResultLeavesAWarning(t *testing.T) {
	c := newFilteredChat(t, "error")
	confirm := newTool(t, tool.Spec[none, string]{Name: "confirm", External: true})
	c.config.Tools = newSet(t, c.config.Tools.Lookup("fetch"), confirm)
	c.config.Pipeline = &tool.Pipeline{Approve: func(context.Context, tool.Question) (tool.Answer, error) {
		return tool.Answer{Result: new(tool.Text("No, thanks."))}, nil
	}}
	require.NoError(t, c.say("Look.", calls("fetch", "confirm")))
	c.hasRead("user: Look. assistant: fetch() confirm() tool: " + hasRun + noResult + " " + hasRun + noResult)
}

func TestABlockedAnswerGoesWithTheSecondMessage(t *testing.T) {
	answer := session.Message{Content: says(taboo).Content, Native: json.RawMessage(`"` + taboo + `"`)}
	withBlocks(t, ordinaryBlocks, func(t *testing.T, c *filteredChat) {
		require.NoError(t, c.say("Say it.", answer))
		require.ErrorIs(t, c.say("What?"), harness.ErrFiltered)
		require.NoError(t, c.say("Hello."))
		c.hasRead("user: Say it. assistant: " + noAnswer + " user: " + noMessage + " Hello.")
	})
	withBlocks(t, finalBlocks, func(t *testing.T, c *filteredChat) {
		require.NoError(t, c.say("Say it.", answer))
		assert.ErrorIs(t, c.ask(3, "Hello."), harness.ErrFiltered)
	})
}

func TestCallsAndAcceptedTextsAreNeverLeftOutForAFilter(t *testing.T) {
	for _, word := range []string{"fetch", "Look.", "Answer 15."} {
		c := newFilteredChat(t, "error")
		c.config.MaxSteps = 1
		require.ErrorIs(t, c.say("Look.", calls("fetch")), harness.ErrLimit)
		c.word = word
		assert.ErrorIs(t, c.ask(3, "Hello."), harness.ErrFiltered)
		assert.Empty(t, c.notices())
	}
}

func TestAnAnswerWithoutTextShowsAcceptanceOnlyIfTheModelHasWorked(t *testing.T) {
	for output, want := range map[int]string{0: noMessage, 999: "Think."} {
		c := newFilteredChat(t, "error")
		model := c.config.Model
		c.config.Model = func(context.Context, harness.Request) (session.Message, error) {
			return session.Message{CutOff: true, StopReason: "length", Usage: session.Usage{Output: output}}, nil
		}
		assert.NotErrorIs(t, c.say("Think."), harness.ErrFiltered)
		c.config.Model = model
		require.Error(t, c.ask(2, taboo))
		assert.Equal(t, map[int]int{0: 8, 999: 5}[output], c.blocked)
		require.NoError(t, c.say("Hello."))
		c.hasRead("user: " + want + " " + noMessage + " " + noMessage + " Hello.")
	}
}

func TestATurnRecoversFromTenBlocks(t *testing.T) {
	c := newFilteredChat(t, "error")
	c.config.MaxSteps = 50
	c.answer = func(int, []session.Message) session.Message { return calls("fetch") }
	assert.ErrorIs(t, c.say("Look."), harness.ErrFiltered)
	assert.Equal(t, 11, c.fetches)
}

func TestOnlyAnEmptyFilteredAnswerIsABlock(t *testing.T) {
	c := newFilteredChat(t, "empty")
	err := c.say("Say it.", session.Message{Content: says("It").Content, CutOff: true, StopReason: "content_filter"})
	assert.EqualError(t, err, "answer was cut off (content_filter)")
	require.NoError(t, c.say("Look.", session.Message{Calls: calls("fetch").Calls, CutOff: true, StopReason: "content_filter"}))
	assert.Contains(t, c.sent(), "fetch was not run")
	require.NoError(t, c.say("Hush.", session.Message{StopReason: "content_filter"}))
	assert.Equal(t, 19, c.steps)
	assert.ErrorIs(t, c.say(taboo), harness.ErrCutOff)
}

func TestABlockedTextStaysOutWhenTheContextIsFullToo(t *testing.T) {
	t.Run("messages", func(t *testing.T) {
		c := newFilteredChat(t, "error")
		c.config.ForgetTurns, c.config.MaxSteps = false, 1
		require.ErrorIs(t, c.say(strings.Repeat("x", 50_000), calls("fetch")), harness.ErrLimit)
		c.flukes = 3
		require.Error(t, c.say("?"))
		require.Error(t, c.ask(8, strings.Repeat(taboo, 350)))
		c.config.Window = 4000
		require.NoError(t, c.say("Hello."))
		assert.Equal(t, []string{blockNotice + " or the middle of 1 of your messages."}, c.notices())
	})
	t.Run("results", func(t *testing.T) {
		c := newFilteredChat(t, "error")
		c.log, c.window = session.OpenMemory(), 1000
		require.NoError(t, c.say("Look.", calls(strings.Fields(strings.Repeat("fetch ", 20))...)))
		assert.Equal(t, 2, c.blocked)
	})
}

func TestTheRoomForABlockedMessageComesBack(t *testing.T) {
	withBlocks(t, ordinaryBlocks+finalBlocks, func(t *testing.T, c *filteredChat) {
		c.config.Window = 6000
		require.ErrorIs(t, c.say(strings.Repeat(taboo, 2800)), harness.ErrFiltered)
		var stored session.View
		for e, err := range c.log.Events() {
			require.NoError(t, errors.Join(err, stored.Add(e)))
		}
		assert.Zero(t, stored.Cut)
		require.NoError(t, c.say("Hello."))
		c.hasRead("user: " + noMessage + " Hello.")
	})
}

func TestAnotherErrorAfterSomeTextIsNoBlock(t *testing.T) {
	c := newFilteredChat(t, "error")
	c.config.Model = func(_ context.Context, r harness.Request) (session.Message, error) {
		r.Stream("Well")
		return session.Message{}, os.ErrClosed
	}
	assert.NotErrorIs(t, c.say("Hello."), harness.ErrFiltered)
}

func TestASecondModelGetsAShorterHistoryAfterABlock(t *testing.T) {
	c := newFilteredChat(t, "error")
	c.window = 1000
	c.refusal = errors.Join(harness.ErrFiltered, harness.ErrTooLong)
	assert.NoError(t, c.say("Hello."))
}

func TestAStoredLogWithBlockedTextsContinues(t *testing.T) {
	stored, err := os.ReadFile("session/testdata/v2-filtered.jsonl")
	require.NoError(t, err)
	c := newFilteredChat(t, "error")
	c.log = openLog(t, &records{all: bytes.Split(bytes.TrimSpace(stored), []byte("\n"))})
	require.NoError(t, c.say("Thanks."))
	c.hasRead("user: Look. assistant: fetch() tool: " + hasRun + noResult + " assistant: " + noAnswer +
		" user: " + noMessage + " " + noNote + " Hello. assistant: Yes. user: Thanks.")
	assert.Zero(t, c.blocked)
}
