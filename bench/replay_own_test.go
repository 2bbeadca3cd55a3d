package bench

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench/timeline"
	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/tool/rules"
)

var writesBin = rules.WritesKey("bins", "filePath")

func replayOwn(declared rules.Rules, messages ...*transcript.Message) *Report {
	for _, m := range messages {
		m.Agent = "keywave"
	}
	return ReplayWith(slices.Values(messages), 8, 0, declared)
}

func TestOnlyTheUsersRulesJudgeCallsThatKeywaveRanTogether(t *testing.T) {
	for _, c := range []struct{ rules, calls, want string }{
		{"put", "put a,put a", "overlap"},
		{"put_*", "put_x a,put_y a", "overlap"},
		{"put", "s__put a,mcp__s__put a", "overlap"},
		{"put", "other a,bulk_put a,put a,put a", "overlap"},
		{"put s__put t__put", "s__put a,t__put a", "overlap"},
		{"s__* t__*", "s__put a,t__put a", "overlap"},
		{"edit", "edit a,edit a", "overlap"},
		{"put", "put a,put b", "none"},
		{"put", "s__put a,t__put b", "none"},
		{"put", "s__put a,t__put a", "s__put .under this whole name., t__put .*"},
		{"put", "s__put a,put a", "s__put .*, put .*"},
		{"put", "put a,t__put a", "put .*, t__put .*"},
		{"put", "put a,bulk_put a", "bulk_put"},
		{"put", "task a,put a", "task"},
		{"put", "alone a,unfit a,put a", "alone .*free.*, unfit .*missing.*"},
		{"put", "free a,put a", "none"},
		{"e* sh*", "edit a,edit a,shell a", "edit .*own., shell .*own."},
		{"*", "a a,b a,c a,d a,e a,f a,g a", "a, b, c, d, e, and others"},
	} {
		declared := rules.Rules{"alone": {}, "free": {Free: true}, "unfit": rules.WritesKey("bins", "missing")}
		for name := range strings.FieldsSeq(c.rules) {
			declared[name] = writesBin
		}
		var calls []string
		for call := range strings.SplitSeq(c.calls, ",") {
			calls = append(calls, call+" 0 1")
		}
		r := replayOwn(declared, message("1", calls...))
		counts, summary := []int{r.Judged, len(r.Overlaps), r.Unchecked}, strings.Join(r.Summary(), " ")
		switch c.want {
		case "overlap":
			assert.Equal(t, []int{1, 1, 0}, counts, c)
			assert.Regexp(t, "claims too little.*(longer than recorded, because|these tools: other, bulk_put.$)", summary, c)
			assert.Regexp(t, "cannot follow a look-up.*can be harmless", summary, c)
			assert.NotContains(t, summary, "first-fit", c)
		case "none":
			assert.Equal(t, []int{1, 0, 0}, counts, c)
			assert.NotRegexp(t, "claims too little|unchecked", summary, c)
		default:
			assert.Equal(t, []int{0, 0, 1}, counts, c)
			assert.Regexp(t, `^The logs do not show.*--rules FILE.*: `+c.want+`\.`, summary, c)
		}
	}
}

func TestOneCleanMessageDoesNotClearTheUncheckedOnes(t *testing.T) {
	serial, parallel := message("1", "put a 0 1", "put a 1 2", "put a 2 3"), message("2", "put a 0 1", "put b 0 1")
	assert.Contains(t, replayOwn(nil, serial, parallel).Summary()[0], "do not show whether conflicting calls overlapped in 1 of 2")
	assert.Regexp(t, "^No overlap.*2 of 2", replayOwn(rules.Rules{"put": writesBin}, serial, parallel).Summary()[0])
}

func TestCallsThatRanWhenTheLogEndedAreChecked(t *testing.T) {
	m := message("1", "put a 0 1", "put a 2 3")
	m.Calls[0].Ended = time.Time{}
	assert.Len(t, replayOwn(rules.Rules{"put": writesBin}, m).Overlaps, 1)
	m.Calls[0].Started = time.Time{}
	assert.Equal(t, 1, replayOwn(rules.Rules{"put": writesBin}, m).NoStart)
}

func TestAnotherAgentsOverlapIsNotBlamedOnClaims(t *testing.T) {
	r := Replay([]*transcript.Message{message("1", "edit a 0 1", "edit a 0 1")}, 8)
	assert.Len(t, r.Overlaps, 1)
	assert.NotContains(t, strings.Join(r.Summary(), " "), "your rules")
}

func TestAMissingStartDoesNotTurnGuessesIntoOverlaps(t *testing.T) {
	m := message("1", "edit - 0 1", "edit - 0 1", "put a 2 3")
	m.Calls[0].Arguments, m.Calls[1].Arguments = `{"path":"a"}`, `{"path":"a"}`
	m.Calls[2].Started = time.Time{}
	r := replayOwn(nil, m)
	assert.Empty(t, r.Overlaps)
	assert.Equal(t, 1, r.NoStart)
}

// atOnce lets the calls of a message arrive together, as they do in keywave's own logs.
func atOnce(m *transcript.Message) *transcript.Message {
	for _, c := range m.Calls {
		c.Arrived = begin
	}
	return m
}

func TestOnlyKeywavesOwnLogsAreCheckedForAReversedOrder(t *testing.T) {
	declared := rules.Rules{"put": writesBin}
	reversed := message("1", "put a 1 2", "put a 0 1")
	assert.Empty(t, ReplayWith(slices.Values([]*transcript.Message{reversed}), 8, 0, declared).Overlaps)

	both := replayOwn(declared, reversed, message("2", "put a 0 1", "put a 0 1"), message("3", "put a 1 2", "put b 0 1"))
	assert.Equal(t, "Conflicting calls overlapped in 1 message, and ran in reversed order in 1 message. "+
		"The logs have enough detail for 3 of 3 messages with several calls.", both.Summary()[0])
	assert.Len(t, both.Overlaps, 2)

	withoutRules := replayOwn(nil, reversed)
	assert.Equal(t, 1, withoutRules.Unchecked)
	assert.Contains(t, withoutRules.Summary()[1], "together or in reversed order")
}

func TestNoSimulatedTimeRestsOnAGuess(t *testing.T) {
	messages := func() []*transcript.Message {
		return []*transcript.Message{
			atOnce(message("guessed", "put a 0 1", "put b 0 1", "put c 1 2", "put d 1 2", "get e 2 3")),
			atOnce(message("known", "free a 0 1", "free b 1 2")),
		}
	}
	for want, declared := range map[string]rules.Rules{
		"put, get.": {},
		"put.":      {"put": {}, "get": {}},
		"put":       {"*": rules.WritesKey("bins", "")},
		"put (its rule does not fit: the argument id is missing), get.": {"put": rules.WritesKey("bins", "id")},
	} {
		declared["free"] = rules.Rule{Free: true}
		r := replayOwn(declared, messages()...)
		assert.Contains(t, r.Summary()[len(r.Summary())-1], "a rule of its own for each of these tools: "+want)
		assert.NotRegexp(t, "would have taken|no gain", pageOf(t, r), want)
		assert.Zero(t, r.Waits.Waves, want)
		require.Len(t, r.Faster, 1, want)
		assert.Equal(t, "free", r.Faster[0].Text)
	}

	r := replayOwn(rules.Rules{"put": writesBin, "get": rules.ReadsKey("bins", "filePath")}, messages()[0])
	assert.Equal(t, Waits{Messages: 1, Recorded: 3 * time.Second, Rolling: 5 * time.Second, Keyed: time.Second, Waves: time.Second}, r.Waits)
	assert.Contains(t, r.Summary()[2], "would have taken 5s")
}

func TestAGuessedMessageIsDrawnOnlyAsRecorded(t *testing.T) {
	declared := rules.Rules{"put": writesBin}
	assert.Len(t, replayOwn(declared, message("1", "put a 0 1", "put a 0 1")).Overlaps[0].Timelines(), 3)
	guessed := replayOwn(declared, message("1", "put a 0 1", "put a 0 1", "other a 0 1"))
	assertOnlyRecorded(t, guessed.Overlaps[0])
	assert.Equal(t, 1, strings.Count(pageOf(t, guessed), "<figure"))
}

func assertOnlyRecorded(t *testing.T, f Finding) {
	t.Helper()
	all := f.Timelines()
	require.Len(t, all, 3)
	assert.Equal(t, "As recorded", all[0].Title)
	assert.Len(t, all[0].Calls, len(f.Example))
	for _, empty := range all[1:] {
		assert.Empty(t, empty.Calls)
		html, err := empty.HTML()
		require.NoError(t, err)
		var svg strings.Builder
		require.NoError(t, timeline.WriteSVG(&svg, empty))
		for _, drawing := range []string{string(html), svg.String()} {
			assert.Contains(t, drawing, ": not simulated")
			assert.NotRegexp(t, `\dm?s<`, drawing)
		}
	}
}

func TestThePoolRunsKnownWritesAloneEvenIfTheyOverlapped(t *testing.T) {
	const guess = 0
	declared := rules.Rules{"format": rules.WritesPath("path"), "status": {Free: true}}
	for calls, pool := range map[string]time.Duration{
		"edit a,edit b,read A,shell -":   3 * time.Second, // the log does not say that case counts
		"glob .,write a":                 2 * time.Second,
		"write a,write A,write b":        3 * time.Second,
		"write a,format a":               2 * time.Second,
		"s__write_file a,s__edit_file A": 2 * time.Second,
		"set_status a,read b":            guess,
		"read b,mark_read_file a":        guess,
		"bash a,read b":                  guess,
	} {
		timed := strings.ReplaceAll(calls, ",", " 0 1,") + " 0 1"
		m := message("1", strings.Split(timed, ",")...)
		for _, c := range m.Calls {
			c.Arguments = strings.Replace(c.Arguments, "filePath", "path", 1)
		}
		r := replayOwn(declared, m)
		last := r.Summary()[len(r.Summary())-1]
		if pool == guess {
			assert.Contains(t, last, "cannot be compared", calls)
			continue
		}
		assert.Equal(t, []time.Duration{pool, time.Second}, []time.Duration{r.Waits.Rolling, r.Waits.Keyed}, calls)
		assert.Equal(t, "So keyed beats the rolling pool, but is not noticeably faster than what was recorded.", last, calls)
	}
}

func TestTheRuleForAllToolsCountsUnlessTheLogContradictsIt(t *testing.T) {
	r := replayOwn(rules.Rules{"*": writesBin}, message("1", "put a 0 1", "put b 0 1"))
	assert.Equal(t, time.Second, r.Waits.Waves)
}

func TestAFindingNamesTheFirstOverlapBeforeAnyReversedOrder(t *testing.T) {
	for calls, want := range map[string]string{
		"p a 1 2,p a 0 1,q b 0 1,q b 0 1": "q and q overlapped",
		"p a 0 1,p a 0 1,q b 1 2,q b 0 1": "p and p overlapped",
		"p a 0 1,p a 0 1,q b 0 1,q b 0 1": "p and p overlapped",
		"p a 1 2,p a 0 1,q b 1 2,q b 0 1": "p and p ran in reversed order",
	} {
		r := replayOwn(rules.Rules{"p": writesBin, "q": writesBin}, message("1", strings.Split(calls, ",")...))
		require.Len(t, r.Overlaps, 1, calls)
		assert.Contains(t, r.Overlaps[0].Text, want, calls)
	}
}
