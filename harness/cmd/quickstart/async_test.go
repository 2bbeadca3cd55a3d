package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func converseAsync(ctx context.Context, chat *AsyncChat, tools *tool.Set, pipeline *tool.Pipeline) (err error) {
	running, err := pipeline.OpenAsync(ctx, tools, exec.In(domain), exec.GracePeriod(5*time.Second))
	if err != nil {
		return err
	}
	defer func() { // after an error or a cancel too, every call gets its result
		rest, closeErr := running.Close()
		chat.AddResults(rest)
		err = errors.Join(err, closeErr)
	}()
	for {
		calls, err := chat.Ask(ctx)
		if err != nil {
			return err
		}
		if err := running.Start(calls); err != nil { // it does not wait
			return err
		}
		if running.Len() == 0 {
			return nil // the model has answered, and has read every result
		}
		if len(calls) == 0 { // the model has stopped, so only a result is worth another request
			chat.AddResults(running.Wait(ctx))
			continue
		}
		patience, stop := context.WithTimeout(ctx, 10*time.Second) // it cancels no call
		chat.AddResults(running.Wait(patience, calls...))
		stop()
	}
}

// AsyncChat stands for a host's client of its provider. Its model calls one tool in each message.
type AsyncChat struct {
	script  []string
	start   time.Time
	cancel  func()
	results []string
}

func (c *AsyncChat) Ask(ctx context.Context) ([]tool.Call, error) {
	if ctx.Err() != nil || len(c.script) == 0 {
		return nil, ctx.Err()
	}
	name := c.script[0]
	c.script = c.script[1:]
	if name == "give up" {
		c.cancel()
		return nil, errOutage
	}
	if name == "outage" {
		return nil, errOutage
	}
	return []tool.Call{{ID: name, Name: name}}, nil
}

var errOutage = errors.New("the provider is down")

func (c *AsyncChat) AddResults(finished []tool.Finished) {
	for _, f := range finished {
		c.results = append(c.results, fmt.Sprint(time.Since(c.start), " ", f.Call.ID, ":", f.Result.Code))
	}
}

func releaseTools(t *testing.T) *tool.Set {
	tools := new(tool.Set)
	for name, key := range map[string]string{"build": "app", "test": "app", "failing_test": "app", "deploy": "app", "weather": "sky"} {
		made, err := tool.New(tool.Spec[struct{}, string]{
			Name:     name,
			Classify: func(struct{}) (plan.Call, error) { return plan.Writes(key), nil },
			Run: func(context.Context, struct{}) (string, error) { // it ignores its context
				if key == "app" {
					time.Sleep(5 * time.Minute)
				}
				if name == "failing_test" {
					return "", errors.New("a test has failed")
				}
				return "done", nil
			},
		})
		require.NoError(t, err)
		require.NoError(t, tools.Swap(nil, made))
	}
	return tools
}

func TestTheAsyncLoopKeepsTheOrderAndEveryResult(t *testing.T) {
	all := []string{"build", "test", "deploy", "weather"}
	for _, c := range []struct {
		script  []string
		timeout time.Duration
		err     error
		results []string
	}{
		{all, time.Hour, nil, []string{"30s weather:", "5m0s build:", "10m0s test:", "15m0s deploy:"}},
		{all, 15 * time.Second, context.DeadlineExceeded, []string{"test:NOT_RUN", "20s build:ABANDONED"}},
		{[]string{"failing_test", "deploy"}, time.Hour, nil, []string{"5m0s failing_test:", "5m0s deploy:NOT_RUN"}},
		{[]string{"build", "deploy", "give up"}, time.Hour, errOutage, []string{"25s deploy:NOT_RUN", "25s build:ABANDONED"}},
		{[]string{"build", "outage"}, time.Hour, errOutage, []string{"5m0s build:"}},
	} {
		inBubble(t, func(t *testing.T) {
			tools := releaseTools(t)
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			chat := &AsyncChat{script: c.script, start: time.Now(), cancel: cancel}
			err := converseAsync(ctx, chat, tools, &tool.Pipeline{SkipDependents: true}) // no deploy after a failed test
			assert.ErrorIs(t, err, c.err)
			require.Len(t, chat.results, len(c.results))
			for i, want := range c.results {
				assert.Contains(t, chat.results[i], want)
			}
			time.Sleep(time.Hour)
		})
	}
}

func TestAMissingRecordStallsNoOtherCall(t *testing.T) {
	type order struct {
		ID string `json:"id,omitempty"`
	}
	for err, want := range map[error]string{sql.ErrNoRows: "10s weather:", errOutage: "5m0s weather:"} {
		inBubble(t, func(t *testing.T) {
			refund, specErr := tool.New(tool.Spec[order, string]{
				Name: "refund",
				ClassifyContext: func(_ context.Context, in order) (plan.Call, error) {
					if errors.Is(err, sql.ErrNoRows) { // an earlier call may yet create the order, for any customer
						return plan.Join(plan.Writes("orders/"+in.ID), plan.WritesTree("customers")), nil
					}
					return plan.Call{}, err
				},
				Run: func(context.Context, order) (string, error) { return "", err },
			})
			require.NoError(t, specErr)
			tools := releaseTools(t)
			require.NoError(t, tools.Swap(nil, refund))
			chat := &AsyncChat{script: []string{"build", "refund", "weather"}, start: time.Now()}
			require.NoError(t, converseAsync(t.Context(), chat, tools, new(tool.Pipeline)))
			assert.Contains(t, chat.results, want)
		})
	}
}

func TestAnAsyncSubAgentKeepsItsCallersPipeline(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		tools := releaseTools(t)
		chat := &AsyncChat{script: []string{"weather", "failing_test", "deploy"}, start: time.Now()}
		delegate, err := tool.New(tool.Spec[struct{}, string]{
			Name: "delegate", MakesCalls: true,
			Run: func(ctx context.Context, _ struct{}) (string, error) {
				return "", converseAsync(ctx, chat, tools, new(tool.Pipeline))
			},
		})
		require.NoError(t, err)
		require.NoError(t, tools.Swap(nil, delegate))
		policy := func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			if c.Tool.Name == "weather" {
				return tool.Verdict{Reason: "no"}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		}
		caller := &tool.Pipeline{Policy: policy, SkipDependents: true}
		_, err = caller.Run(t.Context(), tools, []tool.Call{{Name: "delegate"}}, exec.In(domain))
		require.NoError(t, err)
		assert.Equal(t, []string{"0s weather:DENIED", "5m0s failing_test:", "5m0s deploy:NOT_RUN"}, chat.results)
	})
}

// inBubble gives the test a domain of its own, because a bubble cannot share one.
func inBubble(t *testing.T, test func(*testing.T)) {
	defer func(outside exec.Domain) { domain = outside }(domain)
	synctest.Test(t, func(t *testing.T) {
		domain = exec.NewDomain()
		test(t)
	})
}
