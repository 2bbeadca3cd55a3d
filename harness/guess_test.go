package harness_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// These blocks name no filter, so the agent has to guess.
const unknownBlocks = "unexplained unnamed"

const guessNotice = "The server has answered only a request without the newest results. " +
	"The model no longer sees what a content filter may have objected to."

// fetchUntilItSees makes the model call fetch while a request has fewer than n such calls.
func (c *filteredChat) fetchUntilItSees(n int) {
	c.config.MaxSteps = 20
	c.answer = func(_ int, sent []session.Message) session.Message {
		if strings.Count(textOf(sent), "fetch()") < n {
			return calls("fetch")
		}
		return says("Done.")
	}
}

// rejecting makes the server also refuse some requests without a reason, and collects those.
func (c *filteredChat) rejecting(rejects func(request string) bool) (rejected *[]string) {
	rejected = new([]string)
	model := c.config.Model
	c.config.Model = func(ctx context.Context, r harness.Request) (session.Message, error) {
		request, _ := json.Marshal(r.Messages)
		if !rejects(string(request)) {
			return model(ctx, r)
		}
		*rejected = append(*rejected, string(request))
		return session.Message{}, errUnexplained
	}
	return rejected
}

func TestAnUnknownFilterCostsOnlyTheBlockedResults(t *testing.T) {
	for _, forgets := range []bool{false, true} {
		withBlocks(t, unknownBlocks, func(t *testing.T, c *filteredChat) {
			c.config.ForgetTurns = forgets
			c.fetchUntilItSees(2)
			require.NoError(t, c.say("Look."))
			c.hasRead("user: Look." + strings.Repeat(" assistant: fetch() tool: "+hasRun+noResult, 2))
			require.NoError(t, c.say("Try again."))
			assert.Equal(t, 2, c.fetches)
			assert.Equal(t, []string{guessNotice, guessNotice}, c.notices())
		})
	}
}

func TestGuessedBlocksCountTowardsTheTenRecoveries(t *testing.T) {
	withBlocks(t, unknownBlocks, func(t *testing.T, c *filteredChat) {
		c.fetchUntilItSees(12)
		require.Error(t, c.say("Look."))
		assert.Equal(t, 11, c.fetches)
		require.NoError(t, c.resume())
		assert.Equal(t, 12, c.fetches)
		assert.Contains(t, c.sent(), c.history)
	})
}

func TestKnownAndUnknownFiltersShareTheTenRecoveries(t *testing.T) {
	for odd := range 2 {
		c := newFilteredChat(t, "error")
		c.fetchUntilItSees(15)
		c.rejecting(func(request string) bool { return strings.Contains(request, taboo) && c.fetches%2 == odd })
		require.Error(t, c.say("Look."))
		assert.Equal(t, 11, c.fetches)
	}
}

func TestAGuessDropsTheCallsThatTheServerRejects(t *testing.T) {
	c := newFilteredChat(t, "unexplained")
	c.word = "fetch"
	require.NoError(t, c.say("Look.", calls("fetch")))
	assert.NotContains(t, c.notices(), guessNotice)
	assert.NoError(t, c.say("Thanks."))
}

func TestResultsAreNotBlamedWhereACutForRoomHelps(t *testing.T) {
	for refusal, made := range map[error]string{
		errUnexplained:     "fetch",
		harness.ErrTooLong: strings.Repeat("fetch ", 60), // so many that no clip is enough
	} {
		c := newFilteredChat(t, "error")
		c.window, c.refusal, c.config.ForgetTurns = 6000, refusal, false
		c.result = tool.Text(strings.Repeat("x", 20_000))
		blaming := c.rejecting(func(request string) bool { return strings.Contains(request, noResult) })
		require.NoError(t, c.say("Look.", calls(strings.Fields(made)...)))
		assert.Empty(t, *blaming, refusal)
		assert.Contains(t, fmt.Sprint(c.notices()), "full")
	}
}

func TestARequestWithoutTheResultsIsGuessedOnlyOnce(t *testing.T) {
	c := newFilteredChat(t, "error")
	rejected := c.rejecting(func(string) bool { return c.fetches > 0 })
	require.ErrorIs(t, c.say("Look.", calls("fetch")), errUnexplained)
	assert.Equal(t, 1, strings.Count(fmt.Sprint(*rejected), noResult))
	assert.Empty(t, c.notices())
}

func TestAGuessDoesNotRepeatTheTrialForAKnownFilter(t *testing.T) {
	c := newFilteredChat(t, "error")
	rejected := c.rejecting(func(request string) bool { return strings.Contains(request, noResult) })
	require.NoError(t, c.say("Look.", calls("fetch")))
	assert.NotContains(t, (*rejected)[2:], (*rejected)[0])
}

func TestAGuessWithoutNewResultsRepeatsTheWholeRequestOnlyOnce(t *testing.T) {
	c := newFilteredChat(t, "error")
	rejected := c.rejecting(func(string) bool { return true })
	require.Error(t, c.say("Hello."))
	assert.NotContains(t, (*rejected)[2:], (*rejected)[0])
}

func TestACutForRoomNeedsNoRecovery(t *testing.T) {
	c := newFilteredChat(t, "error")
	c.window, c.refusal = 10_000, errUnexplained
	c.answer = func(int, []session.Message) session.Message {
		switch c.fetches {
		case 10:
			c.result = tool.Text(strings.Repeat("x", 50_000))
		case 11:
			return says("Done.")
		}
		return calls("fetch")
	}
	require.NoError(t, c.say("Look."))
	assert.Len(t, c.notices(), 11)
}
