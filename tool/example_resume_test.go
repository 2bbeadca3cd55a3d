package tool_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync/atomic"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A refund waits for an approval that another process gets.
func ExamplePipeline_Resume() {
	type Order struct {
		ID string `json:"id"`
	}
	check := func(err error) {
		if err != nil && !errors.Is(err, tool.ErrPending) {
			log.Fatal(err)
		}
	}
	orderTool := func(name string) *tool.Tool {
		t, err := tool.New(tool.Spec[Order, string]{
			Name:     name,
			Classify: func(in Order) (plan.Call, error) { return plan.Writes("orders/" + in.ID), nil },
			Run:      func(_ context.Context, in Order) (string, error) { return name + " " + in.ID, nil },
		})
		check(err)
		return t
	}
	tools, err := tool.NewSet(orderTool("refund"), orderTool("close"))
	check(err)
	pipeline := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Call.Name == "refund" {
				return tool.Verdict{Action: tool.Ask, Reason: "It moves money."}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) {
			return tool.Answer{}, tool.ErrPending
		},
	}

	calls := []tool.Call{
		{Name: "refund", Arguments: `{"id": "1"}`},
		{Name: "close", Arguments: `{"id": "1"}`},
		{Name: "close", Arguments: `{"id": "2"}`},
	}
	results, err := pipeline.Run(context.Background(), tools, calls)
	check(err)
	fmt.Println(results[0].Code, results[1].Code, results[2].Text())
	question := results[0].Pending.Question // show it to a person, with calls[0]
	var row atomic.Pointer[[]tool.Result]   // stands for a row in a database
	row.Store(&results)

	// Hours later, the answer comes.
	read := row.Load()
	final, err := pipeline.Resume(context.Background(), tools, tool.Resumption{
		Calls:   calls,
		Results: *read,
		Answers: map[string]tool.Answer{question: {Allow: true}},
		Take: func(_ context.Context, interrupted []tool.Result) error {
			swapped := row.CompareAndSwap(read, &interrupted)
			if !swapped {
				return errors.New("another replica has resumed the message")
			}
			return nil
		},
	})
	check(err)
	row.Store(&final)
	for _, r := range final {
		fmt.Println(r.Text())
	}
	// Output:
	// PENDING PENDING close 2
	// refund 1
	// close 1
	// close 2
}
