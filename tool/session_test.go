package tool_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
)

type userKey struct{}

func TestT11QuestionsAndAnswersBelongToTheirSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refund := actTool(t)
		tools, message := newSet(t, refund), acts(act{Answer: "ask", Scope: "small"})
		sessions := map[string]*tool.Session{"slow": {}, "other": {}, "restored": {}}
		sessions["restored"].Allow(refund, "small")
		p := postponing()
		p.Session = func(ctx context.Context) *tool.Session { return sessions[ctx.Value(userKey{}).(string)] }
		p.Approve = func(ctx context.Context, _ tool.Question) (tool.Answer, error) {
			if ctx.Value(userKey{}) != "slow" {
				return tool.Answer{}, nil
			}
			time.Sleep(time.Hour)
			return tool.Answer{Allow: true, Session: true}, nil
		}
		expect := func(user string, code tool.Code, took time.Duration) {
			start := time.Now()
			results, err := p.Run(context.WithValue(t.Context(), userKey{}, user), tools, message)
			assert.NoError(t, err)
			assert.Equal(t, code, results[0].Code, user)
			assert.Equal(t, took, time.Since(start), user)
		}
		go expect("slow", "", time.Hour)
		synctest.Wait()
		expect("other", tool.ApprovalRejected, 0)
		time.Sleep(2 * time.Hour)
		expect("other", tool.ApprovalRejected, 0)
		expect("unknown", tool.ApprovalRejected, 0)
		expect("slow", "", 0)
		expect("restored", "", 0)
	})
}

func TestT11AnOpenQuestionHoldsNothing(t *testing.T) {
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			tools, write := newSet(t, actTool(t)), act{Writes: "a", Takes: time.Second}
			opts := []exec.Option{exec.In(exec.NewDomain()), exec.Group(semaphore.NewWeighted(1), "act")}
			p := postponing()
			p.AskWhen = when
			p.Approve = func(context.Context, tool.Question) (tool.Answer, error) {
				time.Sleep(time.Hour)
				return tool.Answer{Allow: true}, nil
			}
			var sessions sync.WaitGroup
			for range 2 { // the write of one runs at once, and that of the other waits
				sessions.Go(func() {
					results, _ := p.Run(t.Context(), tools, acts(write, act{Answer: "yes"}), opts...)
					assert.Equal(t, []string{"done", "done"}, texts(results))
				})
			}
			time.Sleep(time.Minute)
			start := time.Now()
			_, err := tool.Run(t.Context(), tools, acts(write), opts...)
			assert.NoError(t, err)
			assert.Equal(t, time.Second, time.Since(start))
			sessions.Wait()
		})
	}
}

func TestT9AfterARejectionAlwaysCountsForItsOwnScopeOnly(t *testing.T) {
	var asked []int
	run(t, careful(&asked), newSet(t, actTool(t)), acts(
		act{Writes: "a", Scope: "x", Answer: "always"},
		act{Writes: "b", Scope: "n", Answer: "no"},
		act{Writes: "a", Scope: "y", Answer: "always"},
		act{Writes: "a", Scope: "x", Answer: "always"},
	)...)
	assert.Equal(t, []int{0, 1, 2, 3}, asked)
}

func TestDetachedWorkIsOutsideOfItsCall(t *testing.T) {
	tools := newSet(t, free(t, "start", func(ctx context.Context) (string, error) {
		return fmt.Sprint(tool.InvocationOf(ctx) != nil, tool.InvocationOf(exec.Detach(ctx)) != nil), nil
	}))
	assert.Equal(t, []string{"true false"}, texts(run(t, new(tool.Pipeline), tools, call("start", ""))))
}
