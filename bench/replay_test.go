package bench

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench/timeline"
	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/rules"
)

var begin = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// message returns a message of OpenCode. Each call is a tool, a file, and the seconds at which its body started and ended.
func message(file string, calls ...string) *transcript.Message {
	m := &transcript.Message{Agent: "opencode", File: file, Line: 7, Dir: "/w"}
	for i, c := range calls {
		var name, path string
		var from, to float64
		_, err := fmt.Sscan(c, &name, &path, &from, &to)
		if err != nil {
			panic(err)
		}
		at := func(seconds float64) time.Time { return begin.Add(time.Duration(seconds * float64(time.Second))) }
		m.Calls = append(m.Calls, &transcript.Call{
			Call:    tool.Call{ID: fmt.Sprint("call", i), Name: name, Arguments: `{"filePath": "` + path + `"}`},
			Arrived: at(from), Started: at(from), Ended: at(to),
		})
	}
	return m
}

func TestALimitBelowOneMeansEight(t *testing.T) {
	eight := slices.Repeat([]string{"read a 0 1"}, 8)
	nine := slices.Repeat([]string{"read a 0 1"}, 9)
	messages := []*transcript.Message{message("1", eight...), message("2", nine...)}
	for limit, want := range map[int]time.Duration{-1: 3 * time.Second, 0: 3 * time.Second, 1: 17 * time.Second} {
		assert.Equal(t, want, Replay(messages, limit).Waits.Rolling, limit)
		assert.Equal(t, want, ReplaySeq(slices.Values(messages), limit, 1).Waits.Keyed, limit)
		assert.Equal(t, want, ReplayWith(slices.Values(messages), limit, 1, nil).Waits.Waves, limit)
	}
}

func TestOverlappingEditsAreFound(t *testing.T) {
	r := Replay([]*transcript.Message{
		message("1", "edit a 0 2", "edit b 0 2"), // two files
		message("2", "edit a 0 2", "read a 2 3"), // one after the other
		message("3", "edit a 0 2", "edit ./a 1 3"),
		message("4", "edit b 0 2", "edit b 0 3", "edit b 0 4"),
		message("5", "bash - 0 2", "read a 1 3"), // nobody knows what the command used
	}, 8)
	require.Len(t, r.Overlaps, 1)
	f := r.Overlaps[0]
	assert.Equal(t, "edit and edit overlapped, although they share a file", f.Text)
	assert.Equal(t, []string{"3:7", "4:7"}, f.Places)
	assert.Len(t, f.Example, 3, "the message with the most conflicts")
	assert.Equal(t, "4:7", f.ExamplePlace())
	assert.Empty(t, Finding{}.ExamplePlace())
	assert.Equal(t, []int{0, 1}, f.Example[2].After)
	assert.Equal(t, 1, r.Unclear)
	assert.Equal(t, "Conflicting calls overlapped in 2 messages. The logs have enough detail for 4 of 5 messages with several calls.", r.Summary()[0])
}

func TestABoundedReportCountsEverything(t *testing.T) {
	var messages []*transcript.Message
	for i := range 40 {
		messages = append(messages, message(fmt.Sprint(i), []string{"edit", "write"}[i%2]+" a 0 2", []string{"edit", "read"}[i/20]+" a 1 3"))
	}
	whole, bounded := Replay(messages, 8), ReplaySeq(slices.Values(messages), 8, 2)
	require.Len(t, whole.Overlaps, 4)
	assert.Len(t, whole.Overlaps[0].Places, 10)
	assert.Equal(t, whole.Summary(), bounded.Summary())
	require.Len(t, bounded.Overlaps, 3)
	assert.Equal(t, []string{"20:7", "21:7"}, bounded.Overlaps[0].Places)
	page, err := bounded.Page()
	require.NoError(t, err)
	assert.Contains(t, string(page), "other tools, 20 times")
}

func TestWaitsAreCompared(t *testing.T) {
	r := Replay([]*transcript.Message{message("1", "edit a 0 2", "edit b 2 4", "read c 4 5")}, 8)
	assert.Equal(t, Waits{Messages: 1, Recorded: time.Second, Rolling: time.Second, Keyed: time.Second}, r.Waits, "the calls came one by one")
	assert.Equal(t, "That is no gain that you would notice.", r.Summary()[len(r.Summary())-1])

	m := message("1", "edit a 0 2", "edit b 2 4", "read c 4 5")
	for _, c := range m.Calls {
		c.Arrived = begin
	}
	r = Replay([]*transcript.Message{m}, 8)
	assert.Equal(t, Waits{Messages: 1, Recorded: 5 * time.Second, Rolling: 5 * time.Second, Keyed: 2 * time.Second, Waves: 2 * time.Second}, r.Waits)
	require.Len(t, r.Faster, 1)
	assert.Equal(t, 3*time.Second, r.Faster[0].Saved)
}

func TestWavesAreTimedOnlyIfAllCallsOfEachMessageArrivedAtOnce(t *testing.T) {
	whole := atOnce(message("1", "edit a 0 3", "edit b 3 4", "edit b 4 7"))
	r := Replay([]*transcript.Message{whole}, 8)
	assert.Regexp(t, `pool.* 7s .*keyed scheduler.* 4s\. Its default scheduler, waves, would have taken 6s\.$`, r.Summary()[2])
	assert.Len(t, r.Summary(), 3, "a gain needs no remark")
	assert.Contains(t, pageOf(t, r), "<b>keywave, keyed</b>")

	r = Replay([]*transcript.Message{message("2", "edit a 0 1", "edit b 1 2"), whole}, 8)
	assert.Zero(t, r.Waits.Waves)
	assert.Contains(t, r.Summary()[2], "waves, can be slower than keyed.")
}

func TestAFindingSaysWhatTheCallsShare(t *testing.T) {
	for want, rule := range map[string]rules.Rule{
		"a file":                      rules.WritesPath("filePath"),
		"a URL":                       {Writes: []rules.Use{{URL: "filePath"}}},
		`data under the key "rooms"`:  rules.WritesKey("rooms", "filePath"),
		`data under the key "memory"`: rules.WritesKey("mcp/memory", ""),
	} {
		m := message("1", "book - 0 1", "book - 0 1")
		if want == "a URL" {
			m = message("1", "book https://example.com/a 0 1", "book https://example.com/a 0 1")
		}
		r := ReplayWith(slices.Values([]*transcript.Message{m}), 8, 0, rules.Rules{"book": rule})
		require.Len(t, r.Overlaps, 1, want)
		assert.Equal(t, "book and book overlapped, although they share "+want, r.Overlaps[0].Text)
	}
}

// Cursor has no times at all.
func TestLogsWithoutTimes(t *testing.T) {
	m := message("1", "edit a 0 2", "edit a 0 3")
	for _, c := range m.Calls {
		c.Arrived, c.Started, c.Ended = time.Time{}, time.Time{}, time.Time{}
	}
	r := Replay([]*transcript.Message{m}, 8)
	assert.Equal(t, []string{"The logs do not say when calls started, so they cannot show whether conflicting calls overlapped."}, r.Summary())
}

func TestCopiesCountOnce(t *testing.T) {
	one, two, other := message("1", "edit a 0 2"), message("2", "edit a 0 2"), message("3", "edit a 0 2")
	one.Calls[0].ID, two.Calls[0].ID = "toolu_0123456789", "toolu_0123456789"
	r := Replay([]*transcript.Message{one, two, other}, 8)
	assert.Equal(t, 2, r.Messages)
	assert.Equal(t, 1, r.Copies)
	assert.Contains(t, r.Summary()[0], "nothing to run at the same time")
}

// Claude Code records when a call arrived and when its result was there, and runs edits one by one.
func TestStartsAreEstimated(t *testing.T) {
	m := message("1", "Edit a 0 2", "Edit b 0 3")
	m.Agent = "claude-code"
	for _, c := range m.Calls {
		c.Started = time.Time{}
	}
	r := Replay([]*transcript.Message{m}, 8)
	assert.Equal(t, 3*time.Second, r.Waits.Recorded)
	assert.Contains(t, r.Summary()[0], "do not say when calls started")
	assert.Empty(t, r.Overlaps)
}

func TestPage(t *testing.T) {
	m := message("<b>", "edit a 0 2", "edit a 1 3")
	page, err := Replay([]*transcript.Message{m}, 8).Page()
	require.NoError(t, err)
	assert.Contains(t, string(page), "<h1>Conflicting calls overlapped in 1 message. The logs have enough detail for 1 of 1 message with several calls.</h1>")
	assert.Contains(t, string(page), "1 call too early")
	assert.NotContains(t, string(page), "<b>:7", "text of logs is no markup")
	for _, outside := range []string{"<script", "http://", "https://", "src="} {
		assert.NotContains(t, string(page), outside)
	}
}

var update = flag.Bool("update", false, "write the drawing of the README")

// TestDrawing compares the drawing in the README with the one that three edits at once give today.
func TestDrawing(t *testing.T) {
	m := message("1", "edit list.txt 0 1", "edit list.txt 0 1", "edit todo.txt 0 1")
	timelines := Replay([]*transcript.Message{m}, 8).Overlaps[0].Timelines()
	timelines[0].Title, timelines[2].Title = "All at once", "With keywave"
	var b bytes.Buffer
	require.NoError(t, timeline.WriteSVG(&b, timelines...))
	drawing := strings.Replace(b.String(), "1 call too early", "an edit is lost", 1)
	const file = "testdata/edits.svg"
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(drawing), 0o600))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, string(want), drawing, "go test ./bench -update writes it")
}
