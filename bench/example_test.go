package bench_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"time"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/text"
)

// How would my own messages do? The file has one response of a provider in each line, and the rules
// say what each tool uses.
func ExampleCompare() {
	declared, err := rules.ReadFile("testdata/rules.json")
	check(err)
	responses, err := text.ReadFile("testdata/responses.jsonl", 1<<30)
	check(err)

	var messages [][]bench.TimedCall
	for i, response := range bytes.Split(responses, []byte("\n")) {
		if len(bytes.TrimSpace(response)) == 0 {
			continue
		}
		calls, err := tool.ParseCalls(response)
		if err != nil {
			log.Fatalf("line %d must be one whole response: %v", i+1, err)
		}
		var message []bench.TimedCall
		for _, call := range calls {
			classify := declared.Classify(call.Name, rules.Recorded("/"))
			class, err := classify(json.RawMessage(call.Arguments))
			if err != nil {
				log.Printf("%s runs alone: %v", call.Name, err)
			}
			// If you know how long your tools take, say so here.
			message = append(message, bench.TimedCall{Class: class, Takes: time.Second})
		}
		if len(message) > 0 {
			messages = append(messages, message)
		}
	}
	if len(messages) == 0 {
		log.Fatal("the file has no tool calls")
	}

	row := func(name string, admission func() plan.Admission) {
		c, err := bench.Compare(admission, 8, messages...)
		check(err)
		fmt.Printf("%-12s %4v %.2f\n", name, c.Time, float64(c.Time)/float64(c.Rolling))
	}
	row("one by one", plan.NewSerial)
	row("rolling pool", plan.NewRolling)
	row("waves", plan.NewWaves)
	row("keyed", plan.NewKeyed)
	// Output:
	// one by one     8s 1.33
	// rolling pool   6s 1.00
	// waves          4s 0.67
	// keyed          4s 0.67
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
