package tool_test

import (
	"context"
	"fmt"
	"log"
	"sync"

	"github.com/keywave-go/keywave/tool"
)

// nothingAfterTheEnd denies the calls of a message that follow a tool with EndsTurn, and leaves all
// others to next. That tool must be exclusive, so that it is judged before them. The policy remembers
// each such message in memory, so make one for each conversation.
//
// It denies those calls even if the tool then fails. If it waited for the outcome, a later call could
// be postponed by then, and would be resumed as part of another Submission.
func nothingAfterTheEnd(
	next func(context.Context, *tool.Invocation) (tool.Verdict, error),
) func(context.Context, *tool.Invocation) (tool.Verdict, error) {
	var ends sync.Map // for each Submission, the Index of its first call that ends the turn
	return func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		if c.Tool.EndsTurn {
			ends.LoadOrStore(c.Submission, c.Index)
		}
		end, found := ends.Load(c.Submission)
		if found && c.Index > end.(int) {
			return tool.Verdict{Action: tool.Deny, Reason: "it follows a call that ends the turn"}, nil
		}
		return next(ctx, c)
	}
}

// How do I keep later calls from changing the work that a tool with EndsTurn has checked?
func ExamplePipeline_finalCheck() {
	edit, err := tool.New(tool.Spec[struct{}, string]{
		Name: "edit",
		Run:  func(context.Context, struct{}) (string, error) { return "edited", nil },
	})
	if err != nil {
		log.Fatal(err)
	}
	finish, err := tool.New(tool.Spec[struct{}, string]{
		Name:     "finish",
		EndsTurn: true,
		Run:      func(context.Context, struct{}) (string, error) { return "the tests pass", nil },
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(edit, finish)
	if err != nil {
		log.Fatal(err)
	}
	allow := func(context.Context, *tool.Invocation) (tool.Verdict, error) {
		return tool.Verdict{Action: tool.Allow}, nil
	}
	pipeline := &tool.Pipeline{Policy: nothingAfterTheEnd(allow)}
	calls := []tool.Call{{Name: "edit"}, {Name: "finish"}, {Name: "edit"}}
	results, err := pipeline.Run(context.Background(), tools, calls)
	if err != nil {
		log.Fatal(err)
	}
	for i, r := range results {
		fmt.Println(calls[i].Name, "is denied:", r.Code == tool.Denied)
	}
	// Output:
	// edit is denied: false
	// finish is denied: false
	// edit is denied: true
}
