package bench

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench/internal/recorded"
	"github.com/keywave-go/keywave/plan"
)

// TestRecordedMessages counts what bench/README.md says about recorded messages. Run it with -v.
func TestRecordedMessages(t *testing.T) {
	all, err := recorded.Read("testdata/messages.jsonl.gz")
	require.NoError(t, err)
	messages, onlyRead, atOnce, overlapped := 0, 0, 0, 0
	total := map[string]time.Duration{}
	for _, m := range all {
		messages++
		calls := make([]Call, len(m.Calls))
		reads, tools, overlap := true, true, false
		for i, c := range m.Calls {
			calls[i] = Call{class: c.Class(), takes: c.Estimate * time.Millisecond, Arrived: c.Start * time.Millisecond}
			reads, tools = reads && c.Access == "read", tools && c.Access != "spawn"
			for j, before := range m.Calls[:i] {
				_, _, conflict := shared(calls[j].class, calls[i].class)
				overlap = overlap || conflict && !c.Guess && !before.Guess && c.Start < before.Start+before.Took
			}
		}
		if reads {
			onlyRead++
		}
		if m.Agent == "opencode" || m.Agent == "copilot-cli" { // they run all calls at once, and record when
			atOnce++
			if overlap {
				overlapped++
			}
		}
		if !tools {
			continue
		}
		for name, admission := range map[string]func() plan.Admission{
			"one by one": plan.NewSerial, "rolling pool": plan.NewRolling, "waves": plan.NewWaves, "keyed": plan.NewKeyed,
		} {
			total[name] += wait(calls, simulate(admission(), calls, 8))
		}
	}
	t.Logf("%d messages with several calls; in %d of them, all calls only read", messages, onlyRead)
	t.Logf("%d messages of agents that run all calls at once; in %d of them, calls that conflict overlapped", atOnce, overlapped)
	t.Log("time from the last call to the last result:", fmt.Sprint(total))
	require.LessOrEqual(t, total["keyed"], total["rolling pool"])
	require.Equal(t, 9, overlapped)
}
