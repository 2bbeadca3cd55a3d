package tooltest_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

type forum struct {
	mu           sync.Mutex
	User         string
	Users, Posts []string
}

func (f *forum) serve(_ context.Context, name string, in arguments) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case name == "sign_in" && slices.Contains(f.Users, in.ID):
		f.User = in.ID
	case name == "invite":
		f.Users = append(f.Users, in.ID)
	case name == "post" && f.User != "":
		f.Posts = append(f.Posts, in.Text)
		return string(mustJSON(len(f.Users))), nil
	default:
		return "", errors.New("not allowed")
	}
	return "ok", nil
}

// post does not claim the session. Its example fails in a fresh world, and has a text that nothing
// else knows.
func TestAnExampleThatFailsAtFirstIsStillPaired(t *testing.T) {
	claims := func(reads, writes string) func(arguments) plan.Call {
		return func(arguments) plan.Call { return plan.Join(plan.Reads(reads), plan.Writes(writes)) }
	}
	declarations := []declaration{
		{"sign_in", "id", claims("users", "session")},
		{"invite", "id", claims("users", "users")},
		{"post", "text", claims("users", "posts")},
	}
	world := tooltest.World[*forum]{
		New: func() (*forum, error) { return &forum{Users: []string{"ann", "bob"}}, nil },
		Digest: func(f *forum) (string, error) {
			state, err := json.Marshal(f)
			return string(state), err
		},
		Examples: []tool.Call{
			{Name: "sign_in", Arguments: `{"id":"ann"}`},
			{Name: "invite", Arguments: `{"id":"cy"}`},
			{Name: "post", Arguments: `{"text":"Lunch is at noon today"}`},
		},
	}
	report := failing.Report(t, func(t testing.TB) {
		tooltest.Check(t, world, func(f *forum) ([]*tool.Tool, error) { return toolsOf(declarations, mistake{}, f.serve) })
	})
	assert.Contains(t, report, "Lunch is at noon today")
	assert.NotContains(t, report, "[rapid]", "only a random message has found it")
}
