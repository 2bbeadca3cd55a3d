package scenarios

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestEachMessageHasItsTurn(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		slow := func(ctx) ([]string, error) { time.Sleep(time.Minute); return nil, nil }
		a.answers = []modelAnswer{slow} // keeps the later messages waiting
		a.send("one")
		a.send("two")
		settle() // or one write saves "two" and "three", and they race for the next turn
		a.send("three")
		a.wait()
		assert.Equal(t, "user one, end done, user two, end done, user three, end done", a.log("user", "end"))
	})
}

func TestMessagesThatAreSavedTogetherHaveATurnEach(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		a.send("one")
		a.send("two")
		a.send("three")
		eitherOrder := []string{
			"user one, end done, user two, end done, user three, end done",
			"user one, end done, user three, end done, user two, end done",
		}
		assert.Contains(t, eitherOrder, a.log("user", "end"))
	})
}

func TestCancelOfAnIdleAgentDoesNothing(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		a.cancel()
		a.send("one")
		assert.Equal(t, "user one, end done", a.log("user", "end"))
	})
}

// A message that was sent with Steer stays. Elsewhere, it is dropped, too.
func TestCancelDropsWaitingMessages(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		a.answers = []modelAnswer{silence}
		a.send("one")
		settle()
		a.send("two")
		a.steer("at once")
		a.cancel()
		settle()
		a.send("three")
		assert.Equal(t, "user one, end cancelled, user at once, user three, end done", a.log("user", "end"))
	})
}

// Elsewhere, they wait until the user says something else.
func TestCancelCanKeepWaitingMessages(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		a.answers = []modelAnswer{silence}
		a.send("one")
		settle()
		a.send("two")
		a.cancelWith(errCancel, true)
		assert.Equal(t, "user one, end cancelled, user two, end done", a.log("user", "end"))
	})
}

// Here the agent may have begun with the first message, or not.
func TestCancelRightAfterMessages(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		a.send("one")
		a.send("two")
		a.cancel()
		settle()
		a.send("three")
		assert.NotContains(t, a.log("user"), "two")
		assert.Regexp(t, "user three, end done$", a.log("user", "end"))
	})
}

func TestMessageWhileACancelledTurnEnds(t *testing.T) {
	for log, cancelAgain := range map[string]bool{
		"user one, end cancelled, user two, end done": false,
		"user one, end cancelled":                     true,
	} {
		scenario(t, func(t testing.TB, a *agent) {
			a.answers = []modelAnswer{func(c ctx) ([]string, error) { <-c.Done(); time.Sleep(time.Minute); return nil, c.Err() }}
			a.send("one")
			settle()
			a.cancelWith(errCancel, true)
			a.send("two")
			if cancelAgain {
				a.cancel()
			}
			a.wait()
			assert.Equal(t, log, a.log("user", "end"))
		})
	}
}

func TestMessageThatACancelCauses(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		a.answers = []modelAnswer{func(c ctx) ([]string, error) { <-c.Done(); a.send("two"); return nil, c.Err() }}
		a.send("one")
		settle()
		a.cancel()
		assert.Equal(t, "user one, end cancelled, user two, end done", a.log("user", "end"))
	})
}

func TestFirstCauseOfACancelCounts(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		var cause error
		a.answers = []modelAnswer{func(c ctx) ([]string, error) { <-c.Done(); cause = context.Cause(c); return nil, cause }}
		a.send("one")
		settle()
		a.cancel()
		a.cancelWith(errors.New("again"), false)
		a.wait()
		assert.Equal(t, errCancel, cause)
	})
}

func TestClosedAgentStartsNoTurn(t *testing.T) {
	scenario(t, func(t testing.TB, a *agent) {
		a.answers = []modelAnswer{silence}
		a.send("one")
		settle()
		a.send("two")
		a.cancel() // closes the agent: a host cancels what it has asked for
		assert.Equal(t, "user one, end cancelled", a.log("user", "end"))
		assert.Len(t, a.requests, 1)
	})
}
