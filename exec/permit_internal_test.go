package exec

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"
)

// From outside, only the scheduler can free a permit between take and wait.
func TestANewCallDoesNotJumpTheLineForPermits(t *testing.T) {
	l := &limiter{places: semaphore.NewWeighted(1)}
	running, waiting, next := permits{limiter: l}, permits{limiter: l}, permits{limiter: l}
	require.True(t, running.take())
	require.False(t, waiting.take())
	running.giveBack()
	assert.False(t, next.take())
}
