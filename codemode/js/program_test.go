package js_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type Item struct {
	Name string `json:"name"`
}

// In a real host, the model writes this.
const program = `
const prices = await Promise.all(["tea", "milk"].map(name => tools.price({name})))
return prices[0] + prices[1]`

func main() {
	prices := map[string]int{"tea": 3, "milk": 2}
	price, err := tool.New(tool.Spec[Item, int]{
		Name:        "price",
		Description: "Get the price of an item.",
		Classify:    func(in Item) (plan.Call, error) { return plan.Reads("prices/" + in.Name), nil },
		Run:         func(_ context.Context, in Item) (int, error) { return prices[in.Name], nil },
	})
	check(err)
	tools, err := tool.NewSet(price)
	check(err)
	view, err := codemode.New(tools, js.New(), codemode.Options{})
	check(err)

	arguments, err := json.Marshal(map[string]string{"code": program, "description": "add two prices"})
	check(err)
	calls := []tool.Call{{Name: "run_code", Arguments: string(arguments)}}
	results, err := tool.Run(context.Background(), view, calls)
	check(err)
	fmt.Println(results[0].Text()) // 5
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
