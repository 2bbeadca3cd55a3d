package harness_test

import (
	"context"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

// A user is what the authentication of a service puts into the context of a request.
type user struct {
	tenant    string
	dir       string
	session   *tool.Session // one for each conversation
	ask       func(context.Context, tool.Question) (tool.Answer, error)
	callsLeft *atomic.Int64
	subAgents *semaphore.Weighted // one for each tenant
}

type userKey struct{}

func userOf(ctx context.Context) user {
	u, _ := ctx.Value(userKey{}).(user)
	return u
}

func tenantOf(ctx context.Context) (string, error) { return userOf(ctx).tenant, nil }

func (u user) context() context.Context {
	return context.WithValue(context.Background(), userKey{}, u)
}

type orderID struct{ ID string }

// customerOf stands for a query. Orders 1 and 2 have the same customer.
func customerOf(_ context.Context, order string) (string, error) {
	return map[string]string{"1": "7", "2": "7", "3": "8"}[order], nil
}

func refundOrder(_ context.Context, in orderID) (string, error) { return "refunded " + in.ID, nil }

func refundOf(order string) tool.Call {
	return tool.Call{Name: "refund", Arguments: `{"ID":"` + order + `"}`}
}

func refundTools() *tool.Set {
	refund, err := tool.New(tool.Spec[orderID, string]{
		Name: "refund",
		ClassifyContext: func(ctx context.Context, in orderID) (plan.Call, error) {
			ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // RunTimeout does not cover this
			defer cancel()
			customer, err := customerOf(ctx, in.ID)
			return plan.Writes("orders/"+in.ID, "customers/"+customer), err
		},
		Run:        refundOrder,
		RunTimeout: 30 * time.Second, // unlike Timeout, it does not count waiting
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(refund)
	if err != nil {
		log.Fatal(err)
	}
	return tools
}

func printResults(results []tool.Result, err error) {
	if err != nil {
		log.Fatal(err)
	}
	for _, result := range results {
		fmt.Println(result.Text())
	}
}

// The refunds of one customer wait for each other.
func Example_claimsThatNeedAQuery() {
	classes, _ := tool.Classify(refundTools(), []tool.Call{refundOf("1"), refundOf("2"), refundOf("3")})
	fmt.Println(plan.Waves(plan.NewWaves(), classes...))
	// Output: [[0 2] [1]]
}

// Each tenant may make two calls. The second call of north must wait for the first, so the third
// starts before it, and uses up the quota.
func Example_tenantsWithAQuota() {
	options := []exec.Option{
		exec.In(exec.NewDomain()), // a new domain for each request would protect nothing
		exec.Tenant(tenantOf),     // "orders/1" is a different key for each tenant
	}
	options = append(options,
		exec.Limit(4), // four calls of a message at once
		// These count the calls of all sessions and tenants that get the same semaphore.
		exec.Group(semaphore.NewWeighted(3), "refund"),
		exec.Shared(semaphore.NewWeighted(100)), // all tools, except sub-agents (MakesCalls)
	)
	quota := func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			left := userOf(ctx).callsLeft.Add(-1)
			if left < 0 {
				return tool.Result{Code: tool.Denied, Content: tool.Text("No calls are left.").Content}, nil
			}
			return next(ctx, c)
		}
	}
	pipeline := &tool.Pipeline{Middleware: []tool.Middleware{quota}}

	north := user{tenant: "north", callsLeft: new(atomic.Int64)}
	north.callsLeft.Store(2)
	ctx, tools := north.context(), refundTools()
	calls := []tool.Call{refundOf("1"), refundOf("1"), refundOf("3")}
	results, err := pipeline.Run(ctx, tools, calls, options...)
	printResults(results, err)
	// Output:
	// refunded 1
	// No calls are left.
	// refunded 3
}

func askingPipeline() *tool.Pipeline {
	pipeline := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Tool.Name != "refund" {
				return tool.Verdict{Action: tool.Allow}, nil
			}
			scope := string(c.Arguments) // without a scope, "always" allows all refunds
			return tool.Verdict{Action: tool.Ask, Reason: "a refund needs approval", Scope: scope}, nil
		},
		Approve: func(ctx context.Context, q tool.Question) (tool.Answer, error) {
			return userOf(ctx).ask(ctx, q)
		},
		// Give each conversation a new(tool.Session), or all users wait for each other's answers.
		Session:        func(ctx context.Context) *tool.Session { return userOf(ctx).session },
		SkipDependents: true, // after a no or a failure, skip the changes that conflict with it
	}
	return pipeline
}

// The answer "always" counts for one order, in one conversation.
func Example_alwaysWithinAScope() {
	always := func(_ context.Context, q tool.Question) (tool.Answer, error) {
		fmt.Println("asked about", q.Scope)
		return tool.Answer{Allow: true, Session: true}, nil
	}
	pipeline, tools := askingPipeline(), refundTools()
	first := user{session: new(tool.Session), ask: always}
	second := user{session: new(tool.Session), ask: always}
	printResults(pipeline.Run(first.context(), tools, []tool.Call{refundOf("1"), refundOf("1"), refundOf("2")}))
	printResults(pipeline.Run(second.context(), tools, []tool.Call{refundOf("1")}))
	// Output:
	// asked about {"ID":"1"}
	// asked about {"ID":"2"}
	// refunded 1
	// refunded 1
	// refunded 2
	// asked about {"ID":"1"}
	// refunded 1
}

// Two sessions in different directories claim the same key when they mean the same file.
func Example_workingDirectoryOfASession() {
	root, err := keys.OpenRoot(".")
	if err != nil {
		log.Fatal(err)
	}
	defer root.Close()
	type file struct{ Path string }
	spec := tool.Spec[file, string]{Name: "save"}
	spec.ClassifyContext = func(ctx context.Context, in file) (plan.Call, error) {
		dir, err := root.At(userOf(ctx).dir)
		if err != nil {
			return plan.Call{}, err
		}
		return dir.Writes(in.Path)
	}

	claims := func(dir, path string) plan.Call {
		ctx := context.WithValue(context.Background(), userKey{}, user{dir: dir})
		call, err := spec.ClassifyContext(ctx, file{path})
		if err != nil {
			log.Fatal(err)
		}
		return call
	}
	fmt.Println(plan.Conflict(claims("web", "doc.go"), claims("session", "doc.go")))
	fmt.Println(plan.Conflict(claims("web", "doc.go"), claims("session", "../web/doc.go")))
	// Output:
	// false
	// true
}
