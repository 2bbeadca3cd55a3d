package scenario

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// ServiceTools are the names of the tools that a [Session] must offer. They all take [Args].
var ServiceTools = []string{"read", "edit", "search", "shell", "typed", "refund", "agent", "worker", "editor", "stop"}

// A Body is the function behind all tools of a session.
type Body func(ctx context.Context, tool string, in Args) (string, error)

// A Session sets up a framework for one user, and has it run one message with ctx. It returns a text
// that contains all results and errors. It is called concurrently, in a bubble of testing/synctest.
type Session func(ctx context.Context, t testing.TB, guard *adapter.Guard, body Body, calls []adapter.Call) string

// A service has many sessions on one guard. A tool takes as long as its argument "text" says.
type service struct {
	t       *testing.T
	session Session
	guard   *adapter.Guard
	lenient bool                                                 // new guards do not refuse bad calls
	bodies  map[string]func(ctx context.Context, in Args) string // of tools that do more than that
	lookUps atomic.Int64
	running sync.WaitGroup
}

type (
	tenantKey    struct{}
	directoryKey struct{}
)

func tenantOf(ctx context.Context) (string, error) {
	name, found := ctx.Value(tenantKey{}).(string)
	if !found {
		return "", errors.New("not signed in")
	}
	return name, nil
}

func (s *service) config() adapter.Config {
	return adapter.Config{
		Rules: rules.Rules{ // shell is undeclared
			"read":   rules.ReadsPath("file"),
			"edit":   rules.WritesPath("file"),
			"search": {Free: true},
			"agent":  {MakesCalls: true},
			"worker": {MakesCalls: true, Writes: []rules.Use{{Path: "file"}}},
			"editor": rules.WritesPath("file"), // a sub-agent that holds its claims
			"stop":   {Immediate: true},
		},
		RootContext: func(ctx context.Context) (rules.Paths, error) {
			directory, _ := ctx.Value(directoryKey{}).(string)
			return rules.Recorded("/" + directory), nil
		},
		Funcs: map[string]adapter.Func{
			"typed": adapter.Typed(func(in Args) (plan.Call, error) { return plan.Writes("file/" + in.File), nil }),
		},
		ContextFuncs:   map[string]adapter.ContextFunc{"refund": adapter.TypedContext(s.claimOwner)},
		RefuseBadCalls: !s.lenient,
		Options:        []exec.Option{exec.Tenant(tenantOf), exec.StrictNesting()},
	}
}

// claimOwner looks up the customer of an order such as "a1", which is its first letter.
func (s *service) claimOwner(ctx context.Context, in Args) (plan.Call, error) {
	s.lookUps.Add(1)
	if ctx.Value(tenantKey{}) == nil {
		return plan.Call{}, errors.New("the look-up has another context")
	}
	switch in.File {
	case "slow":
		time.Sleep(time.Minute)
	case "missing":
		return plan.Call{}, errors.New("no such order")
	}
	return plan.Writes("orders/"+in.File, "customers/"+in.File[:1]), nil
}

func (s *service) newGuard(limits ...adapter.Limit) *adapter.Guard {
	config := s.config()
	config.Limits = limits
	guard, err := adapter.New(config)
	require.NoError(s.t, err)
	return guard
}

func (s *service) body(ctx context.Context, tool string, in Args) (string, error) {
	duration, _ := time.ParseDuration(in.Text)
	time.Sleep(duration)
	if body := s.bodies[tool]; body != nil {
		return body(ctx, in), nil
	}
	return "did " + tool, nil
}

// as returns the context of a tenant's user.
func (s *service) as(tenant string) context.Context {
	return context.WithValue(s.t.Context(), tenantKey{}, tenant)
}

// A reply is what a session has got for a message.
type reply struct {
	text string
	took time.Duration
}

// send runs a message in a new session.
func (s *service) send(ctx context.Context, calls ...adapter.Call) reply {
	for i := range calls {
		calls[i].ID = fmt.Sprint("call", i)
	}
	start := time.Now()
	text := s.session(ctx, s.t, s.guard, s.body, calls)
	return reply{text: text, took: time.Since(start)}
}

// start is send in the background. It returns when the calls run or wait.
func (s *service) start(ctx context.Context, calls ...adapter.Call) <-chan reply {
	done := make(chan reply, 1)
	s.running.Go(func() { done <- s.send(ctx, calls...) })
	synctest.Wait()
	return done
}

func (s *service) expect(got reply, text string, took time.Duration) {
	s.t.Helper()
	require.Contains(s.t, got.text, text)
	require.Equal(s.t, took, got.took, got.text)
}

func call(tool, file string, takes time.Duration) adapter.Call {
	return adapter.Call{Name: tool, Arguments: fmt.Sprintf(`{"file":%q,"text":%q}`, file, takes)}
}
