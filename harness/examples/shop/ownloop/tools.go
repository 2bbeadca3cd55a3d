package main

import (
	"context"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/harness/examples/shop/internal/login"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// perform stands for a request to another system, such as a payment provider.
var perform = func(_ context.Context, effect string) error {
	_, err := fmt.Println(effect)
	return err
}

type order struct {
	ID int `json:"id"`
}

func newTools() (*tool.Set, error) {
	var tools []*tool.Tool
	for _, name := range []string{"refund", "close"} {
		t, err := tool.New(tool.Spec[order, string]{
			Name:       name,
			RunTimeout: time.Minute,
			Classify: func(in order) (plan.Call, error) {
				return plan.Writes(fmt.Sprint("orders/", in.ID)), nil
			},
			Run: func(ctx context.Context, in order) (string, error) {
				tenant, _ := login.Tenant(ctx) // no call runs without one
				effect := fmt.Sprintf("%s %d in %s", name, in.ID, tenant)
				return effect + ": done", perform(ctx, effect)
			},
		})
		if err != nil {
			return nil, err
		}
		tools = append(tools, t)
	}
	printLabel, err := tool.New(tool.Spec[order, string]{
		Name:     "print",
		External: true, // the user's browser prints the label
		Classify: func(in order) (plan.Call, error) { return plan.Writes(fmt.Sprint("orders/", in.ID)), nil },
	})
	if err != nil {
		return nil, err
	}
	return tool.NewSet(append(tools, printLabel)...)
}

func askAboutRefunds(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
	if c.Tool.Name == "refund" {
		return tool.Verdict{Action: tool.Ask, Reason: "a refund needs approval"}, nil
	}
	return tool.Verdict{Action: tool.Allow}, nil
}
