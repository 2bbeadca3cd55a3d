package tool_test

import (
	"context"
	"fmt"
	"log"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type policy = func(context.Context, *tool.Invocation) (tool.Verdict, error)

// withoutRepeats denies a call if an identical one in the same message came first. It leaves all
// other calls to next. It remembers every call in memory, so make one for each conversation.
//
// It does not know what has happened between two copies. So it also denies a second try after a
// failure, and the last call of "set 1, set 2, set 1", which leaves the value at 2. Add an exception
// for the tools that are safe to repeat. A list of the unsafe ones is easily incomplete, because a
// repeated program or sub-agent makes all its calls again.
//
// A copy can still run if its arguments are spelt differently, if only in their spacing, or if it
// comes after a question that was postponed with [tool.ErrPending].
func withoutRepeats(next policy) policy {
	type key struct {
		message         uint64
		name, arguments string
	}
	var firstIndexes sync.Map
	return func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		first, _ := firstIndexes.LoadOrStore(key{c.Submission, c.Call.Name, c.Call.Arguments}, c.Index)
		// A policy is asked again about a call that has waited, which must not look like a repeat.
		if first != c.Index {
			return tool.Verdict{Action: tool.Deny, Reason: "it repeats an earlier call"}, nil
		}
		return next(ctx, c)
	}
}

// How do I run only the first of several identical calls?
func ExamplePipeline_repeatedCalls() {
	allow := func(context.Context, *tool.Invocation) (tool.Verdict, error) {
		return tool.Verdict{Action: tool.Allow}, nil
	}
	pipeline := &tool.Pipeline{Policy: withoutRepeats(allow)}
	results, err := pipeline.Run(context.Background(), mailTools(), mailsTo("sales", "sales", "support"))
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range results {
		fmt.Println(r.Code == tool.Denied)
	}
	// Output:
	// false
	// true
	// false
}

func mailTools() *tool.Set {
	type mail struct{ To string }
	send, err := tool.New(tool.Spec[mail, string]{
		Name:     "send",
		Classify: func(in mail) (plan.Call, error) { return plan.Writes("mailboxes/" + in.To), nil },
		Run:      func(context.Context, mail) (string, error) { return "sent", nil },
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(send)
	if err != nil {
		log.Fatal(err)
	}
	return tools
}

func mailsTo(addresses ...string) (calls []tool.Call) {
	for _, to := range addresses {
		calls = append(calls, tool.Call{Name: "send", Arguments: `{"To":"` + to + `"}`})
	}
	return calls
}

func TestTheFirstOfRepeatedCallsRunsAfterItsApprovalInEachMessage(t *testing.T) {
	ask := func(context.Context, *tool.Invocation) (tool.Verdict, error) {
		return tool.Verdict{Action: tool.Ask}, nil
	}
	yes := func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{Allow: true}, nil }
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		pipeline := &tool.Pipeline{Policy: withoutRepeats(ask), Approve: yes, AskWhen: when}
		for range 2 {
			calls := mailsTo("sales", "sales", "sales")
			results, err := pipeline.Run(t.Context(), mailTools(), calls, exec.In(exec.NewDomain()))
			require.NoError(t, err)
			assert.Equal(t, "sent", results[0].Text())
			assert.Equal(t, []tool.Code{tool.Denied, tool.Denied}, []tool.Code{results[1].Code, results[2].Code})
		}
	}
}
