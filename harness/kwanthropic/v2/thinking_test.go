package kwanthropic_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/anthropics/anthropic-sdk-go/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestThinkingGoesBackAfterARestartUnlessItsPrefixHasChanged(t *testing.T) {
	instructed := plain
	instructed.System = []anthropic.TextBlockParam{{Text: "Be brief."}}
	one, two := toolsOf(t, ok, "read"), toolsOf(t, ok, "read", "write")
	c, path := &claude{t: t, steps: 2}, filepath.Join(t.TempDir(), "log.jsonl")
	for i, turn := range []struct {
		params   anthropic.MessageNewParams
		tools    tool.Tools
		thinking int
	}{
		{plain, one, 2}, {plain, one, 3},
		{plain, two, 0}, {plain, two, 1},
		{instructed, two, 0}, {instructed, two, 1},
		{plain, one, 4}, {plain, one, 5}, // the thinking of the first two turns fits again
	} {
		log, err := session.Open(path)
		require.NoError(t, err)
		mustAsk(t, log, c.model(turn.params), turn.tools)
		require.NoError(t, log.Close())
		assert.Equal(t, turn.thinking, c.thinking, "turn %d", i+1)
	}
	assert.Empty(t, c.refusals)
	assert.Contains(t, c.last(), encode("Hm, <a> & é."))
}

func TestTheSessionContinuesWhenTheAgentShortensIt(t *testing.T) {
	const tooLong = "prompt is too long: 200001 tokens > 200000 maximum"
	c := &claude{t: t, steps: 30, reject: func(request string) string {
		if len(request) > 60_000 {
			return tooLong
		}
		return ""
	}}
	log := newLog(t)
	large := toolsOf(t, func() tool.Result { return tool.Text(strings.Repeat("word ", 800)) }, "read")
	mustAsk(t, log, c.model(plain), large)
	mustAsk(t, log, c.model(plain), large)
	require.NotEmpty(t, c.refusals)
	for _, refusal := range c.refusals {
		assert.Equal(t, tooLong, refusal)
	}
	assert.Positive(t, c.thinking, "new thinking is sent again")
}

func TestThinkingThatTheAPIRejectsIsLeftOutForGood(t *testing.T) {
	forged := says("end_turn", object{"type": "thinking", "thinking": "", "signature": "forged"}, text("Done."))
	c, log := &claude{t: t, replies: []string{forged}}, newLog(t)
	mustAsk(t, log, c.model(plain), nil)
	c.replies = nil
	for range 3 {
		mustAsk(t, log, c.model(plain), nil)
	}
	assert.Len(t, c.refusals, 1)
	assert.Equal(t, 2, c.thinking)
}

func TestAnErrorAboutThinkingThatWasNotSentIsReturned(t *testing.T) {
	c := &claude{t: t, reject: func(string) string { return "This model has no `thinking` blocks." }}
	_, err := ask(t, newLog(t), c.model(plain), nil)
	assert.ErrorContains(t, err, "has no `thinking` blocks")
	assert.Len(t, c.refusals, 1)
}

func openCopy(t *testing.T, name string) *session.Log {
	stored, err := os.ReadFile(name)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "log.jsonl")
	require.NoError(t, os.WriteFile(path, stored, 0o600))
	log, err := session.Open(path)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, log.Close()) })
	return log
}

// The log ends with a search that is still open in its container.
func TestAStoredSessionOfVersion1KeepsItsThinkingContainerAndUsage(t *testing.T) {
	params := plain
	params.System = []anthropic.TextBlockParam{{Text: "Be brief."}}
	params.Messages = []anthropic.MessageParam{anthropic.NewUserMessage(anthropic.NewTextBlock("Example."))}
	c := &claude{t: t, replies: []string{says("end_turn", found, text("Done."))}}
	log := openCopy(t, "testdata/container.jsonl")
	agent, err := harness.New(t.Context(), log, harness.Config{Model: c.model(params), Tools: toolsOf(t, ok, "read")})
	require.NoError(t, err)
	_, err = agent.Continue(t.Context())
	require.NoError(t, err)
	assert.Empty(t, c.refusals)
	assert.Equal(t, 3, c.thinking)
	assert.Contains(t, c.last(), `"container":"box"`)
	log.View(func(v *session.View) {
		assert.Equal(t, session.Usage{Input: 600, Output: 240, CacheRead: 540, CacheWrite: 30}, v.Usage)
	})
}

// The log has rejected thinking, a rejected image, and then two answers with valid thinking.
func TestAStoredSessionContinuesWithItsThinking(t *testing.T) {
	log := openCopy(t, "testdata/session.jsonl")
	c := &claude{t: t, reject: rejecting(png("bad"))}
	mustAsk(t, log, c.model(plain), toolsOf(t, ok, "read"))
	assert.Empty(t, c.refusals)
	assert.Equal(t, 2, c.thinking)
	assert.Contains(t, c.last(), `"name":"read","type":"tool_use"`)
}

func TestThinkingAtTheEndOfAnAnswerIsNotSentBack(t *testing.T) {
	thought := object{"type": "thinking", "thinking": "Hm", "signature": "s"}
	c, log := &claude{t: t, replies: []string{says("end_turn", text("Done."), thought)}}, newLog(t)
	mustAsk(t, log, c.model(plain), nil)
	mustAsk(t, log, c.model(plain), nil)
	assert.Empty(t, c.refusals)
}

func TestThinkingStaysValidAroundAStop(t *testing.T) {
	c, log := &claude{t: t, steps: 2}, newLog(t)
	ctx, stop := context.WithCancelCause(t.Context())
	defer stop(nil)
	tools := toolsOf(t, func() tool.Result {
		stop(harness.ErrStopped)
		return ok()
	}, "read")
	agent, err := harness.New(ctx, log, harness.Config{Model: c.model(plain), Tools: tools})
	require.NoError(t, err)
	_, err = agent.Ask(ctx, "Remove it.")
	require.ErrorIs(t, err, harness.ErrStopped)

	for range 2 {
		mustAsk(t, log, c.model(plain), tools)
	}
	assert.Empty(t, c.refusals)
	assert.Regexp(t, `tool_result.*The user has stopped the task above.*I have stopped that task`, c.last())
	assert.Equal(t, 1, strings.Count(c.last(), "I have stopped"))
	assert.Equal(t, len(c.accepted)-1, c.thinking, "each earlier answer has its thinking")
}
