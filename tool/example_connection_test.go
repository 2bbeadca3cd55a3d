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
	execute func(ctx context.Context, statement string) error
}

func (c singleConnection) findAccounts(ctx context.Context, _ struct{}) (plan.Call, error) {
	if err := c.inUse.Acquire(ctx, 1); err != nil {
		return plan.Call{}, err
	}
	defer c.inUse.Release(1)
	err := c.execute(ctx, "find the accounts")
	return plan.Writes("accounts/1", "accounts/2"), err
}

// transfer acquires the connection only once. A stop could end a second wait, after the debit.
func (c singleConnection) transfer(ctx context.Context, _ struct{}) (string, error) {
	if err := c.inUse.Acquire(ctx, 1); err != nil {
		return "", err
	}
	defer c.inUse.Release(1)
	// Finish both statements even after a stop. This also drops the call's deadline, so a real
	// store needs a timeout of its own. A transaction that is rolled back would do as well.
	ctx = context.WithoutCancel(ctx)
	if err := c.execute(ctx, "debit"); err != nil {
		return "", err
	}
	if err := c.execute(ctx, "credit"); err != nil {
		return "", err
	}
	return "transferred", nil
}

func (c singleConnection) spec() tool.Spec[struct{}, string] {
	return tool.Spec[struct{}, string]{Name: "transfer", ClassifyContext: c.findAccounts, Run: c.transfer}
}

// How do look-ups and bodies share a store that has only one connection?
func ExampleSpec_oneConnection() {
	connection := singleConnection{
		inUse: semaphore.NewWeighted(1),
		execute: func(_ context.Context, statement string) error {
			fmt.Println(statement)
			return nil
		},
	}
	transfer, err := tool.New(connection.spec())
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
