package kwanthropic_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

const windowFull = "model_context_window_exceeded"

func large() tool.Result { return tool.Text(strings.Repeat("word ", 2000)) }

// fillsUp returns the replies of a Claude that reads three times, and then runs out of room.
func fillsUp(blocks ...object) []string {
	read := func(id string) string { return says("tool_use", use(id, "read")) }
	return []string{read("a"), read("b"), read("c"), says(windowFull, blocks...), done}
}

func cuts(log *session.Log) (n int) {
	log.View(func(v *session.View) {
		for _, notice := range v.Notices {
			n += strings.Count(notice.Text, "The context is full.")
		}
	})
	return n
}

func TestAWindowThatFillsDuringAnAnswerIsShortened(t *testing.T) {
	unfinished := object{"type": "tool_use", "id": "d", "name": "read", "input": `{"q":"x`}
	for name, c := range map[string]struct {
		blocks  []object
		turnErr error
	}{
		"in thinking": {blocks: []object{{"type": "thinking", "thinking": "Hm", "signature": ""}}},
		"in a call":   {blocks: []object{text("I will write it."), unfinished}},
		"in the text": {blocks: []object{text("Half")}, turnErr: harness.ErrCutOff},
	} {
		t.Run(name, func(t *testing.T) {
			server, log, tools := &claude{t: t, replies: fillsUp(c.blocks...)}, newLog(t), toolsOf(t, large, "read")
			_, err := ask(t, log, server.model(plain), tools)
			require.ErrorIs(t, err, c.turnErr)
			mustAsk(t, log, server.model(plain), tools)
			assert.Contains(t, server.accepted[4], "left out, because the context is full")
			assert.Equal(t, 1, cuts(log))
		})
	}
}

func TestAnotherModelGetsTheWholeConversationThatFilledAWindow(t *testing.T) {
	server, log, tools := &claude{t: t, replies: fillsUp(text("Half"))}, newLog(t), toolsOf(t, large, "read")
	_, err := ask(t, log, server.model(plain), tools)
	require.ErrorIs(t, err, harness.ErrCutOff)
	larger := plain
	larger.Model = "larger"
	mustAsk(t, log, server.model(larger), tools)
	assert.Zero(t, cuts(log))
}

func TestShorteningLeavesNoCitationWithoutItsSource(t *testing.T) {
	cited := text("Done.")
	cited["citations"] = []object{{"type": "web_search_result_location", "url": "u", "encrypted_index": "i"}}
	c := &claude{t: t, replies: []string{says("end_turn", search, found, cited), says("end_turn", cited)}}
	log := newLog(t)
	for range 3 {
		mustAsk(t, log, c.model(plain), nil)
	}
	assert.Equal(t, 2, strings.Count(c.last(), "encrypted_index"))

	_, err := log.Append(session.Event{Type: session.Shortened, Cut: &session.Cut{Steps: 1}})
	require.NoError(t, err)
	mustAsk(t, log, c.model(plain), nil)
	assert.NotContains(t, c.last(), "encrypted_index")
	assert.Equal(t, 2, strings.Count(c.last(), `"Done."`))
}
