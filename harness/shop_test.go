package harness_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// In a shop, a refund needs a look-up and an approval. Closing an order needs neither.
type shop struct {
	tools    *tool.Set
	pipeline *tool.Pipeline
	options  []exec.Option

	// These run in each look-up and each decision about a refund, unless they are nil.
	inLookup, inPolicy func(context.Context) error

	mu  sync.Mutex
	ran []string
}

func inTenant(tenant string) context.Context {
	return context.WithValue(context.Background(), userKey{}, user{tenant: tenant})
}

func newShop(t *testing.T) *shop {
	type order struct {
		ID   int    `json:"id"`
		Note string `json:"note"`
	}
	s := new(shop)
	claims := func(in order) (plan.Call, error) { return plan.Writes(fmt.Sprint("orders/", in.ID)), nil }
	lookUp := func(ctx context.Context, in order) (plan.Call, error) {
		class, _ := claims(in)
		if s.inLookup == nil {
			return class, nil
		}
		return class, s.inLookup(ctx)
	}
	body := func(ctx context.Context, in order) (string, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		name := tool.InvocationOf(ctx).Call.Name
		s.ran = append(s.ran, fmt.Sprint(userOf(ctx).tenant, ": ", name, " ", in.ID))
		return "ok", nil
	}
	s.tools = newSet(t,
		newTool(t, tool.Spec[order, string]{Name: "refund", ClassifyContext: lookUp, Run: body, Timeout: time.Minute}),
		newTool(t, tool.Spec[order, string]{Name: "close", Classify: claims, Run: body}))
	s.pipeline = &tool.Pipeline{
		Policy: func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
			switch {
			case c.Call.Name != "refund":
				return tool.Verdict{Action: tool.Allow}, nil
			case s.inPolicy != nil:
				return tool.Verdict{Action: tool.Ask}, s.inPolicy(ctx)
			}
			return tool.Verdict{Action: tool.Ask}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) {
			return tool.Answer{}, tool.ErrPending
		},
	}
	s.options = []exec.Option{
		exec.In(exec.NewDomain()),
		exec.Tenant(func(ctx context.Context) (string, error) { return userOf(ctx).tenant, nil }),
	}
	return s
}

// shopCalls returns the calls of a text such as "refund 1, close 1".
func shopCalls(text string) (calls []tool.Call) {
	for c := range strings.SplitSeq(text, ", ") {
		name, id, _ := strings.Cut(c, " ")
		calls = append(calls, tool.Call{Name: name, Arguments: `{"note": "\u00e9", "id": ` + id + `}`})
	}
	return calls
}
