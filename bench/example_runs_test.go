package bench_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A host describes how your program runs its calls.
type host struct {
	// newTools returns the tools on fresh, disposable data, with empty caches. If forPool is set,
	// they claim a tree in place of each slow look-up, and their sub-agents run with
	// exec.Admit(plan.NewRolling) and without a domain.
	newTools func(forPool bool) (tool.Tools, error)

	options []exec.Option // such as exec.Limit and exec.Group
	domain  []exec.Option // exec.In and exec.Tenant, which a pool does not have
}

// compareWithPool runs the messages twice, and returns keywave's time relative to the pool's.
func (h host) compareWithPool(ctx context.Context, messages [][]tool.Call) (float64, error) {
	ownOptions := slices.Concat(h.options, h.domain)
	own, err := h.run(ctx, messages, false, ownOptions)
	if err != nil {
		return 0, err
	}
	poolOptions := append(slices.Clone(h.options), exec.Admit(plan.NewRolling))
	pool, err := h.run(ctx, messages, true, poolOptions)
	if err != nil {
		return 0, err
	}
	err = checkFailures(own.results, pool.results)
	if err != nil {
		return 0, err
	}
	return float64(own.took) / float64(pool.took), nil
}

// A timedRun has the total time of some messages, and the results of each.
type timedRun struct {
	took    time.Duration
	results [][]tool.Result
}

func (h host) run(ctx context.Context, messages [][]tool.Call, forPool bool, options []exec.Option) (timedRun, error) {
	tools, err := h.newTools(forPool)
	if err != nil {
		return timedRun{}, err
	}
	var all [][]tool.Result
	start := time.Now()
	for _, calls := range messages {
		results, err := tool.Run(ctx, tools, calls, options...) // or the Run of your tool.Pipeline
		if err != nil {
			return timedRun{}, err
		}
		all = append(all, results)
	}
	return timedRun{took: time.Since(start), results: all}, nil
}

// checkFailures returns an error unless the same calls have failed in both runs. A call that fails
// early would make its run look faster.
func checkFailures(own, pool [][]tool.Result) error {
	anySucceeded := false
	for m := range own {
		for i, result := range own[m] {
			other := pool[m][i]
			if result.IsError != other.IsError {
				return fmt.Errorf("call %d of message %d has failed in only one run: keywave gave %q, and the pool %q",
					i+1, m+1, result.Text(), other.Text())
			}
			anySucceeded = anySucceeded || !result.IsError
		}
	}
	if !anySucceeded {
		return errors.New("no call has succeeded, so there is nothing to compare")
	}
	return nil
}

// newOrderTools returns a tool that cancels an order and refunds its customer. The sleeps stand for
// queries.
func newOrderTools(forPool bool) (tool.Tools, error) {
	type order struct {
		ID string `json:"id"`
	}
	customerOf := map[string]string{"1": "7", "2": "7", "3": "8"}
	cancel := tool.Spec[order, string]{
		Name: "cancel_order",
		ClassifyContext: func(_ context.Context, in order) (plan.Call, error) {
			time.Sleep(time.Millisecond)
			return plan.Writes("orders/"+in.ID, "customers/"+customerOf[in.ID]), nil
		},
		Run: func(context.Context, order) (string, error) {
			time.Sleep(20 * time.Millisecond)
			return "cancelled", nil
		},
	}
	if forPool { // a pool only has to know whether a call writes
		cancel.ClassifyContext = nil
		cancel.Classify = func(in order) (plan.Call, error) {
			return plan.Join(plan.Writes("orders/"+in.ID), plan.WritesTree("customers")), nil
		}
	}
	made, err := tool.New(cancel)
	if err != nil {
		return nil, err
	}
	return tool.NewSet(made)
}

// How long do my own tools take with keywave, compared with a rolling pool? The times are real, so
// the result varies. One message is enough to show the code, but a measurement needs many.
func Example_twoRealRuns() {
	shop := host{
		newTools: newOrderTools,
		options:  []exec.Option{exec.Limit(4)},
		domain:   []exec.Option{exec.In(exec.NewDomain())},
	}
	messages := [][]tool.Call{{
		{Name: "cancel_order", Arguments: `{"id":"1"}`},
		{Name: "cancel_order", Arguments: `{"id":"2"}`},
		{Name: "cancel_order", Arguments: `{"id":"3"}`},
	}}
	ratio, err := shop.compareWithPool(context.Background(), messages)
	if err != nil {
		log.Fatal(err)
	}
	log.Printf("keywave takes %.2f times as long as the pool", ratio)
	// Output:
}
