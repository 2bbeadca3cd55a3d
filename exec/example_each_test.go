package exec_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// How do I run calls of my own type? The payments from each account run in the model's order, those
// from different accounts can overlap, and a failure stops no other call.
func ExampleEach() {
	type payment struct {
		account string
		amount  int
	}
	balances := map[string]*int{"shop": new(10), "cafe": new(10)}
	calls := []payment{{"shop", 8}, {"shop", 5}, {"cafe", 5}}

	claims := func(p payment) plan.Call { return plan.Writes("accounts/" + p.account) }
	pay := func(_ context.Context, p payment) (left int, err error) {
		balance := balances[p.account] // needs no lock: calls on one account never overlap
		if *balance < p.amount {
			return 0, errors.New("not enough money")
		}
		*balance -= p.amount
		return *balance, nil
	}
	// This is called once for each call, in the model's order, even after a cancel.
	answer := func(p payment, left int, err error) {
		if err != nil {
			fmt.Printf("%s: %v\n", p.account, err)
			return
		}
		fmt.Printf("%s: %d left\n", p.account, left)
	}
	if err := exec.Each(context.Background(), calls, claims, pay, answer); err != nil {
		fmt.Println(err)
	}
	// Output:
	// shop: 2 left
	// shop: not enough money
	// cafe: 5 left
}

// How do I check my calls against a policy? It gets them one at a time, in the model's order, so it
// can keep a budget without a lock. The approved calls can still overlap.
func ExampleEachApproved() {
	type refund struct {
		order  string
		amount int
	}
	calls := []refund{{"A", 60}, {"B", 50}, {"C", 30}}

	claims := func(r refund) plan.Call { return plan.Writes("orders/" + r.order) }
	budget := 100
	approve := func(_ context.Context, r refund) error { // it could also ask a person
		if r.amount > budget {
			return fmt.Errorf("only %d of the budget is left", budget)
		}
		budget -= r.amount
		return nil
	}
	run := func(_ context.Context, r refund) (string, error) {
		return fmt.Sprintf("refunded %d", r.amount), nil
	}
	answer := func(r refund, text string, err error) {
		switch e := err.(type) {
		case nil:
		case *exec.NotRunError:
			text = "did not run: " + e.Cause.Error()
		default:
			text = "failed: " + err.Error()
		}
		fmt.Println(r.order, text)
	}
	if err := exec.EachApproved(context.Background(), calls, claims, approve, run, answer); err != nil {
		fmt.Println(err)
	}
	// Output:
	// A refunded 60
	// B did not run: only 40 of the budget is left
	// C refunded 30
}
