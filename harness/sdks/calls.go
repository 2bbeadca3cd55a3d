package sdks

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
)

// shortener keeps the results of one message from filling the model's context. Its limits are in bytes.
var shortener = &tool.Pipeline{Budget: tool.Budget{Message: 400_000, Files: 16 << 20}}

// runCalls returns one result for each call, even together with an error. Add the results to the
// history before you return that error, because providers refuse a call without a result.
func runCalls(ctx context.Context, tools tool.Tools, calls []tool.Call) ([]tool.Result, error) {
	// The grace period gives up on a tool that is still running five seconds after a cancel.
	results, runErr := tool.Run(ctx, tools, calls, exec.GracePeriod(5*time.Second))
	if results == nil { // no call could start, for example because the tenant is unknown
		results = slices.Repeat([]tool.Result{{Code: tool.NotRun}}, len(calls)) // Finish adds the text
	}

	// If a tool runs this loop as a sub-agent, tool.Run applies the policy of the outer call.
	// shortener.Run would replace that policy, so the budget is a step of its own.
	shortened, err := shortener.Finish(ctx, tools, calls, results, 0)
	if err != nil {
		return results, errors.Join(runErr, err)
	}
	return shortened, runErr
}
