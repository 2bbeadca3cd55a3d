package relay

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/rules"
)

func (w *world) listTools() {
	w.client.say(ask(0, "tools/list"))
	w.server.say(answer(0, toolList))
	w.server.got()
	w.client.got()
}

// withParams adds members to the params of a call.
func withParams(line, members string) string {
	return strings.TrimSuffix(line, "}}") + "," + members + "}}"
}

func TestOverlappingCallsKeepTheirOrderAfterAWait(t *testing.T) {
	var reads, answers []string
	for id := 10; id < 60; id++ {
		reads, answers = append(reads, toolCall(id, "look")), append(answers, answer(id))
	}
	inWorld(t, noRules(), func(w *world) {
		w.listTools()
		w.client.say(toolCall(1, "put"), strings.Join(reads, "\n"))
		w.serverGets(toolCall(1, "put"))
		w.server.say(answer(1))
		assert.Equal(w, reads, w.server.got(), "behind a call of the client")
		w.server.say(answers...)

		other, err := w.domain.Enqueue(exec.Request{})
		require.NoError(w, err)
		w.client.say(reads...)
		other.Release()
		assert.Equal(w, reads, w.server.got(), "behind another client")
	})
}

func TestACallPassesThoseThatMustWait(t *testing.T) {
	config := noRules()
	config.Rules = rules.Rules{"put": rules.WritesKey("k", "id")}
	inWorld(t, config, func(w *world) {
		other, err := w.domain.Enqueue(exec.Request{Call: plan.Writes("k/1")})
		require.NoError(w, err)
		defer other.Release()
		w.client.say(toolCall(1, "put", `"id":1`), toolCall(2, "put", `"id":1`), toolCall(3, "put", `"id":2`))
		w.serverGets(toolCall(3, "put", `"id":2`))
	})
}

const needsInput = `"resultType":"input_required","inputRequests":{"q":{}}`

func TestACallThatNeedsInputKeepsItsPlace(t *testing.T) {
	for _, state := range []string{`"requestState":"s"`, `"_meta":{}`} {
		inWorld(t, noRules(), func(w *world) {
			w.client.say(toolCall(1, "put", `"a":1,"b":2`), toolCall(2, "put"))
			w.serverGets(toolCall(1, "put", `"a":1,"b":2`))
			w.server.say(answer(1, needsInput, state))
			assert.False(w, w.holdsClaims(), "other clients do not wait for a person")
			w.client.say(toolCall(3, "put", `"a":1,"b":2`)) // an equal call, but no repeat
			for id := 4; id <= 5; id++ {
				time.Sleep(repeatWait - time.Second)
				repeat := withParams(toolCall(id, "put", `"b":2,"a":1`), `"inputResponses":{"q":{}},`+state)
				w.client.say(repeat)
				w.serverGets(repeat)
				assert.True(w, w.holdsClaims())
				w.server.say(answer(id, needsInput, state))
			}
			w.serverGets()
		})
	}
}

func TestAKeptPlaceEnds(t *testing.T) {
	for name, end := range map[string]func(*world){
		"no repeat":    func(*world) { time.Sleep(repeatWait) },
		"cancel":       func(w *world) { w.client.say(cancel(1)) },
		"end of input": func(w *world) { w.client.End() },
	} {
		inWorld(t, noRules(), func(w *world) {
			w.client.say(toolCall(1, "put"), toolCall(2, "put"))
			w.server.say(answer(1, needsInput))
			w.serverGets(toolCall(1, "put"))
			end(w)
			assert.Contains(w, w.server.got(), toolCall(2, "put"), name)
		})
	}
}

func TestARepeatClaimsItsPathInTheRootsThatItBrings(t *testing.T) {
	project := t.TempDir()
	uri := "file:///" + strings.TrimPrefix(filepath.ToSlash(project), "/")
	edit := openClaims(t, Config{Command: fileServer(project)}).Tool("edit_file", false).Classify([]byte(`{"path":"a"}`))
	inWorld(t, Config{Command: fileServer(t.TempDir())}, func(w *world) {
		other, err := w.domain.Enqueue(exec.Request{Call: edit.Call})
		require.NoError(w, err)
		w.client.say(toolCall(1, "edit_file", `"path":"a"`))
		w.server.say(answer(1, needsInput))
		repeat := withParams(toolCall(2, "edit_file", `"path":"a"`), `"inputResponses":{"q":{"roots":[{"uri":"`+uri+`"}]}}`)
		w.client.say(repeat)
		w.serverGets(toolCall(1, "edit_file", `"path":"a"`))
		other.Release()
		w.serverGets(repeat)
	})
}

func TestProgressIsUnchangedAfterAShortWait(t *testing.T) {
	const progress = `{"jsonrpc":"2.0","method":"notifications/progress","params":{"progressToken":7,"progress":0}}`
	inWorld(t, noRules(), func(w *world) {
		w.client.say(toolCall(1, "put"), withParams(toolCall(2, "put"), `"_meta":{"progressToken":7}`), toolCall(3, "put"))
		time.Sleep(time.Second / 2)
		w.server.say(answer(1), progress)
		time.Sleep(time.Minute) // call 3 has not asked for progress
		assert.Equal(w, []string{answer(1), progress}, w.client.got())
	})
}
