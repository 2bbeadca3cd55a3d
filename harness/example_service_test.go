package harness_test

import (
	"context"
	"fmt"
	"log"
	"sync/atomic"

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
	callsLeft *atomic.Int64
}

type userKey struct{}

func userOf(ctx context.Context) user {
	u, _ := ctx.Value(userKey{}).(user)
	return u
}

// Each tenant may make two calls, and the third one of north is refused.
func Example_tenantsWithAQuota() {
	type order struct{ ID string }
	refund, err := tool.New(tool.Spec[order, string]{
		Name:     "refund",
		Classify: func(in order) (plan.Call, error) { return plan.Writes("orders/" + in.ID), nil },
		Run:      func(_ context.Context, in order) (string, error) { return "refunded " + in.ID, nil },
	})
	if err != nil {
		log.Fatal(err)
	}
	tools, err := tool.NewSet(refund)
	if err != nil {
		log.Fatal(err)
	}
	options := []exec.Option{
		exec.In(exec.NewDomain()),
		exec.Tenant(func(ctx context.Context) (string, error) { return userOf(ctx).tenant, nil }),
		exec.StrictNesting(),                           // optional: see "Sub-agents"
		exec.Group(semaphore.NewWeighted(4), "refund"), // optional: four refunds at once
	}
	quota := func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			left := userOf(ctx).callsLeft.Add(-1)
			if left < 0 {
				return tool.Result{Code: tool.Denied, Content: tool.Text("No calls are left.").Content}, nil
			}
			return next(ctx, c)
		}
	}
	pipeline := &tool.Pipeline{
		Session:    func(ctx context.Context) *tool.Session { return userOf(ctx).session },
		Middleware: []tool.Middleware{quota},
	}

	north := user{tenant: "north", session: new(tool.Session), callsLeft: new(atomic.Int64)}
	north.callsLeft.Store(2)
	ctx := context.WithValue(context.Background(), userKey{}, north)
	call := tool.Call{Name: "refund", Arguments: `{"ID":"1"}`}
	results, err := pipeline.Run(ctx, tools, []tool.Call{call, call, call}, options...)
	if err != nil {
		log.Fatal(err)
	}
	for _, result := range results {
		fmt.Println(result.Text())
	}
	// Output:
	// refunded 1
	// refunded 1
	// No calls are left.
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
