package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// callTime is how long every call takes.
const callTime = time.Second

// needsLookup reports whether the simple claims of a call have a key that its arguments do not name.
func (c businessCall) needsLookup() bool {
	return slices.ContainsFunc(c.simpleKeys(), func(k businessKey) bool { return k.Lookup })
}

// recordedTools returns two tools that take a recorded call as their arguments.
func recordedTools(t *testing.T, lookupTime time.Duration) tool.Tools {
	run := func(context.Context, businessCall) (string, error) {
		time.Sleep(callTime)
		return "ok", nil
	}
	plain, err := tool.New(tool.Spec[businessCall, string]{
		Name:     "plain",
		Classify: func(c businessCall) (plan.Call, error) { return c.simple(), nil },
		Run:      run,
	})
	require.NoError(t, err)
	looking, err := tool.New(tool.Spec[businessCall, string]{
		Name: "looking",
		ClassifyContext: func(_ context.Context, c businessCall) (plan.Call, error) {
			time.Sleep(lookupTime)
			return c.simple(), nil
		},
		Run: run,
	})
	require.NoError(t, err)
	tools, err := tool.NewSet(plain, looking)
	require.NoError(t, err)
	return tools
}

func (m businessMessage) toolCalls(t *testing.T) (calls []tool.Call) {
	for _, c := range m.Calls {
		arguments, err := json.Marshal(c)
		require.NoError(t, err)
		call := tool.Call{Name: "plain", Arguments: string(arguments)}
		if c.needsLookup() {
			call.Name = "looking"
		}
		calls = append(calls, call)
	}
	return calls
}

// timeWithLookups returns the virtual time that tool.Run takes for the messages, one after another.
func (s businessSet) timeWithLookups(t *testing.T, lookupTime time.Duration, inDomain bool) (total time.Duration) {
	tools := recordedTools(t, lookupTime)
	synctest.Test(t, func(t *testing.T) {
		var options []exec.Option
		if inDomain {
			options = append(options, exec.In(exec.NewDomain()))
		}
		start := time.Now()
		for _, m := range s {
			results, err := tool.Run(t.Context(), tools, m.toolCalls(t), options...)
			require.NoError(t, err)
			for _, r := range results {
				require.Equal(t, "ok", r.Text())
			}
		}
		total = time.Since(start)
	})
	return total
}

// lookupTable returns the times of waves relative to the pool, which needs no look-ups.
func (s businessSet) lookupTable(t *testing.T) string {
	pool, err := bench.Compare(plan.NewRolling, usual.limit, s.timed(businessCall.simple)...)
	require.NoError(t, err)
	poolTime := pool.Rolling / round * callTime

	lookupTimes := []time.Duration{0, callTime / 100, callTime / 10, callTime}
	var table strings.Builder
	table.WriteString("| time of a look-up, call = 1 |")
	for _, lookupTime := range lookupTimes {
		fmt.Fprintf(&table, " %g |", ratio(lookupTime, callTime))
	}
	table.WriteString("\n|---|--:|--:|--:|--:|\n")
	row := func(name string, inDomain bool) {
		fmt.Fprintf(&table, "| %s |", name)
		for _, lookupTime := range lookupTimes {
			fmt.Fprintf(&table, " %.2f |", ratio(s.timeWithLookups(t, lookupTime, inDomain), poolTime))
		}
		table.WriteString("\n")
	}
	row("without a domain", false)
	row("in a domain", true)
	return table.String()
}

func TestThePageHasTheCurrentCostOfLookups(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it runs the shop's messages eight times: set KEYWAVE_EXHAUSTIVE=1")
	}
	t.Chdir("../..")
	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	retail := readBusiness()["retail"]
	withLookups := 0
	for _, m := range retail {
		if slices.ContainsFunc(m.Calls, businessCall.needsLookup) {
			withLookups++
		}
	}
	count := fmt.Sprintf("%d of its %s messages", withLookups, thousands(len(retail)))
	table := retail.lookupTable(t)
	t.Logf("The shop needs look-ups in %s.\n%s", count, table)

	for _, figures := range []string{count, "\n" + table + "\n"} {
		assert.True(t, strings.Contains(string(page), figures), "bench/README.md lacks:\n%s", figures)
	}
}
