package main

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// timeWithApprovals returns the virtual time that messages take if each call is approved at once.
func timeWithApprovals(t *testing.T, messages [][]bench.TimedCall, opts ...exec.Option) (total time.Duration) {
	classify := func(c bench.TimedCall) plan.Call { return c.Class }
	approve := func(context.Context, bench.TimedCall) error { return nil }
	run := func(_ context.Context, c bench.TimedCall) (int, error) {
		time.Sleep(c.Takes)
		return 0, nil
	}
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		done := func(_ bench.TimedCall, _ int, err error) { assert.NoError(t, err) }
		for _, calls := range messages {
			require.NoError(t, exec.EachApproved(t.Context(), calls, classify, approve, run, done, opts...))
		}
		total = time.Since(start)
	})
	return total
}

func TestTheOrderOfApprovalsCostsUnderOnePercent(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it runs all recorded messages: set KEYWAVE_EXHAUSTIVE=1")
	}
	t.Chdir("../..")
	sets := map[string][][]bench.TimedCall{"coding agents": readRecordings()}
	for name, set := range readBusiness() {
		sets[name+", simple claims"] = set.timed(businessCall.simple)
		sets[name+", exact claims"] = set.timed(businessCall.exact)
	}
	for name, messages := range sets {
		price := ratio(timeWithApprovals(t, messages), timeWithApprovals(t, messages, exec.Admit(plan.NewKeyed)))
		t.Logf("%s: %.4f times as long as with keyed", name, price)
		assert.Less(t, price, 1.01, name)
	}
}
