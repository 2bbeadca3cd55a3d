package tool_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
)

// withFinalCheck returns a pipeline and the tools "send" and "finish". The latter ends the turn if
// check accepts the work, and the rest of its message is then denied. The policy remembers one number
// for each such turn, so make a pipeline for each conversation.
func withFinalCheck(check func(context.Context) error) (*tool.Pipeline, *tool.Set) {
	var finishedMessages sync.Map
	finish, err := tool.New(tool.Spec[struct{}, string]{
		Name:     "finish",
		EndsTurn: true, // without Classify it runs alone, so later calls are judged after it
		Run: func(ctx context.Context, _ struct{}) (string, error) {
			if err := check(ctx); err != nil {
				return "", err
			}
			finishedMessages.Store(tool.InvocationOf(ctx).Submission, true)
			return "accepted", nil
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	tools := mailTools()
	if err := tools.Swap(nil, finish); err != nil {
		log.Fatal(err)
	}
	policy := func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
		_, isFinished := finishedMessages.Load(c.Submission)
		if isFinished {
			return tool.Verdict{Action: tool.Deny, Reason: "the work has already been accepted"}, nil
		}
		return tool.Verdict{Action: tool.Allow}, nil
	}
	return &tool.Pipeline{Policy: policy}, tools
}

var finishBetweenMails = slices.Concat(mailsTo("sales"), []tool.Call{{Name: "finish"}}, mailsTo("support"))

// How do I keep later calls from changing the work that a tool with EndsTurn has checked?
func ExamplePipeline_finalCheck() {
	pipeline, tools := withFinalCheck(func(context.Context) error { return nil })
	results, err := pipeline.Run(context.Background(), tools, finishBetweenMails)
	if err != nil {
		log.Fatal(err)
	}
	for _, r := range results {
		fmt.Println("ends the turn:", r.EndsTurn, "denied:", r.Code == tool.Denied)
	}
	// Output:
	// ends the turn: false denied: false
	// ends the turn: true denied: false
	// ends the turn: false denied: true
}

func TestAFinalCheckDeniesOnlyTheRestOfItsOwnMessage(t *testing.T) {
	type isSloppy struct{}
	check := func(ctx context.Context) error {
		time.Sleep(time.Minute)
		if ctx.Value(isSloppy{}) != nil {
			return errors.New("the tests fail")
		}
		return ctx.Err()
	}
	for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
		synctest.Test(t, func(t *testing.T) {
			pipeline, tools := withFinalCheck(check)
			pipeline.AskWhen = when
			inDomain := exec.In(exec.NewDomain())
			lastCode := func(ctx context.Context) tool.Code {
				results, _ := pipeline.Run(ctx, tools, finishBetweenMails, inDomain)
				assert.Equal(t, "sent", results[0].Text())
				return results[2].Code
			}
			sloppy := context.WithValue(t.Context(), isSloppy{}, true)
			var users sync.WaitGroup
			users.Go(func() { assert.Equal(t, tool.Denied, lastCode(t.Context())) })
			users.Go(func() { assert.Empty(t, lastCode(sloppy)) })
			users.Wait()

			stopped, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			assert.Equal(t, tool.NotRun, lastCode(stopped))
			assert.Equal(t, tool.Denied, lastCode(t.Context()), "the next turn")
		})
	}
}
