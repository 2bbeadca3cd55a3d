package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A checkedCall is a call with its tool, or with the reason why it must not run.
type checkedCall struct {
	Call
	tool    Tool
	refusal error
}

// dispatch runs the calls of one message. It returns a result for each, even with an error.
func (c *Conversation) dispatch(ctx context.Context, calls []Call) ([]Result, error) {
	var checked []checkedCall
	for _, call := range calls {
		tool, refusal := c.check(ctx, call) // asks for an approval, while no call holds claims
		checked = append(checked, checkedCall{call, tool, refusal})
	}
	claims := func(call checkedCall) plan.Call {
		if call.refusal != nil {
			return plan.Free() // it only fails, so no call needs to wait for it
		}
		return call.tool.Claims(call.Args)
	}
	run := func(ctx context.Context, call checkedCall) (string, error) {
		if call.refusal != nil {
			return "", call.refusal
		}
		defer c.user.Show("ended: " + call.String()) // answer would wait for the earlier calls
		return call.tool.Run(ctx, call.Args)
	}
	var results []Result
	answer := func(call checkedCall, text string, err error) {
		switch e := err.(type) {
		case nil:
		case *exec.NotRunError:
			text = "The call did not run: " + e.Cause.Error()
		case *exec.AbandonedError:
			text = "The call did not stop in time, and may still have an effect."
		default: // the tool has failed or panicked
			text = err.Error()
		}
		results = append(results, Result{Call: call.Call, Text: text, Failed: err != nil})
	}
	err := exec.Each(ctx, checked, claims, run, answer,
		exec.In(c.workspace.domain),
		exec.Admit(plan.NewKeyed), // in waves, unrelated calls could wait for a slow sub-agent
		exec.GracePeriod(5*time.Second),
	)
	return results, err
}

// check returns the tool of a call, or an error if the call must not run.
func (c *Conversation) check(ctx context.Context, call Call) (Tool, error) {
	tool, found := c.tools[call.Name]
	if !found {
		return Tool{}, fmt.Errorf("there is no tool %q", call.Name)
	}
	if !tool.NeedsApproval {
		return tool, nil
	}
	reply, err := c.ask(ctx, "Allow "+call.String()+"?")
	if err != nil {
		return Tool{}, fmt.Errorf("the call was not approved: %w", err)
	}
	if reply != "yes" {
		return Tool{}, errors.New("the user has rejected the call")
	}
	return tool, nil
}
