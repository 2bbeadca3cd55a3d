package screen

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestAnExternalCallShowsHowLongItWasOut(t *testing.T) {
	now := time.Now()
	c := &session.Call{External: true, Asked: now}
	assert.Equal(t, "  waits", status(c))
	c.Settled, c.Result = now.Add(3*time.Second), new(tool.Text("printed"))
	assert.Equal(t, "  "+short(3*time.Second), status(c))
}
