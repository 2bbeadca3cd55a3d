package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/rules"
)

// An askingHost runs one message, such as "write a,read b", and asks about each write. A call takes
// a second, and an answer a minute.
type askingHost struct {
	calls   string
	answer  tool.Answer
	err     error // of Approve; with ErrPending, the answer comes late
	askWhen tool.AskWhen
	limit   int
	relents bool // after a pause, the policy allows everything
}

func (h askingHost) model(_ context.Context, r harness.Request) (m session.Message, _ error) {
	if len(r.Messages) > 1 {
		return session.Message{Content: tool.Text("Done.").Content}, nil
	}
	for i, call := range strings.Split(h.calls, ",") {
		name, path, _ := strings.Cut(call, " ")
		m.Calls = append(m.Calls, tool.Call{ID: fmt.Sprint(i), Name: name, Arguments: fmt.Sprintf(`{"path":%q}`, path)})
	}
	return m, nil
}

func slowFileTools(t *testing.T) *tool.Set {
	type file struct {
		Path string `json:"path"`
	}
	var all []*tool.Tool
	for name, claim := range map[string]func(...string) plan.Call{"read": plan.Reads, "write": plan.Writes} {
		one, err := tool.New(tool.Spec[file, string]{
			Name:     name,
			Classify: func(f file) (plan.Call, error) { return claim(f.Path), nil },
			Run: func(context.Context, file) (string, error) {
				time.Sleep(time.Second)
				return "ok", nil
			},
		})
		require.NoError(t, err)
		all = append(all, one)
	}
	set, err := tool.NewSet(all...)
	require.NoError(t, err)
	return set
}

func (h askingHost) record(t *testing.T, file string) {
	asks := true
	pipeline := &tool.Pipeline{
		AskWhen: h.askWhen,
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if asks && c.Call.Name == "write" {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) {
			if h.err != tool.ErrPending {
				time.Sleep(time.Minute)
			}
			return h.answer, h.err
		},
	}
	log, err := session.Open(file)
	require.NoError(t, err)
	defer log.Close()
	agent, err := harness.New(t.Context(), log, harness.Config{
		Model: h.model, Tools: slowFileTools(t), Pipeline: pipeline, Admission: plan.NewKeyed, Limit: h.limit,
	})
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "Go.")
	for errors.Is(err, tool.ErrPending) {
		var open session.Question
		log.View(func(v *session.View) { open = v.Questions()[0] })
		time.Sleep(time.Minute)
		asks = !h.relents
		_, err = agent.Answer(t.Context(), open.ID, h.answer)
	}
	require.NoError(t, err)
}

func TestOnlyTheTimeOfToolsCountsAsAGain(t *testing.T) {
	const twoReads = "write a,read a,read a"
	yes, always := tool.Answer{Allow: true}, tool.Answer{Allow: true, Session: true}
	for name, c := range map[string]struct {
		host            askingHost
		recorded, keyed float64 // seconds
	}{
		"allowed":          {askingHost{calls: twoReads, answer: yes}, 2, 2},
		"refused":          {askingHost{calls: twoReads}, 1, 1},
		"unanswered":       {askingHost{calls: twoReads, err: errors.New("nobody is there")}, 1, 1},
		"allowed first":    {askingHost{calls: "read a,write a", answer: yes, askWhen: tool.AskFirst}, 2, 2},
		"refused first":    {askingHost{calls: "read a,read b,write c", askWhen: tool.AskFirst}, 1, 1},
		"refused late":     {askingHost{calls: twoReads, err: tool.ErrPending}, 1, 1},
		"asked in reverse": {askingHost{calls: "read a,write a,write b,read a"}, 1, 1},
		"policy relents":   {askingHost{calls: twoReads, answer: yes, err: tool.ErrPending, relents: true}, 2, 2},
		"gain after it":    {askingHost{calls: twoReads, limit: 1}, 2, 1},
		"gain before it":   {askingHost{calls: "read a,read a,write a", limit: 1}, 2, 1},
		"gain with always": {askingHost{calls: "write a,write b", answer: always, err: tool.ErrPending, limit: 1}, 2, 1},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "log.jsonl")
			synctest.Test(t, func(t *testing.T) { c.host.record(t, file) })
			log, err := transcript.Read(file)
			require.NoError(t, err)
			r := Replay(log.Messages, 8)
			assert.Equal(t, c.recorded, r.Waits.Recorded.Seconds())
			assert.Equal(t, c.keyed, r.Waits.Keyed.Seconds())
			assert.Equal(t, c.keyed < c.recorded, len(r.Faster) > 0)
		})
	}
}

func TestAMessageOfCodexWithAnApprovalIsNotListedAsFaster(t *testing.T) {
	inTurn := func(waited float64) []*transcript.Message {
		otherFile := strings.Replace(directEdit("b"), `"path":"a"`, `"path":"b"`, 1)
		return readCodex(t, directEdit("a"), otherFile, editItem("a", 0, 900, 900-waited), editItem("b", 900, 1800, 900))
	}
	const caveat = "a gain need not be real"
	asked, unasked := inTurn(100), inTurn(99)
	assert.NotContains(t, pageOf(t, Replay(unasked, 8)), caveat)

	r := Replay(append(asked, unasked...), 8)
	assert.Contains(t, pageOf(t, r), caveat)
	assert.Equal(t, 2, r.Waits.Messages)
	require.Len(t, r.Faster, 1)
	assert.Equal(t, []string{unasked[0].File + ":1"}, r.Faster[0].Places)
}

func TestLongerTimesAreExplainedWithoutBlame(t *testing.T) {
	lastSentence := func(r *Report) string { return r.Summary()[len(r.Summary())-1] }
	declared := rules.Rules{"get": {Free: true}}
	tenReads := message("1", slices.Repeat([]string{"get a 0 1"}, 10)...)
	assert.Regexp(t, `limits how many calls run at once.*may write\.$`, lastSentence(replayOwn(declared, tenReads)))

	overtaken := message("2", "get a 60 61", "get b 0 2", "get c 60 61")
	ofAnotherAgent := ReplayWith(slices.Values([]*transcript.Message{overtaken}), 8, 0, declared)
	assert.Regexp(t, `may write\.$`, lastSentence(ofAnotherAgent))
	assert.Contains(t, lastSentence(replayOwn(declared, overtaken)), "one that waited for an answer")
	harmless := message("3", "get a 60 61", "get b 0 1")
	assert.NotContains(t, lastSentence(replayOwn(declared, harmless)), "longer")
}
