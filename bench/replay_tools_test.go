package bench

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/bench/transcript"
)

func TestCallsBesideAnEditAreClassified(t *testing.T) {
	for _, tt := range []struct{ tool, arguments, want string }{
		{"bash", `{"command": "cat src/a.go | wc -l"}`, "conflict"},
		{"bash", `{"command": "cat src/b.go"}`, "none"},
		{"bash", `{"command": "cat /w/src/a.go"}`, "conflict"},
		{"bash", `{"command": "wc src/*.go"}`, "conflict"},
		{"bash", `{"command": "git diff"}`, "conflict"},
		{"bash", `{"command": "rg foo"}`, "conflict"},
		{"bash", `{"command": "cd src && head a.go"}`, "conflict"},
		{"bash", `{"command": "cd /other && grep -r x ."}`, "none"},
		{"bash", `{"command": "cat ../w/src/a.go"}`, "unclear"},
		{"bash", `{"command": "make"}`, "unclear"},
		{"exec_command", `{"cmd": "sed -n 1,4p a.go", "workdir": "/w/src"}`, "conflict"},
		{"shell", `{"command": ["bash", "-lc", "cat src/a.go"]}`, "conflict"},
		{"shell", `{"command": ["cat", "it's; rm src/a.go"]}`, "none"},
		{"mcp__files__write_file", `{"path": "src/a.go"}`, "conflict"},
		{"files_move_file", `{"source": "b", "destination": "c"}`, "none"},
		{"mcp__files__new_tool", `{"path": "src/a.go"}`, "unclear"},
	} {
		m := message("1", "edit src/a.go 0 2", tt.tool+" - 1 3")
		m.Calls[1].Arguments = tt.arguments
		r := Replay([]*transcript.Message{m}, 8)
		verdicts := map[[3]int]string{{1, 1, 0}: "conflict", {1, 0, 0}: "none", {0, 0, 1}: "unclear"}
		assert.Equal(t, tt.want, verdicts[[3]int{r.Judged, len(r.Overlaps), r.Unclear}], tt.arguments)
	}
}

func TestLogsOfKeywaveAreTakenAtTheirWord(t *testing.T) {
	m := message("1", "shell - 0 2", "own_tool - 0 2", "edit - 0 2", "edit - 0 2")
	m.Agent, m.Calls[2].Arguments, m.Calls[3].Arguments = "keywave", `{"path": "a"}`, `{"path": "A"}`
	r := Replay([]*transcript.Message{m}, 8)
	assert.Empty(t, r.Overlaps)
	assert.Equal(t, 1, r.Unchecked)
	assert.Equal(t, r.Waits.Recorded, r.Waits.Keyed)
}

func TestReplayedMessagesAreNotKept(t *testing.T) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	r := ReplaySeq(func(yield func(*transcript.Message) bool) {
		before := heap()
		for i := range 200 {
			m := message(fmt.Sprint(i), "write a 0 1")
			m.Calls[0].Arguments = strings.Repeat("x", 20_000)
			yield(m)
		}
		assert.Less(t, heap()-before, 1_000_000, "of 4 MB")
	}, 8, 0)
	assert.Equal(t, 200, r.Messages)
}
