package openai

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

const stopAnswer = "I have stopped that task."

// transcript returns the messages in a request, with the first letter of each role.
func transcript(t *testing.T, body string) string {
	var request struct {
		Messages, Input []struct{ Role, Content, Output string }
	}
	require.NoError(t, json.Unmarshal([]byte(body), &request))
	var texts []string
	for _, m := range append(request.Messages, request.Input...) {
		if text := m.Content + m.Output; text != "" {
			texts = append(texts, (m.Role + "t")[:1]+":"+text)
		}
	}
	return strings.NewReplacer(stopnote.Text, "NOTE", stopAnswer, "STOPPED", "\n", "+").Replace(strings.Join(texts, " "))
}

func TestAnAnswerSeparatesAStoppedTaskFromTheNext(t *testing.T) {
	user := func(texts ...string) session.Message {
		m := session.Message{Role: session.RoleUser}
		for _, text := range texts {
			m.Content = append(m.Content, tool.Block{Text: text})
		}
		return m
	}
	const note = stopnote.Text
	calls := session.Message{Role: session.RoleAssistant, Calls: []tool.Call{{ID: "a", Name: "f"}}}
	results := session.Message{Role: session.RoleTool, Results: []session.CallResult{{ID: "a", Content: tool.Text("ok").Content}}}
	quote := session.Message{Role: session.RoleAssistant, Content: user(note, "?").Content}
	for want, messages := range map[string][]session.Message{
		"u:1+NOTE a:STOPPED u:2+NOTE a:STOPPED u:3": {user("1", note, "2", note, "3")},
		"u:1 t:ok u:NOTE a:STOPPED u:2":             {user("1"), calls, results, user(note, "2")},
		"u:1+NOTE":                                  {user("1", note)},
		"u:1+NOTE a:NOTE+? u:2+3":                   {user("1", note), quote, user("2", "3")},
	} {
		for _, api := range []API{Chat, Responses} {
			s := newScript(t, Config{API: api}, events(saysHi, stop))
			s.model, s.Messages = stopnote.Answered(s.model), messages
			s.step()
			assert.Equal(t, want, transcript(t, s.sent[0]), api)
		}
	}
}

// stopAndAsk stops a task with images before the server has seen it, and then gives another task.
func stopAndAsk(t *testing.T, log *session.Log, model harness.Model, images string) {
	stopped := func(context.Context, harness.Request) (session.Message, error) {
		return session.Message{}, context.Canceled
	}
	agent, err := harness.New(t.Context(), log, harness.Config{Model: stopped})
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "Remove.", imagesOf(images)...)
	require.ErrorIs(t, err, context.Canceled)

	agent, err = harness.New(t.Context(), log, harness.Config{Model: stopnote.Answered(model)})
	require.NoError(t, err)
	require.NoError(t, agent.Note(stopnote.Text))
	_, err = agent.Ask(t.Context(), "List.")
	require.NoError(t, err)
}

func TestTheAnswerToAStopOutlastsACut(t *testing.T) {
	long := events(strings.Replace(saysHi, "Hi", strings.Repeat("Hi ", 9000), 1), stop)
	s := newScript(t, Config{API: Chat}, long, whole(413, "No."), events(saysHi, stop))
	log := session.OpenMemory()
	stopAndAsk(t, log, s.model, "")
	stopAndAsk(t, log, s.model, "")
	assert.Regexp(t, `^u:Remove.\+NOTE a:STOPPED u:List.*left out.*Remove.\+NOTE a:STOPPED u:List.$`, transcript(t, s.sent[2]))
}

func TestABadImageOfAStoppedTaskCostsNoOlderOne(t *testing.T) {
	s := newPickyServer(t, "X", damaged)
	s.stale, s.answers = "sealed-1", 3
	stored, err := os.ReadFile("testdata/leftout.jsonl")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.log, stored, 0o600))
	log, err := session.Open(s.log)
	require.NoError(t, err)
	defer log.Close()

	stopAndAsk(t, log, s.model(), "X")
	assert.Equal(t, "ab:2", s.outcome())
	stopAndAsk(t, log, s.model(), "c")
	assert.Equal(t, "abc:1", s.outcome())
	assert.Regexp(t, "sealed-2.*sealed-3.*"+stopAnswer+".*sealed-4.*"+stopAnswer, s.accepted)
}

func TestAServersOwnAnswerIsNotTakenForTheAddedOne(t *testing.T) {
	s := newScript(t, Config{API: Chat}, events(strings.Replace(saysHi, "Hi", stopAnswer, 1), stop))
	assert.False(t, stopnote.IsAnswer(s.step()))
}

func TestASessionContinuesAfterAStopWhereEachAnswerNeedsReasoning(t *testing.T) {
	const (
		refusal     = "The `reasoning_text` in the thinking mode must be passed back to the API."
		placeholder = `{"content":[{"text":"None.","type":"reasoning_text"}],"summary":[],"type":"reasoning"}`
	)
	reasoned := whole(200, `{`+ending+`,"output":[`+thought+`,`+comment+`]}`)
	s := newScript(t, Config{API: Responses}, reasoned, whole(400, refusal), reasoned)
	log := session.OpenMemory()
	agent, err := harness.New(t.Context(), log, harness.Config{Model: s.model})
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "Greet.")
	require.NoError(t, err)

	stopAndAsk(t, log, s.model, "")
	assert.NotContains(t, s.sent[1], placeholder, "only a refusal brings it")
	assert.Contains(t, s.sent[2], placeholder+`,{"content":"`+stopAnswer)
	assert.Equal(t, 1, strings.Count(s.sent[2], placeholder), "real reasoning needs none")

	stopAndAsk(t, log, s.model, "")
	require.Len(t, s.sent, 4, "the form is remembered")
	assert.Equal(t, 2, strings.Count(s.sent[3], placeholder))

	s.Messages = []session.Message{hello[0], {Role: session.RoleAssistant, Native: []byte(`{"server":"other"}`)}, hello[0]}
	s.step()
	assert.NotContains(t, s.sent[4], placeholder, "a message without items gets none")
}
