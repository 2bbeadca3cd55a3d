package openai_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/openai"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

type Order struct {
	ID string `json:"id"`
}

func main() {
	ship, err := tool.New(tool.Spec[Order, string]{
		Name:        "ship",
		Description: "Ship an order.",
		Classify:    func(in Order) (plan.Call, error) { return plan.Writes("orders/" + in.ID), nil },
		Run:         func(_ context.Context, in Order) (string, error) { return "shipped " + in.ID, nil },
	})
	check(err)
	tools, err := tool.NewSet(ship)
	check(err)
	model, err := openai.New(openai.Config{
		Model:   os.Getenv("OPENAI_MODEL"),
		APIKey:  os.Getenv("OPENAI_API_KEY"),
		BaseURL: os.Getenv("OPENAI_BASE_URL"), // empty for OpenAI
		System:  "You work in a shop. Be brief.",
	})
	check(err)
	config := harness.Config{Model: model, Tools: tools, Domain: exec.NewDomain(), MaxSteps: 20}

	ctx := context.Background()
	history, err := session.Open("session.jsonl") // a new conversation, or the one in the file
	check(err)
	defer history.Close()
	agent, err := harness.New(ctx, history, config)
	check(err)
	answer, err := agent.Ask(ctx, "Ship orders 1 and 2.")
	check(err)
	fmt.Println(answer)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
