package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

const rewardAmount = 5

// pay stands for a request to a payment provider.
var pay = func() { time.Sleep(20 * time.Millisecond) }

type byID struct {
	ID int `json:"id"`
}

// shopTools has the bodies and the declarations of the tools.
type shopTools struct{ store *store }

func newTools(s *store) (*tool.Set, error) {
	shop := shopTools{s}
	specs := []tool.Spec[byID, string]{{
		Name:        "balance",
		Description: "Returns the store credit of a customer.",
		Classify:    func(in byID) (plan.Call, error) { return plan.Reads(customerKey(in.ID)), nil },
		Run:         shop.balance,
	}, {
		Name:            "reward",
		Description:     "Gives a little store credit to the customer of an order.",
		ClassifyContext: shop.claimOrderAndCustomer,
		Run:             shop.reward,
	}, {
		Name:            "refund",
		Description:     "Refunds an order as store credit.",
		ClassifyContext: shop.claimOrderAndCustomer,
		Run:             shop.refund,
	}}
	var tools []*tool.Tool
	for _, spec := range specs {
		spec.RunTimeout = 30 * time.Second
		t, err := tool.New(spec)
		if err != nil {
			return nil, err
		}
		tools = append(tools, t)
	}
	printLabel, err := tool.New(tool.Spec[byID, string]{
		Name:        "print",
		Description: "Prints the shipping label of an order.",
		External:    true, // the user's browser does the work
		Classify:    func(in byID) (plan.Call, error) { return plan.Reads(orderKey(in.ID)), nil },
	})
	if err != nil {
		return nil, err
	}
	return tool.NewSet(append(tools, printLabel)...)
}

// The arguments name only the order, but the call also changes that order's customer.
func (t shopTools) claimOrderAndCustomer(ctx context.Context, in byID) (plan.Call, error) {
	order, err := t.store.order(ctx, in.ID)
	if err != nil {
		return plan.Call{}, err
	}
	return plan.Writes(orderKey(in.ID), customerKey(order.customer)), nil
}

func (t shopTools) balance(ctx context.Context, in byID) (string, error) {
	balance, err := t.store.balance(ctx, in.ID)
	return fmt.Sprintf("Customer %d has %d.", in.ID, balance), err
}

func (t shopTools) reward(ctx context.Context, in byID) (string, error) {
	order, err := t.store.order(ctx, in.ID)
	if err != nil {
		return "", err
	}
	return t.credit(ctx, order.customer, rewardAmount)
}

func (t shopTools) refund(ctx context.Context, in byID) (string, error) {
	order, err := t.store.order(ctx, in.ID)
	if err != nil {
		return "", err
	}
	if order.refunded {
		return "", errors.New("the order is refunded already")
	}
	// Claims are no transaction. In this order, a crash between the writes cannot pay twice.
	if err := t.store.markRefunded(ctx, in.ID); err != nil {
		return "", err
	}
	return t.credit(ctx, order.customer, order.total)
}

// credit loses an update if two calls run it for one customer at the same time.
func (t shopTools) credit(ctx context.Context, customer, amount int) (string, error) {
	balance, err := t.store.balance(ctx, customer)
	if err != nil {
		return "", err
	}
	pay()
	err = t.store.setBalance(ctx, customer, balance+amount)
	return fmt.Sprintf("Customer %d got %d.", customer, amount), err
}

func askAboutRefunds(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
	if c.Tool.Name == "refund" {
		return tool.Verdict{Action: tool.Ask, Reason: "a refund needs approval"}, nil
	}
	return tool.Verdict{Action: tool.Allow}, nil
}

func answerLater(context.Context, tool.Question) (tool.Answer, error) {
	return tool.Answer{}, tool.ErrPending
}
