package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// hotelLog returns the log of a session whose second answer shows a room, books it and lists the
// bills. The listing has the given claims, and a failed request comes before that answer.
func hotelLog(t *testing.T, listing plan.Call, options ...exec.Option) string {
	classes := map[string]plan.Call{"show": plan.Reads("rooms/oak"), "book": plan.Writes("rooms/oak", "bills"), "list": listing}
	var tools []*tool.Tool
	var calls []tool.Call
	for _, name := range []string{"show", "book", "list"} {
		made, err := tool.New(tool.Spec[struct{}, string]{
			Name:     name,
			Classify: func(struct{}) (plan.Call, error) { return classes[name], nil },
			Run: func(context.Context, struct{}) (string, error) {
				time.Sleep(time.Second)
				return "ok", nil
			},
		})
		require.NoError(t, err)
		tools, calls = append(tools, made), append(calls, tool.Call{Name: name})
	}
	set, err := tool.NewSet(tools...)
	require.NoError(t, err)

	requests := 0
	model := func(context.Context, harness.Request) (session.Message, error) {
		requests++
		switch requests {
		case 2:
			return session.Message{}, errors.New("down")
		case 3:
			return session.Message{Calls: calls}, nil
		}
		return session.Message{Content: tool.Text("Done.").Content}, nil
	}
	file := filepath.Join(t.TempDir(), "log.jsonl")
	synctest.Test(t, func(t *testing.T) {
		log, err := session.Open(file)
		require.NoError(t, err)
		defer log.Close()
		agent, err := harness.New(t.Context(), log, harness.Config{Model: model, Tools: set, Options: options})
		require.NoError(t, err)
		for range 3 {
			_, err = agent.Ask(t.Context(), "Go.")
		}
		require.NoError(t, err)
	})
	return file
}

func replayHotel(t *testing.T, log string, flags ...string) string {
	rules := filepath.Join(t.TempDir(), "rules.json")
	require.NoError(t, os.WriteFile(rules, []byte(`{"show": {"reads": [{"key": "rooms"}]},
		"book": {"writes": [{"key": "rooms"}, {"key": "bills"}]}, "list": {"reads": [{"key": "bills"}]}}`), 0o600))
	out, err := keywave(t, append([]string{"replay", log, "--rules", rules}, flags...)...)
	require.NoError(t, err)
	return out
}

func TestReplayNamesTheStepInWhichACallOvertook(t *testing.T) {
	log := hotelLog(t, plan.Free())
	out := replayHotel(t, log, "--html", "page.html")
	assert.Regexp(t, `^Conflicting calls ran in reversed order in 1 message\.`, out)
	assert.Contains(t, out, `1 × book and list ran in reversed order, although they share data under the key "bills" (see `+
		log+", step 2)\n")
	page, err := os.ReadFile("page.html")
	require.NoError(t, err)
	assert.Contains(t, string(page), "log.jsonl, step 2<")

	drawn, err := keywave(t, "log", log)
	require.NoError(t, err)
	assert.Contains(t, drawn, "step 2\n  1 show")

	var report bench.Report
	require.NoError(t, json.Unmarshal([]byte(replayHotel(t, log, "--json")), &report))
	assert.Equal(t, []string{log}, report.Overlaps[0].Places)
	assert.Equal(t, log, report.Overlaps[0].ExamplePlace())
}

func TestTheAdviceOnAReversedOrderHelps(t *testing.T) {
	rightClaims := plan.Reads("bills")
	withFirstFit := replayHotel(t, hotelLog(t, rightClaims, exec.Admit(plan.NewFirstFit)))
	assert.Regexp(t, "(?s)ran in reversed order.*first-fit.*use waves or keyed", withFirstFit)
	for _, option := range []exec.Option{exec.Admit(plan.NewWaves), exec.Admit(plan.NewKeyed)} {
		assert.Regexp(t, "^No overlap", replayHotel(t, hotelLog(t, rightClaims, option)))
	}
}
