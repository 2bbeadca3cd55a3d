package adapter_test

import (
	"context"
	"fmt"
	"log"
	"path/filepath"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
)

func ExampleConfig() {
	type invite struct{ Email string }
	guard, err := adapter.New(adapter.Config{
		Rules: rules.Rules{
			"close_task": rules.WritesKey("task", "id"), // the task in the argument "id"
			"list_tasks": rules.ReadsKey("task", ""),    // all tasks
			"search":     {Free: true},                  // nothing that other calls use
			"stop_job":   {Immediate: true},             // stops or answers a call, so it never waits
		},
		Funcs: map[string]adapter.Func{
			"invite": adapter.Typed(func(in invite) (plan.Call, error) {
				return plan.Writes("user/" + strings.ToLower(in.Email)), nil
			}),
		},
		Limits: []adapter.Limit{{Max: 3, Tools: []string{"search"}}}, // in all sessions together
	})
	if err != nil {
		log.Fatal(err)
	}
	for _, c := range []adapter.Call{
		{Name: "close_task", Arguments: `{"id": 7}`},
		{Name: "list_tasks"},
		{Name: "search"},
		{Name: "stop_job"},
		{Name: "invite", Arguments: `{"email": "Info@example.com"}`},
		{Name: "deploy"},
	} {
		class, err := guard.Classify(c)
		fmt.Println(class.Claims, err)
	}
	// Output:
	// [write task/7] <nil>
	// [read task/...] <nil>
	// [] <nil>
	// [] <nil>
	// [write user/info@example.com] <nil>
	// [] there is no rule for the tool "deploy"
}

// The tools work in another directory than the process. Both calls name the same file.
func ExampleConfig_root() {
	dir, err := filepath.Abs("internal")
	if err != nil {
		log.Fatal(err)
	}
	declared := rules.Rules{"edit": rules.WritesPath("file")}
	root, err := keys.OpenRoot(dir) // from tool/keys
	if err != nil {
		log.Fatal(err)
	}
	guard, err := adapter.New(adapter.Config{Rules: declared, Root: root})
	if err != nil {
		log.Fatal(err)
	}
	defer root.Close()
	edit := func(file string) plan.Call {
		class, err := guard.Classify(adapter.Call{Name: "edit", Arguments: fmt.Sprintf(`{"file": %q}`, file)})
		if err != nil {
			log.Fatal(err)
		}
		return class
	}
	absolute := edit(filepath.Join(dir, "a"))
	fmt.Println(plan.Conflict(edit("a"), absolute), plan.Conflict(edit("b"), absolute))
	// Output: true false
}

// A framework starts all calls of a message at once. Like most, it has a hook after the model, and
// tools that can be wrapped.
type framework struct {
	afterModel func(context.Context, []adapter.Call) context.Context
	tool       func(context.Context, adapter.Call) error
}

func (f *framework) step(ctx context.Context, calls ...adapter.Call) {
	ctx = f.afterModel(ctx, calls)
	var wg sync.WaitGroup
	for _, c := range calls {
		wg.Go(func() {
			if err := f.tool(ctx, c); err != nil {
				fmt.Println(err)
			}
		})
	}
	wg.Wait()
}

// How to write an adapter for another framework.
func ExampleOrder() {
	type orderKey struct{}
	install := func(guard *adapter.Guard, f *framework) {
		f.afterModel = func(ctx context.Context, calls []adapter.Call) context.Context {
			order := guard.NewOrder()
			order.Expect(calls...) // leave out, or Skip, what the framework will not run
			return context.WithValue(ctx, orderKey{}, order)
		}
		next := f.tool
		f.tool = func(ctx context.Context, c adapter.Call) error {
			order := ctx.Value(orderKey{}).(*adapter.Order)
			return order.Run(ctx, c, func(ctx context.Context) error { return next(ctx, c) })
		}
	}

	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"print": rules.WritesKey("screen", "")}})
	if err != nil {
		log.Fatal(err)
	}
	f := &framework{tool: func(_ context.Context, c adapter.Call) error {
		_, err := fmt.Println(c.Arguments)
		return err
	}}
	install(guard, f)
	f.step(context.Background(),
		adapter.Call{Name: "print", Arguments: `{"text": "first"}`},
		adapter.Call{Name: "print", Arguments: `{"text": "second"}`})
	// Output:
	// {"text": "first"}
	// {"text": "second"}
}
