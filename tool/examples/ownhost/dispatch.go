package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A pendingCall is a call with the preview for which it was approved.
type pendingCall struct {
	Call
	preview string
}

// dispatch runs the calls of one message. It returns a result for each, even with an error.
func (c *Conversation) dispatch(ctx context.Context, calls []Call) ([]Result, error) {
	var pending []*pendingCall
	for _, call := range calls {
		pending = append(pending, &pendingCall{Call: call})
	}
	claims := func(call *pendingCall) plan.Call {
		tool, found := c.tools[call.Name]
		if !found {
			return plan.Free() // it only fails, so no call needs to wait for it
		}
		return tool.Claims(call.Args)
	}
	approve := func(ctx context.Context, call *pendingCall) error {
		preview, err := c.check(call.Call) // it has no effect, so run can repeat it
		call.preview = preview
		if err != nil || !c.tools[call.Name].NeedsApproval {
			return err
		}
		return c.confirm(ctx, call)
	}
	run := func(ctx context.Context, call *pendingCall) (string, error) {
		defer c.user.Show("ended: " + call.String())

		preview, err := c.check(call.Call) // again, now that the call holds its claims
		if err != nil {
			return "", err
		}
		if preview != call.preview {
			return "", errors.New("the file has changed since the user saw the preview")
		}
		return c.tools[call.Name].Run(ctx, call.Args)
	}
	var results []Result
	answer := func(call *pendingCall, text string, err error) {
		switch e := err.(type) {
		case nil:
		case *exec.NotRunError:
			c.user.Show("not run: " + call.String())
			text = "The call did not run: " + e.Cause.Error()
		case *exec.AbandonedError:
			text = "The call did not stop in time, and may still have an effect."
		default: // the tool has failed or panicked
			text = err.Error()
		}
		results = append(results, Result{Call: call.Call, Text: text, Failed: err != nil})
	}
	options := []exec.Option{exec.In(c.workspace.domain), exec.GracePeriod(5 * time.Second)}
	options = append(options, c.options...)

	// A host without hooks leaves out these three lines.
	claims = c.withHookClaims(claims)
	approve = c.withHooksBefore(approve, claims, options)
	run = c.withHooksAfter(run)

	err := exec.EachApproved(ctx, pending, claims, approve, run, answer, options...)
	return results, err
}

// check returns an error if a call must not run now, and otherwise its preview, if it has one.
func (c *Conversation) check(call Call) (preview string, err error) {
	tool, found := c.tools[call.Name]
	switch {
	case !found:
		return "", fmt.Errorf("there is no tool %q", call.Name)
	case c.readOnly.Load() && !tool.ReadOnly:
		return "", errors.New("the conversation is read-only")
	case tool.Preview == nil:
		return "", nil
	}
	return tool.Preview(call.Args)
}

// confirm returns nil if the user allows a call.
func (c *Conversation) confirm(ctx context.Context, call *pendingCall) error {
	reply, err := c.ask(ctx, "Allow "+call.String()+"? "+call.preview)
	if err != nil {
		return err
	}
	if reply != "yes" {
		return errors.New("the user has rejected the call")
	}
	return nil
}
