package bench_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// compareTools simulates a message. It runs no tool, so takes says how long each one needs.
func compareTools(ctx context.Context, tools tool.Tools, calls []tool.Call, takes map[string]time.Duration) (bench.Comparison, error) {
	classes, errs := new(tool.Pipeline).ClassifyContext(ctx, tools, calls)
	if err := errors.Join(errs...); err != nil { // such calls would count as exclusive
		return bench.Comparison{}, err
	}
	var message []bench.TimedCall
	for i, class := range classes {
		duration, known := takes[calls[i].Name]
		if !known {
			return bench.Comparison{}, fmt.Errorf("no time for %s", calls[i].Name)
		}
		message = append(message, bench.TimedCall{Class: class, Takes: duration})
	}
	return bench.Compare(plan.NewWaves, 8, message)
}

// Tools in Go need no rules file, because they classify their calls themselves.
func ExampleCompare_goTools() {
	type order struct {
		ID string `json:"id"`
	}
	ship, err := tool.New(tool.Spec[order, string]{
		Name:     "ship",
		Classify: func(in order) (plan.Call, error) { return plan.Writes("orders/" + in.ID), nil },
		Run:      func(context.Context, order) (string, error) { return "shipped", nil },
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(ship)
	if err != nil {
		log.Fatal(err)
	}
	calls := []tool.Call{{Name: "ship", Arguments: `{"id":"1"}`}, {Name: "ship", Arguments: `{"id":"2"}`}}
	c, err := compareTools(context.Background(), tools, calls, map[string]time.Duration{"ship": time.Second})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("rolling pool:", c.Rolling, "waves:", c.Time)
	// Output: rolling pool: 2s waves: 1s
}
