package harness_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// In a shop, a refund needs a look-up and an approval. Closing an order needs neither. The
// tools print and ship are external and have a look-up, and ship needs an approval. A call about
// order 0 is exclusive.
type shop struct {
	tools    *tool.Set
	pipeline *tool.Pipeline
	options  []exec.Option

	// These run in each look-up and each decision about a refund, unless they are nil.
	inLookup, inPolicy func(context.Context) error

	moved  int    // a look-up adds it to the number of the order
	denied string // the policy denies this tool

	mu    sync.Mutex
	ran   []string // or was handed out
	asked map[string]tool.Question
}

type shopOrder struct {
	ID   int    `json:"id"`
	Note string `json:"note"`
}

// labelOf is the reverse of shopCalls.
func labelOf(c *tool.Invocation) string {
	var in shopOrder
	_ = json.Unmarshal(c.Arguments, &in) // they fit the schema
	return fmt.Sprint(c.Call.Name, " ", in.ID)
}

func (s *shop) record(ctx context.Context, c *tool.Invocation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ran = append(s.ran, userOf(ctx).tenant+": "+labelOf(c))
}

// approve postpones each question, unless the user is there to be asked.
func (s *shop) approve(ctx context.Context, q tool.Question) (tool.Answer, error) {
	s.mu.Lock()
	s.asked[q.ID] = q
	s.mu.Unlock()
	if q.External {
		s.record(ctx, q.Call)
	}
	if ask := userOf(ctx).ask; ask != nil {
		return ask(ctx, q)
	}
	return tool.Answer{}, tool.ErrPending
}

func inTenant(tenant string) context.Context {
	return context.WithValue(context.Background(), userKey{}, user{tenant: tenant})
}

func newShop(t require.TestingT) *shop {
	type spec = tool.Spec[shopOrder, string]
	s := &shop{asked: map[string]tool.Question{}}
	claims := func(in shopOrder) (plan.Call, error) {
		if in.ID == 0 {
			return plan.Call{}, nil
		}
		return plan.Writes(fmt.Sprint("orders/", in.ID)), nil
	}
	lookUp := func(ctx context.Context, in shopOrder) (plan.Call, error) {
		in.ID += s.moved
		class, _ := claims(in)
		if s.inLookup == nil {
			return class, nil
		}
		return class, s.inLookup(ctx)
	}
	body := func(ctx context.Context, _ shopOrder) (string, error) {
		s.record(ctx, tool.InvocationOf(ctx))
		return "ok", nil
	}
	s.tools = newSet(t,
		newTool(t, spec{Name: "refund", ClassifyContext: lookUp, Run: body, Timeout: time.Minute}),
		newTool(t, spec{Name: "print", ClassifyContext: lookUp, External: true, Timeout: time.Minute}),
		newTool(t, spec{Name: "ship", ClassifyContext: lookUp, External: true, RunTimeout: time.Minute}),
		newTool(t, spec{Name: "close", Classify: claims, Run: body}))
	s.pipeline = &tool.Pipeline{
		Policy: func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
			switch {
			case c.Call.Name == s.denied:
				return tool.Verdict{Action: tool.Deny}, nil
			case c.Call.Name != "refund" && c.Call.Name != "ship":
				return tool.Verdict{Action: tool.Allow}, nil
			case s.inPolicy != nil:
				return tool.Verdict{Action: tool.Ask}, s.inPolicy(ctx)
			}
			return tool.Verdict{Action: tool.Ask}, nil
		},
		Approve: s.approve,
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
