package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A pendingCall is a call as its hooks have left it, with the preview for which it was approved.
type pendingCall struct {
	Call
	preview string

	// original is the call as the model wrote it. It never changes, so answer can read it even while
	// an approve that has outlasted the grace period still runs.
	original Call
}

// dispatch runs the calls of one message. It returns a result for each, even with an error.
func (c *Conversation) dispatch(ctx context.Context, calls []Call) ([]Result, error) {
	var pending []*pendingCall
	for _, call := range calls {
		pending = append(pending, &pendingCall{Call: call, original: call})
	}
	options := []exec.Option{exec.In(c.workspace.domain), exec.GracePeriod(5 * time.Second)}
	options = append(options, c.options...)

	claims := func(call *pendingCall) plan.Call {
		own := plan.Free() // an unknown tool only fails, so no call needs to wait for it
		if tool, found := c.tools[call.Name]; found {
			own = tool.Claims(call.Args)
		}
		return c.withHookClaims(call.Name, own)
	}
	approve := func(ctx context.Context, call *pendingCall) (err error) {
		defer recoverAndLog(&err)

		err = c.check(call.Call) // no preview yet: a hook may repair the path or create the file
		if err != nil {
			return err
		}
		err = c.runHooksBefore(ctx, call, claims, options)
		if err != nil {
			return err
		}
		call.preview, err = c.checkAndPreview(call.Call) // it has no effect, so run can repeat it
		if err != nil || !c.tools[call.Name].NeedsApproval {
			return err
		}
		return c.confirm(ctx, call)
	}
	run := func(ctx context.Context, call *pendingCall) (_ string, err error) {
		defer recoverAndLog(&err)
		defer c.user.Show("ended: " + call.String())

		preview, err := c.checkAndPreview(call.Call) // again, now that the call holds its claims
		if err != nil {
			return "", err
		}
		if preview != call.preview {
			return "", errors.New("the file has changed since the user saw the preview")
		}
		text, err := c.tools[call.Name].Run(ctx, call.Args)
		if err != nil {
			return "", err
		}
		failures := c.runHooksAfter(ctx, call.Call)
		return text + failures, nil
	}
	var results []Result
	answer := func(call *pendingCall, text string, err error) {
		switch e := err.(type) {
		case nil:
		case *exec.NotRunError:
			c.user.Show("not run: " + call.original.String())
			text = "The call did not run: " + e.Cause.Error()
		case *exec.AbandonedError:
			text = "The call did not stop in time, and may still have an effect."
		default: // the tool has failed or crashed
			text = err.Error()
		}
		results = append(results, Result{Call: call.original, Text: text, Failed: err != nil})
	}
	err := exec.EachApproved(ctx, pending, claims, approve, run, answer, options...)
	return results, err
}

// check returns an error if a call must not run now.
func (c *Conversation) check(call Call) error {
	tool, found := c.tools[call.Name]
	switch {
	case !found:
		return fmt.Errorf("there is no tool %q", call.Name)
	case c.readOnly.Load() && !tool.ReadOnly:
		return errors.New("the conversation is read-only")
	}
	return nil
}

// checkAndPreview is like check, but also returns the preview of the call, if it has one.
func (c *Conversation) checkAndPreview(call Call) (string, error) {
	err := c.check(call)
	if err != nil {
		return "", err
	}
	preview := c.tools[call.Name].Preview
	if preview == nil {
		return "", nil
	}
	return preview(call.Args)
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
