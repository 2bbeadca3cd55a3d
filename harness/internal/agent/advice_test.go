package agent

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/toolong"
)

func TestErrorsThatCanHideAFullContextNameTheWindow(t *testing.T) {
	for _, err := range []error{toolong.ErrUnexplained, harness.ErrCutOff} {
		assert.ErrorContains(t, advise(err, "repeat"), "--window")
	}
}
