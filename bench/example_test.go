package bench_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"time"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/text"
)

// How would my own messages do? The file has responses of a provider, one after the other, and the
// rules say what each tool uses.
func ExampleCompare() {
	declared, err := rules.ReadFile("testdata/rules.json")
	check(err)
	data, err := text.ReadFile("testdata/responses.jsonl", 1<<30)
	check(err)

	var messages [][]bench.TimedCall
	reported := map[string]bool{}
	for _, calls := range parseResponses(data) {
		var message []bench.TimedCall
		for _, call := range calls {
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

// parseResponses returns the calls of each response that has any.
func parseResponses(data []byte) (messages [][]tool.Call) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	for n := 1; ; n++ {
		var response json.RawMessage
		err := decoder.Decode(&response)
		if err == io.EOF {
			return messages
		}
		if err != nil {
			log.Fatalf("value %d is not JSON: %v", n, err)
		}
		calls, err := tool.ParseCalls(response)
		if err != nil {
			log.Fatalf("value %d must be one response or message: %v", n, err)
		}
		if len(calls) > 0 {
			messages = append(messages, calls)
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
