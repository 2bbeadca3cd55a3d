package main

import (
	"context"
	"fmt"
	"log"
	"slices"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type Item struct {
	List string `json:"list" jsonschema:"shop or todo"`
	Text string `json:"text"`
}

// In a real host, this is the response of OpenAI, Anthropic, Gemini, Bedrock or Ollama.
const response = `{"calls": [
  {"name": "add", "arguments": {"list": "shop", "text": "milk"}},
  {"name": "add", "arguments": {"list": "shop", "text": "tea"}},
  {"name": "add", "arguments": {"list": "todo", "text": "cook"}}]}`

func main() {
	lists := map[string]*[]string{"shop": {}, "todo": {}}
	add, err := tool.New(tool.Spec[Item, []string]{
		Name:        "add",
		Description: "Add an item to a list.",
		Classify:    func(in Item) (plan.Call, error) { return plan.Writes("lists/" + in.List), nil },
		Run: func(_ context.Context, in Item) ([]string, error) {
			list, ok := lists[in.List]
			if !ok {
				return nil, fmt.Errorf("there is no list %q", in.List)
			}
			*list = append(*list, in.Text) // needs no lock
			return slices.Clone(*list), nil
		},
	})
	check(err)
	tools, err := tool.NewSet(add)
	check(err)
	calls, err := tool.ParseCalls([]byte(response))
	check(err)

	classes, _ := tool.Classify(tools, calls) // only to show the plan
	fmt.Println("waves:", plan.Waves(plan.NewWaves(), classes...))

	results, err := tool.Run(context.Background(), tools, calls)
	check(err)
	for i, r := range results {
		fmt.Println(i, r.Text())
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
