package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// This file checks the declarations that the tutorial recommends beside those of shop.go.

type arguments struct {
	ID       string `json:"id,omitempty"`
	Customer string `json:"customer,omitempty"`
}

func claimsOf(name string, in arguments) plan.Call {
	switch name {
	case "get_order":
		return plan.Reads("orders/" + in.ID)
	case "ship_order":
		return plan.Join(plan.Writes("orders/"+in.ID), plan.Reads("customers/"+in.Customer))
	case "list_orders": // Only a tree includes the keys below "orders/".
		return plan.ReadsTree("orders")
	case "create_order": // Its id is not known yet.
		return plan.WritesTree("orders")
	case "opening_hours": // It shares nothing.
		return plan.Free()
	}
	return plan.Call{} // The call is exclusive: it runs alone, as without Classify.
}

var moreExamples = []tool.Call{
	{Name: "get_order", Arguments: `{"id":"W1"}`},
	{Name: "ship_order", Arguments: `{"id":"W1","customer":"C1"}`},
	{Name: "list_orders"},
	{Name: "create_order", Arguments: `{"customer":"C1"}`},
	{Name: "opening_hours"},
	{Name: "move_order", Arguments: `{"id":"W2","customer":"C1"}`},
}

func (s *shop) run(ctx context.Context, name string, in arguments) (any, error) {
	switch name {
	case "get_customer":
		return s.customers.get(ctx, in.ID)
	case "cancel_order":
		return s.cancel(ctx, byID{in.ID})
	case "opening_hours":
		return "9 to 5", nil
	case "list_orders", "create_order":
		s.orders.mu.Lock()
		defer s.orders.mu.Unlock()
		if name == "create_order" {
			id := fmt.Sprint("W", len(s.orders.rows)+1)
			s.orders.rows[id] = order{Customer: in.Customer, Status: "pending"}
		}
		return fmt.Sprint(s.orders.rows), nil
	}
	o, err := s.orders.get(ctx, in.ID)
	if err != nil || name == "get_order" {
		return o, err
	}
	c, err := s.customers.get(ctx, in.Customer)
	if err != nil {
		return nil, err
	}
	if name == "ship_order" {
		o.Status = "shipped to " + c.City
	} else {
		o.Customer = in.Customer
	}
	return o, s.orders.put(ctx, in.ID, o)
}

// A declaration classifies the calls of all tools of a shop.
type declaration func(s *shop, name string, in arguments) (plan.Call, error)

func withLookUp(s *shop, name string, in arguments) (plan.Call, error) {
	switch name {
	case "get_customer":
		return plan.Reads("customers/" + in.ID), nil
	case "cancel_order":
		o, err := s.orders.get(context.Background(), in.ID)
		return plan.Writes("orders/"+in.ID, "customers/"+o.Customer), err
	}
	return claimsOf(name, in), nil
}

func withSafeMove(s *shop, name string, in arguments) (plan.Call, error) {
	if name == "move_order" {
		return claimsOf("ship_order", in), nil
	}
	return withLookUp(s, name, in)
}

func withAllCustomers(s *shop, name string, in arguments) (plan.Call, error) {
	if name == "cancel_order" {
		return plan.Join(plan.Writes("orders/"+in.ID), plan.WritesTree("customers")), nil
	}
	return withSafeMove(s, name, in)
}

func withOneKey(_ *shop, name string, _ arguments) (plan.Call, error) {
	if strings.HasPrefix(name, "get_") || name == "list_orders" {
		return plan.Reads("shop"), nil
	}
	return plan.Writes("shop"), nil
}

func (declared declaration) check(t testing.TB) {
	larger := world
	larger.Examples = slices.Concat(world.Examples, moreExamples)
	larger.Examples[1].Arguments = `{"id":"W3"}` // Only an order with a refund needs its look-up.
	larger.Pairs = 80
	var current *shop
	var tools []*tool.Tool
	for _, example := range larger.Examples {
		made, err := tool.New(tool.Spec[arguments, any]{
			Name: example.Name,
			ClassifyContext: func(_ context.Context, in arguments) (plan.Call, error) {
				return declared(current, example.Name, in)
			},
			Run: func(ctx context.Context, in arguments) (any, error) {
				return current.run(exec.WithoutChecks(ctx), example.Name, in)
			},
		})
		require.NoError(t, err)
		tools = append(tools, made)
	}
	tooltest.Check(t, larger, func(s *shop) ([]*tool.Tool, error) {
		current = s
		return tools, nil
	})
}

func TestTheRecommendedDeclarationsPass(t *testing.T) {
	for _, declared := range []declaration{withLookUp, withAllCustomers, withOneKey} {
		declared.check(t)
	}
}

func TestALookUpNeedsItsSecondRule(t *testing.T) {
	assert.Contains(t, failing.Report(t, declaration(withSafeMove).check), "make move_order exclusive")
}

func TestTheRulesOfAnAdapterMeanTheSame(t *testing.T) {
	config := adapter.Config{Rules: rules.Rules{
		"get_order":    rules.ReadsKey("orders", "id"),
		"list_orders":  rules.ReadsKey("orders", ""),
		"create_order": rules.WritesKey("orders", ""),
	}}
	guard, err := adapter.New(config)
	require.NoError(t, err)
	for name := range config.Rules {
		class, err := guard.ClassifyContext(t.Context(), adapter.Call{Name: name, Arguments: `{"id":"7"}`})
		require.NoError(t, err)
		want := claimsOf(name, arguments{ID: "7"})
		for _, other := range []plan.Call{plan.Reads("orders/7"), plan.Writes("orders/7"), plan.Writes("orders/8")} {
			assert.Equal(t, plan.Conflict(want, other), plan.Conflict(class, other), "%s, %v", name, other)
		}
	}
}

func TestThePageShowsTheRulesThatCheckrulesTests(t *testing.T) {
	page, err := os.ReadFile("../../DECLARING.md")
	require.NoError(t, err)
	tested, err := os.ReadFile("../checkrules/rules.json")
	require.NoError(t, err)
	_, block, _ := strings.Cut(string(page), "```json")
	block, _, _ = strings.Cut(block, "```")
	assert.JSONEq(t, string(tested), block)
}
