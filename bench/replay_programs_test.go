package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/rules"
)

// The records in this file are synthetic, in the form of Codex 0.177.3. Times are in milliseconds.

func codexRecord(at int, payload string, args ...any) string {
	stamp := begin.Add(time.Duration(at) * time.Millisecond).Format(time.RFC3339Nano)
	return fmt.Sprintf(`{"timestamp":%q,"cwd":"/w","payload":{%s}}`, stamp, fmt.Sprintf(payload, args...))
}

func program(text string) string {
	return codexRecord(0, `"type":"custom_tool_call","call_id":"p","name":"exec","input":%q`, text)
}

var (
	editsInALoop = program(`await Promise.all(edits.map(e => tools.mcp__fs__edit_file(e)))`)
	programEnds  = codexRecord(0, `"type":"custom_tool_call_output","call_id":"p"`)
)

func directEdit(id string) string {
	return codexRecord(0, `"type":"function_call","call_id":%q,"name":"mcp__fs__edit_file","arguments":{"path":"a"}`, id)
}

func item(id string, from, to int, members string) string {
	const format = `"type":"item_completed","item":{"id":%q,%s},"started_at_ms":%d,"completed_at_ms":%d`
	return codexRecord(to, format, id, members, begin.UnixMilli()+int64(from), begin.UnixMilli()+int64(to))
}

// mcpItem is a call that has spent the last part of its time with the server.
func mcpItem(id, tool, path string, from, to int, atServer float64) string {
	const format = `"type":"McpToolCall","server":"my-fs","tool":%q,"arguments":{"path":%q},"duration":{"nanos":%.0f}`
	return item(id, from, to, fmt.Sprintf(format, tool, path, atServer*1e6))
}

func editItem(id string, from, to int, atServer float64) string {
	return mcpItem(id, "edit_file", "a", from, to, atServer)
}

func readCodex(t testing.TB, records ...string) []*transcript.Message {
	file := filepath.Join(t.TempDir(), "log.jsonl")
	require.NoError(t, os.WriteFile(file, []byte(strings.Join(records, "\n")), 0o600))
	log, err := transcript.Read(file)
	require.NoError(t, err)
	require.Zero(t, log.Unread)
	return log.Messages
}

func pageOf(t *testing.T, r *Report) string {
	page, err := r.Page()
	require.NoError(t, err)
	return string(page)
}

func TestEditsThatAProgramHasLostAreFound(t *testing.T) {
	log, err := transcript.Read("testdata/codex_lost_in_program.jsonl")
	require.NoError(t, err)
	r := Replay(log.Messages, 8)
	assert.Equal(t, "Conflicting calls overlapped in 1 message, within programs.", r.Summary()[0])
	assert.Contains(t, r.Summary(), "1 program of Codex made 3 calls.")
	assert.Equal(t, []int{1, 0, 0, 0}, []int{r.Messages, r.Several, r.Judged, r.Waits.Messages})
	require.Len(t, r.Overlaps, 1)
	f := r.Overlaps[0]
	assert.Equal(t, "mcp__fs__edit_file and mcp__fs__edit_file overlapped within a program, although they share a file", f.Text)
	assert.Equal(t, []string{"testdata/codex_lost_in_program.jsonl:2"}, f.Places)

	assertOnlyRecorded(t, f)
	page := pageOf(t, r)
	assert.Regexp(t, "(?s)does not say in which order.*timeline early.*As recorded.*a.txt", page)
	assert.NotRegexp(t, "in this order|too early|Rolling pool", page)
}

func TestMCPCallsOverlapOnlyWhileTheirServerHasThem(t *testing.T) {
	type times struct {
		from, to int
		atServer float64
	}
	for name, c := range map[string]struct {
		a, b     times
		overlaps int
	}{
		"at once":           {times{20, 320, 300}, times{21, 321, 300}, 1},
		"approved together": {times{20, 1320, 300}, times{21, 1321, 300}, 1},
		"one by one":        {times{20, 320, 300}, times{320, 620, 300}, 0},
		"rounded":           {times{20, 25, 5.8}, times{25, 30, 5.8}, 0},
		"approved in turn":  {times{20, 1320, 300}, times{21, 2320, 300}, 0},
		"last one first":    {times{20, 2320, 300}, times{21, 1320, 300}, 0},
		"first refused":     {times{20, 1200, 0}, times{21, 1320, 300}, 0},
		"last refused":      {times{20, 1320, 300}, times{21, 1200, 0}, 0},
	} {
		for prefix, calls := range map[string][]string{
			"exec-": {editsInALoop},
			"call-": {directEdit("call-a"), directEdit("call-b")},
		} {
			a := editItem(prefix+"a", c.a.from, c.a.to, c.a.atServer)
			b := editItem(prefix+"b", c.b.from, c.b.to, c.b.atServer)
			r := Replay(readCodex(t, append(calls, a, b)...), 8)
			assert.Len(t, r.Overlaps, c.overlaps, "%s, %s", name, prefix)
			assert.Empty(t, r.Faster, "%s, %s", name, prefix)
		}
	}
}

func TestAWaitForAnApprovalIsNeitherAGainNorAnOverlap(t *testing.T) {
	calls := []string{directEdit("a"), directEdit("b")}
	inTurn := Replay(readCodex(t, append(calls, editItem("a", 0, 3000, 200), editItem("b", 3000, 6000, 200))...), 8)
	assert.Equal(t, 6*time.Second, inTurn.Waits.Keyed)

	together := Replay(readCodex(t, append(calls, editItem("a", 0, 3000, 200), editItem("b", 0, 3100, 200))...), 8)
	assert.Regexp(t, `longer than recorded\..* The simulation counts each wait`, strings.Join(together.Summary(), " "))
	second := together.Overlaps[0].Example[1]
	assert.Equal(t, Span{2900 * time.Millisecond, 3100 * time.Millisecond}, second.Recorded)

	unasked := Replay(readCodex(t, append(calls, editItem("a", 0, 3000, 3000), editItem("b", 0, 3000, 3000))...), 8)
	assert.Regexp(t, `recorded\. The simulation limits .* commands that may write\.$`, strings.Join(unasked.Summary(), " "))

	calls[1] = strings.Replace(calls[1], `"path":"a"`, `"path":"b"`, 1)
	twoFiles := Replay(readCodex(t, append(calls, editItem("a", 0, 3000, 200), editItem("b", 0, 4000, 4000))...), 8)
	assert.NotRegexp(t, "beats|longer than", strings.Join(twoFiles.Summary(), " "))
}

func TestOnlyTheDurationOfAnMCPCallMovesItsStart(t *testing.T) {
	for _, members := range []string{
		`"type":"McpToolCall"`,
		`"type":"McpToolCall","status":"completed","duration":"0.3s"`,
		`"type":"McpToolCall","duration":{"secs":-1}`,
		`"type":"CommandExecution","duration":{"nanos":1000}`,
	} {
		messages := readCodex(t, directEdit("a"), directEdit("b"), item("a", 0, 300, members), item("b", 0, 310, members))
		assert.Len(t, Replay(messages, 8).Overlaps, 1, members)
	}
}

func TestADamagedTimeInAProgramIsNotDrawn(t *testing.T) {
	const far = 1 << 30 // 12 days
	r := Replay(readCodex(t, editsInALoop, editItem("exec-a", 0, far, far), editItem("exec-b", 0, far, far)), 8)
	assert.Contains(t, pageOf(t, r), "no times that can be drawn")
}

func TestNoRuleMakesAProgramFaster(t *testing.T) {
	messages := readCodex(t, editsInALoop, directEdit("a"), editItem("a", 0, 300, 300),
		codexRecord(900, `"type":"custom_tool_call_output","call_id":"p"`))
	r := ReplayWith(slices.Values(messages), 8, 0, rules.Rules{"*": {Free: true}})
	assert.Equal(t, r.Waits.Rolling, r.Waits.Keyed)
	assert.Equal(t, 1, r.Programs)
	assert.Empty(t, Replay(messages, 8).NoRule)
	assert.Zero(t, Replay([]*transcript.Message{message("1", "exec a 0 1")}, 8).Programs, "of another agent")
}

func TestAProgramIsNeverCleared(t *testing.T) {
	const command = `"type":"CommandExecution","command":["bash","-lc","make"],"duration":{"secs":1}`
	edit := editItem("exec-a", 20, 320, 300)
	for name, c := range map[string]struct {
		records []string
		calls   int
	}{
		"without items":      {[]string{editsInALoop}, 1},
		"hidden calls":       {[]string{program(`await tools[name](x)`)}, 0},
		"two files":          {[]string{editsInALoop, edit, mcpItem("exec-b", "edit_file", "b", 20, 320, 300)}, 2},
		"a repeated record":  {[]string{editsInALoop, edit, edit}, 1},
		"an unknown call":    {[]string{editsInALoop, edit, editItem("call-b", 20, 320, 300)}, 1},
		"before any program": {[]string{edit, editsInALoop, editItem("exec-b", 20, 320, 300)}, 1},
		"Codex's own tools": {[]string{
			program(`tools.exec_command(c); tools.read_mcp_resource(r); tools.mcp__fs__edit_file(e)`),
			edit, item("exec-b", 20, 320, command), mcpItem("exec-c", "read_mcp_resource", "a", 20, 320, 300),
		}, 3},
	} {
		r := Replay(readCodex(t, c.records...), 8)
		assert.Regexp(t, "^The logs do not show .* within programs", r.Summary()[0], name)
		assert.Regexp(t, "The rest is unchecked[^.]*.$", strings.Join(r.Summary(), " "), name)
		assert.NotContains(t, strings.Join(r.Summary(), " "), "0 calls", name)
		assert.Equal(t, []int{1, c.calls}, []int{r.Programs, r.ProgramCalls}, name)
	}
}

func TestTheToolsOfProgramsAreCheckedOnceTheyHaveRules(t *testing.T) {
	messages := readCodex(t, editsInALoop,
		mcpItem("exec-a", "cancel-order", "7", 20, 320, 300), mcpItem("exec-b", "ship.order", "7", 20, 320, 300))
	declared := rules.Rules{"ship_order": rules.WritesKey("orders", "id")}
	r := ReplayWith(slices.Values(messages), 8, 0, declared)
	assert.Empty(t, r.Overlaps)
	assert.Equal(t, []string{"mcp__my_fs__cancel_order"}, r.NoRule)
	assert.Contains(t, strings.Join(r.Summary(), " "), "no rule fits them: mcp__my_fs__cancel_order, "+
		"mcp__my_fs__ship_order (its rule does not fit: the argument id is missing).")

	declared["ship_order"] = rules.Rule{}
	r = ReplayWith(slices.Values(messages), 8, 0, declared)
	assert.Contains(t, strings.Join(r.Summary(), " "), "mcp__my_fs__ship_order (its rule is empty")

	declared["ship_order"] = rules.WritesKey("orders", "path")
	declared["mcp__my_fs__cancel_order"] = rules.ReadsKey("orders", "")
	r = ReplayWith(slices.Values(messages), 8, 0, declared)
	require.Len(t, r.Overlaps, 1)
	assert.Contains(t, r.Overlaps[0].Text, `although they share data under the key "orders"`)
	assert.NotContains(t, strings.Join(r.Summary(), " "), "--rules")
}

func TestProgramsAndOtherCallsGetSeparateVerdicts(t *testing.T) {
	const scope = "logs have enough detail for 1 of 1 message with several calls."
	var (
		lost     = []string{editsInALoop, editItem("exec-a", 0, 9, 9), editItem("exec-b", 0, 9, 9), programEnds}
		calls    = []string{directEdit("a"), directEdit("b")}
		apart    = []string{editItem("a", 0, 9, 9), editItem("b", 9, 18, 9)}
		together = []string{editItem("a", 0, 9, 9), editItem("b", 0, 9, 9)}
	)
	for want, records := range map[string][]string{
		"Outside programs, no overlap of calls that conflict was found. The " + scope: slices.Concat(
			calls, apart, []string{editsInALoop}),
		"Conflicting calls overlapped in 1 message, within programs. " +
			"Outside programs, no overlap of calls that conflict was found. The " + scope: slices.Concat(lost, calls, apart),
		"Conflicting calls overlapped in 2 messages. Outside programs, the " + scope: slices.Concat(lost, calls, together),
		"Conflicting calls overlapped in 1 message. Outside programs, the " + scope:  slices.Concat(calls, lost, together),
	} {
		assert.Equal(t, want, Replay(readCodex(t, records...), 8).Summary()[0])
	}
}

func TestNoOverlapInAProgramIsMissed(t *testing.T) {
	classes := rapid.SampledFrom([]plan.Call{
		plan.Reads("a/b"), plan.Writes("a/b"), plan.Writes("a/c"), plan.ReadsTree("a"), plan.Writes("d", "a/c"), plan.Free(),
	})
	seconds := rapid.Map(rapid.IntRange(0, 5), func(n int) time.Duration { return time.Duration(n) * time.Second })
	anyCall := rapid.Custom(func(t *rapid.T) programCall {
		c := &transcript.Call{Started: begin.Add(seconds.Draw(t, "start")), Waited: seconds.Draw(t, "wait")}
		c.Ended = began(c).Add(seconds.Draw(t, "time") / 2)
		return programCall{c, classes.Draw(t, "class")}
	})
	collide := func(a, b programCall) bool {
		return a.Call != b.Call && plan.Conflict(a.class, b.class) && ranTogether(a.Call, b.Call)
	}
	rapid.Check(t, func(t *rapid.T) {
		calls := rapid.SliceOfN(anyCall, 0, 6).Draw(t, "calls")
		want := slices.ContainsFunc(calls, func(a programCall) bool {
			return slices.ContainsFunc(calls, func(b programCall) bool { return collide(a, b) })
		})
		a, b, found := firstOverlap(calls)
		require.Equal(t, want, found)
		require.True(t, !found || collide(a, b))
	})
}

func TestAnInstantOrRefusedCallHidesNoOverlap(t *testing.T) {
	long, instant, late := editItem("exec-a", 20, 90, 70), editItem("exec-b", 20, 20, 0.1), editItem("exec-c", 50, 60, 10)
	refused := editItem("exec-d", 20, 30, 0)
	assert.Len(t, Replay(readCodex(t, editsInALoop, long, instant, refused, late), 8).Overlaps, 1)
}

// BenchmarkProgram reports how many times as long a program of 10,000 calls takes as one of 1,000.
// Linear is 10.
func BenchmarkProgram(b *testing.B) {
	for name, made := range map[string]func(id string, i int) string{
		"at once": func(id string, _ int) string { return mcpItem(id, "edit_file", id, 20, 900, 880) },
		"in turn": func(id string, i int) string { return editItem(id, i, i+1, 1) },
		"reads":   func(id string, _ int) string { return mcpItem(id, "read_file", "a", 20, 900, 880) },
	} {
		b.Run(name, func(b *testing.B) {
			replay := func(n int) time.Duration {
				records := []string{editsInALoop}
				for i := range n {
					records = append(records, made(fmt.Sprint("exec-", i), i))
				}
				start := time.Now()
				r := Replay(readCodex(b, records...), 8)
				require.Equal(b, n, r.ProgramCalls)
				require.Empty(b, r.Overlaps)
				return time.Since(start)
			}
			var few, many time.Duration
			for b.Loop() {
				for range 10 {
					few += replay(1000) / 10
				}
				many += replay(10_000)
			}
			b.ReportMetric(float64(many)/float64(few), "x-1000-calls")
		})
	}
}
