package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/plan"
)

// A shopCall is a change that a task of the shop benchmark expects. See testdata/README.md.
type shopCall struct {
	Tool string
	Keys []struct {
		Key    string `json:"k"`
		Mode   string `json:"m"`
		Lookup bool   // the arguments do not name it
	}
}

// exact claims what the call has really used.
func (c shopCall) exact() plan.Call { return c.claims(true) }

// named claims only what the arguments name, which is too little.
func (c shopCall) named() plan.Call { return c.claims(false) }

// simple also claims the customer whenever the tool can use it. Each task has one customer.
func (c shopCall) simple() plan.Call {
	switch c.Tool {
	case "modify_pending_order_address":
		return c.named()
	case "exchange_delivered_order_items", "return_delivered_order_items":
		return plan.Join(c.named(), plan.Reads("customer"))
	}
	return plan.Join(c.named(), plan.Writes("customer"))
}

func (c shopCall) claims(withLookups bool) plan.Call {
	class := plan.Free()
	for _, k := range c.Keys {
		switch {
		case k.Lookup && !withLookups:
		case k.Mode == "r":
			class = plan.Join(class, plan.Reads(k.Key))
		default:
			class = plan.Join(class, plan.Writes(k.Key))
		}
	}
	return class
}

func readShop() (tasks [][]shopCall) {
	data, err := os.ReadFile("testdata/shop.jsonl")
	check(err)
	for line := range bytes.Lines(data) {
		var task struct{ Calls []shopCall }
		check(json.Unmarshal(line, &task))
		tasks = append(tasks, task.Calls)
	}
	return tasks
}

func printShop(out io.Writer) {
	tasks := readShop()
	fmt.Fprintf(out, "| %-20s |", fmt.Sprint(len(tasks), " shop tasks with"))
	for _, a := range admissions {
		fmt.Fprintf(out, " %12s |", a.name)
	}
	fmt.Fprintln(out, " miss a conflict |")
	fmt.Fprintln(out, admissionsRule+"----------------:|")
	printShopRow(out, "exact claims", tasks, shopCall.exact)
	printShopRow(out, "simple claims", tasks, shopCall.simple)
	printShopRow(out, "wrong claims", tasks, shopCall.named)
}

func printShopRow(out io.Writer, name string, tasks [][]shopCall, classify func(shopCall) plan.Call) {
	messages := make([][]bench.TimedCall, len(tasks))
	missed := 0
	for i, task := range tasks {
		for _, call := range task {
			messages[i] = append(messages[i], bench.TimedCall{Class: classify(call), Takes: time.Second})
		}
		if missesConflict(task, classify) {
			missed++
		}
	}
	fmt.Fprintf(out, "| %-20s |", name)
	for _, c := range compare(usual.limit, messages) {
		fmt.Fprintf(out, " %12.3f |", ratio(c.Time, c.Rolling))
	}
	fmt.Fprintf(out, " %15d |\n", missed)
}

// missesConflict reports whether two calls really conflict, but not by their classifications.
func missesConflict(task []shopCall, classify func(shopCall) plan.Call) bool {
	for i, a := range task {
		for _, b := range task[:i] {
			if plan.Conflict(a.exact(), b.exact()) && !plan.Conflict(classify(a), classify(b)) {
				return true
			}
		}
	}
	return false
}
