package screen

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestOnlyALogNamesCallsByTheirArguments(t *testing.T) {
	calls := []tool.Call{
		{ID: "a", Name: "receive", Arguments: `{"bin":"A2","qty":1}`},
		{ID: "b", Name: "read", Arguments: `{"path":"a","limit":1}`},
	}
	v := new(session.View)
	require.NoError(t, v.Add(session.Event{Type: session.Requested, At: "1.1"}))
	require.NoError(t, v.Add(session.Event{Type: session.Responded, At: "1.1", Message: &session.Message{Calls: calls}}))
	turn, step := v.Turns[0], v.Turns[0].Steps[0]
	turn.Ended, turn.Reason, turn.Text = time.Now(), session.EndCancelled, "by the user"
	var log, agent strings.Builder
	Draw(Output{&log, 100}, v)
	assert.Contains(t, log.String(), "1 receive bin=A2 qty=1 ")
	assert.NotContains(t, log.String(), "limit")
	assert.Contains(t, log.String(), "turn ended: cancelled: by the user\n")
	drawCalls(Output{&agent, 100}, "", step, time.Time{}, output)
	assert.NotContains(t, agent.String(), "A2")

	started := session.Event{Type: session.Started, At: "1.1.1"}
	assert.Equal(t, "1.1.1 receive bin=A2 qty=1 runs", Printer{ForLog: true}.describe(v, started))
	assert.Equal(t, "1.1.1 receive runs", Printer{}.describe(v, started))
	assert.Equal(t, "list", logLabel("", tool.Call{Name: "list", Arguments: "{}"}))
}

func TestANarrowLogCutsArgumentsBeforeTheNameOfTheTool(t *testing.T) {
	call := tool.Call{Name: "github__get_pull_request_files", Arguments: `{"owner":"example","pull":7}`}
	step := &session.Step{Calls: []*session.Call{{Call: call}}}
	v := &session.View{Turns: []*session.Turn{{Steps: []*session.Step{step}}}}
	besideName := widthOf(status(step.Calls[0])) + minBar + 2
	for columns, want := range map[int]string{
		55: "  1 github__get_pull_request_files owner=example pull=7 ",
		54: "  1 github__get_pull_request_files owner=example pull… ",
		36: "  1 github__get_pull_request_files … ",
		35: "  1 github__get_pull_request_files  ",
		33: "  1 github__get_…ll_request_files ",
	} {
		var log strings.Builder
		Draw(Output{&log, columns + besideName}, v)
		assert.Contains(t, log.String(), "\n"+want)
	}
}
