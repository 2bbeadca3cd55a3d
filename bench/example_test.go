package bench_test

import (
	"encoding/json"
	"fmt"
	"log"
	"time"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/rules"
)

// How would my own messages do, with my own times or my own admission? The file has responses of a
// provider, and the rules say what each tool uses. For a log of requests, use [bench.ReplayWith],
// which counts a repeated message once.
func ExampleCompare() {
	declared, err := rules.ReadFile("testdata/rules.json")
	check(err)
	saved, err := transcript.Read("testdata/responses.jsonl")
	check(err)
	if saved.Unread > 0 {
		log.Fatal(saved.Problems)
	}

	var messages [][]bench.TimedCall
	reported := map[string]bool{}
	for _, m := range saved.Messages {
		var message []bench.TimedCall
		for _, call := range m.Calls {
			classify := declared.Classify(call.Name, rules.Recorded("/"))
			class, err := classify(json.RawMessage(call.Arguments))
			if err != nil && !reported[call.Name] {
				log.Printf("%s runs alone: %v", call.Name, err)
				reported[call.Name] = true
			}
			// If you know how long your tools take, say so here.
			message = append(message, bench.TimedCall{Class: class, Takes: time.Second})
		}
		messages = append(messages, message)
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
