package web

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// The page says "did not run" about a failed call without a start.
func TestAnExternalCallHasStartedUnlessItWasRejected(t *testing.T) {
	for code, started := range map[tool.Code]bool{"": true, tool.Interrupted: true, tool.ApprovalRejected: false} {
		c := &session.Call{External: true, Asked: time.Now(), Result: &tool.Result{Code: code, IsError: true}}
		assert.Equal(t, started, callNode(c).Started != 0, code)
	}
}
