package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

// A user is what the authentication of a service puts into the context of a request.
type user struct {
	tenant  string
	dir     string
	session *tool.Session // one for each conversation
}

type userKey struct{}

func userOf(ctx context.Context) user {
	u, _ := ctx.Value(userKey{}).(user)
	return u
}

// A messageRow stands for a row in the database of the service.
type messageRow struct {
	mu      sync.Mutex
	results []byte // JSON
	version int
}

func (r *messageRow) load() (results []tool.Result, version int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	err = json.Unmarshal(r.results, &results)
	return results, r.version, err
}

// save is UPDATE messages SET results = $1, version = version + 1 WHERE id = $2 AND version = $3.
func (r *messageRow) save(results []tool.Result, version int) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.version != version {
		return errors.New("another replica has taken the message")
	}
	r.version++
	r.results, err = json.Marshal(results)
	return err
}

// A service with a loop of its own needs no agent for tenants and late approvals.
func Example_serviceWithItsOwnLoop() {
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
		exec.StrictNesting(),
		exec.Group(semaphore.NewWeighted(4), "refund"),
	}
	pipeline := &tool.Pipeline{
		Session: func(ctx context.Context) *tool.Session { return userOf(ctx).session },
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Call.Name == "refund" {
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) {
			return tool.Answer{}, tool.ErrPending
		},
	}

	// The first request.
	ctx := context.WithValue(context.Background(), userKey{}, user{tenant: "north", session: new(tool.Session)})
	calls := []tool.Call{{Name: "refund", Arguments: `{"ID":"1"}`}}
	var row messageRow
	results, err := pipeline.Run(ctx, tools, calls, options...)
	if errors.Is(err, tool.ErrPending) {
		err = row.save(results, 0)
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(results[0].Code)
	questionID := results[0].Pending.Question

	// The answer comes hours later, and possibly to another process.
	stored, version, err := row.load()
	if err != nil {
		log.Fatal(err)
	}
	results, err = pipeline.Resume(ctx, tools, tool.Resumption{
		Calls:   calls,
		Results: stored,
		Answers: map[string]tool.Answer{questionID: {Allow: true}},
		Take: func(_ context.Context, interrupted []tool.Result) error {
			return row.save(interrupted, version) // fails if the row has changed since it was loaded
		},
	}, options...)
	if results != nil {
		err = errors.Join(err, row.save(results, version+1))
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(results[0].Text())
	// Output:
	// PENDING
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
