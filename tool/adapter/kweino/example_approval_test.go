package kweino_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/cloudwego/eino/adk"
	"github.com/cloudwego/eino/callbacks"
	"github.com/cloudwego/eino/components/tool"
	"github.com/cloudwego/eino/components/tool/utils"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/kweino"
	"github.com/keywave-go/keywave/tool/rules"
)

// Two calls need an approval and change one cart. The second is held until the first has run, and
// then asks its own question. The types item and shopper are in example_test.go.
func Example_approval() {
	ctx := context.Background()
	var cart []string
	add, err := utils.InferTool("add", "Adds an item to the cart.", func(ctx context.Context, in item) (string, error) {
		approved, err := confirm(ctx, "Add "+in.Name+"?")
		if err != nil {
			return "", err
		}
		if !approved {
			return "The user has said no.", nil
		}
		cart = append(cart, in.Name)
		return "added", nil
	})
	if err != nil {
		log.Fatal(err)
	}
	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"add": rules.WritesKey("cart", "")}})
	if err != nil {
		log.Fatal(err)
	}
	config := &adk.ChatModelAgentConfig{Name: "shopper", Description: "Fills the cart.", Model: shopper{}}
	config.ToolsConfig.Tools = []tool.BaseTool{add}
	handler := kweino.Install(guard, &config.ToolsConfig.ToolsNodeConfig)
	agent, err := adk.NewChatModelAgent(ctx, config)
	if err != nil {
		log.Fatal(err)
	}
	runner := adk.NewRunner(ctx, adk.RunnerConfig{Agent: agent, CheckPointStore: store{}})

	ask := func(_ context.Context, question any) (bool, error) {
		approved := question == "Add milk?"
		fmt.Println(question, approved)
		return approved, nil
	}
	err = converse(ctx, runner, handler, "run", "Buy milk and eggs.", ask)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(cart)
	// Output:
	// Add milk? true
	// Add eggs? false
	// [milk]
}

// confirm returns the answer to a tool's question or, until there is one, an interrupt.
func confirm(ctx context.Context, question string) (bool, error) {
	hasAsked, _, _ := tool.GetInterruptState[any](ctx)
	isAnswered, _, approved := tool.GetResumeContext[bool](ctx)
	if !hasAsked || !isAnswered {
		return false, tool.Interrupt(ctx, question)
	}
	return approved, nil
}

// An asker shows a question to the user, and returns the answer.
type asker func(ctx context.Context, question any) (bool, error)

// converse runs a task to its end.
func converse(ctx context.Context, runner *adk.Runner, handler callbacks.Handler, runID, task string, ask asker) error {
	events := runner.Query(ctx, task, adk.WithCallbacks(handler), adk.WithCheckPointID(runID))
	for {
		interrupts, err := interruptsOf(events) // reads all events, and returns their InterruptContexts
		if err != nil || len(interrupts) == 0 {
			return err
		}
		answers := &adk.ResumeParams{Targets: map[string]any{}}
		for _, interrupt := range interrupts {
			if interrupt.Info == kweino.Held {
				continue
			}
			approved, err := ask(ctx, interrupt.Info)
			if err != nil {
				return err
			}
			answers.Targets[interrupt.ID] = approved
		}
		events, err = runner.ResumeWithParams(ctx, runID, answers, adk.WithCallbacks(handler))
		if err != nil {
			return err
		}
	}
}

// interruptsOf waits for the end of a run. A real host would also show its messages here.
func interruptsOf(events *adk.AsyncIterator[*adk.AgentEvent]) (interrupts []*adk.InterruptCtx, err error) {
	for e, ok := events.Next(); ok; e, ok = events.Next() {
		err = errors.Join(err, e.Err)
		if e.Action != nil && e.Action.Interrupted != nil {
			interrupts = append(interrupts, e.Action.Interrupted.InterruptContexts...)
		}
	}
	return interrupts, err
}

// A store keeps checkpoints in memory, for one run at a time.
type store map[string][]byte

func (s store) Get(_ context.Context, k string) ([]byte, bool, error) { return s[k], s[k] != nil, nil }
func (s store) Set(_ context.Context, k string, v []byte) error       { s[k] = v; return nil }
