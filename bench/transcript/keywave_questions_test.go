package transcript

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/session"
)

func TestOnlyAnAlwaysForItsToolEndsAQuestionWithoutAnAnswer(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	for _, c := range []struct {
		tool              string
		always            bool
		answered, arrived int64
	}{
		{"write", true, 30, 30},
		{"write", false, 30, 60},
		{"edit", true, 30, 60},
		{"write", true, 5, 60},
		{"write", true, 90, 60},
	} {
		unanswered := &session.Call{Asked: at(10), Started: at(60), Settled: at(61)}
		other := &session.Call{Asked: at(1), Answered: at(c.answered), Always: c.always}
		unanswered.Name, other.Name = "write", c.tool
		step := &session.Step{Responded: at(0), Calls: []*session.Call{unanswered, other}}
		log := messagesOf(&session.View{Turns: []*session.Turn{{Steps: []*session.Step{step}}}}, "log")
		assert.Equal(t, at(c.arrived), log.Messages[0].Calls[0].Arrived, c)
	}
}
