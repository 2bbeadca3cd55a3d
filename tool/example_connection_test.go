package tool_test

import (
	"context"
	"fmt"
	"log"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A singleConnection lets look-ups and bodies take turns at a store.
type singleConnection struct {
	inUse   *semaphore.Weighted // of size 1; unlike a mutex, it ends a wait when the call is stopped
	execute func(statement string)
}

// use runs statements without giving up the connection in between. If it acquired the connection
// for each of them, a stop could end the second wait, after the first statement has run.
func (c singleConnection) use(ctx context.Context, statements ...string) error {
	if err := c.inUse.Acquire(ctx, 1); err != nil {
		return err
	}
	defer c.inUse.Release(1)
	for _, statement := range statements {
		c.execute(statement)
	}
	return nil
}

func (c singleConnection) transferTool() (*tool.Tool, error) {
	return tool.New(tool.Spec[struct{}, string]{
		Name: "transfer",
		ClassifyContext: func(ctx context.Context, _ struct{}) (plan.Call, error) {
			err := c.use(ctx, "find the accounts")
			return plan.Writes("accounts/1", "accounts/2"), err
		},
		Run: func(ctx context.Context, _ struct{}) (string, error) {
			err := c.use(ctx, "debit", "credit")
			return "transferred", err
		},
	})
}

// How do look-ups and bodies share a store that has only one connection?
func ExampleSpec_oneConnection() {
	connection := singleConnection{
		inUse:   semaphore.NewWeighted(1),
		execute: func(statement string) { fmt.Println(statement) },
	}
	transfer, err := connection.transferTool()
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(transfer)
	if err != nil {
		log.Fatal(err)
	}
	results, err := tool.Run(context.Background(), tools, []tool.Call{{Name: "transfer"}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(results[0].Text())
	// Output:
	// find the accounts
	// debit
	// credit
	// transferred
}
