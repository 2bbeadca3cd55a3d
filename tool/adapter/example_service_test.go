package adapter_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// A user is what the service's authentication puts into the context.
type user struct {
	tenant string
	root   rules.Paths // from keys.OpenRoot, or rules.Recorded for files that are not on this machine
}

type userKey struct{}

var errSignIn = errors.New("not signed in")

func tenantOf(ctx context.Context) (string, error) {
	if u, ok := ctx.Value(userKey{}).(*user); ok {
		return u.tenant, nil
	}
	return "", errSignIn // the call fails
}

func rootOf(ctx context.Context) (rules.Paths, error) {
	if u, ok := ctx.Value(userKey{}).(*user); ok {
		return u.root, nil
	}
	return nil, errSignIn
}

// One guard serves many tenants, whose agents start sub-agents.
func ExampleConfig_service() {
	guard, err := adapter.New(adapter.Config{
		Rules: rules.Rules{
			"edit": rules.WritesPath("file"),
			"task": {MakesCalls: true, Writes: []rules.Use{{Path: "dir"}}}, // runs a sub-agent
		},
		RootContext:    rootOf, // like tenantOf, it returns the user's directory
		RefuseBadCalls: true,
		Limits:         []adapter.Limit{{Max: 10, Tools: []string{"task"}}}, // for all tenants together
		Options:        []exec.Option{exec.Tenant(tenantOf)},
	})
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.WithValue(context.Background(), userKey{}, &user{tenant: "a", root: rules.Recorded("/srv/a")})
	class, err := guard.ClassifyContext(ctx, adapter.Call{Name: "edit", Arguments: `{"file": "notes"}`})
	fmt.Println(class.Claims, err)
	// Output: [write file/srv/a/notes/...] <nil>
}

// A refund also changes the balance of the customer, whom only the database knows.
func ExampleTypedContext() {
	type refund struct{ Order string }
	customerOf := func(context.Context, string) (string, error) { return "7", nil }
	guard, err := adapter.New(adapter.Config{
		ContextFuncs: map[string]adapter.ContextFunc{
			"refund": adapter.TypedContext(func(ctx context.Context, in refund) (plan.Call, error) {
				customer, err := customerOf(ctx, in.Order)
				return plan.Writes("orders/"+in.Order, "customers/"+customer), err
			}),
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	class, err := guard.ClassifyContext(context.Background(), adapter.Call{Name: "refund", Arguments: `{"order": "12"}`})
	fmt.Println(class.Claims, err)
	// Output: [write orders/12 write customers/7] <nil>
}

// myTool is the tool type that a loop already has.
type myTool func(ctx context.Context, arguments string) (string, error)

func runMessage(ctx context.Context, guard *adapter.Guard, tools map[string]myTool, calls []adapter.Call) []string {
	order := guard.NewOrder()
	results := make([]string, len(calls))
	var wg sync.WaitGroup
	for i, call := range calls {
		run, found := tools[call.Name]
		if !found {
			results[i] = "unknown tool " + call.Name
			continue
		}
		order.Expect(call) // in the model's order, so not in the goroutine
		wg.Go(func() {
			err := order.Run(ctx, call, func(ctx context.Context) (err error) {
				results[i], err = run(ctx, call.Arguments)
				return err
			})
			if err != nil {
				results[i] = err.Error()
			}
		})
	}
	wg.Wait()
	return results
}

// How to make a loop safe that has a tool type of its own.
func ExampleOrder_ownLoop() {
	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"count": rules.WritesKey("counter", "")}})
	if err != nil {
		log.Fatal(err)
	}
	counter := 0
	tools := map[string]myTool{"count": func(context.Context, string) (string, error) {
		counter++
		return fmt.Sprint(counter), nil
	}}
	calls := []adapter.Call{{ID: "a", Name: "count"}, {ID: "b", Name: "cuont"}, {ID: "c", Name: "count"}}
	fmt.Printf("%q\n", runMessage(context.Background(), guard, tools, calls))
	// Output: ["1" "unknown tool cuont" "2"]
}
