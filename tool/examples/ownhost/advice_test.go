package main

import (
	"context"
	"path"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// These tests check the guide's advice for kinds of tools. Each has the other choice as its control.

var inItsMessageOnly = plan.Call{MakesCalls: true}

func (c *Conversation) add(name string, claims plan.Call, run func(context.Context)) Call {
	c.tools[name] = Tool{
		Claims: func(Args) plan.Call { return claims },
		Run: func(ctx context.Context, _ Args) (string, error) {
			run(ctx)
			return "ok", nil
		},
	}
	return Call{Name: name}
}

func TestAModeAppliesToTheLaterCallsOfItsMessage(t *testing.T) {
	for _, free := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 0)
			c.slowDown("read_only", time.Second)
			want := "The call did not run: the conversation is read-only"
			if free {
				c.declare("read_only", plan.Free())
				want = "edited"
			}
			results, _ := c.send(t, edit, Call{Name: "read_only"}, edit)
			assert.Equal(t, []string{"edited", "edits are now refused", want}, results)
		})
	}
}

func TestTheModeRefusesAToolWithoutAPreview(t *testing.T) {
	c := join(newWorkspace(t), 0)
	shell := c.add("shell", plan.Call{}, func(context.Context) {})
	results, _ := c.send(t, shell, Call{Name: "read_only"}, shell, read)
	assert.Equal(t, []string{"ok", "edits are now refused", "The call did not run: the conversation is read-only", "bread"}, results)
}

func TestAnApprovalDoesNotOutliveItsPreviewOrTheMode(t *testing.T) {
	for _, tt := range []struct {
		meanwhile  func(*testing.T, *Conversation)
		want, file string
	}{
		{
			func(t *testing.T, c *Conversation) { join(c.workspace, 0).send(t, script["shop"][1]) },
			"the file has changed since the user saw the preview", "bread, tea",
		},
		{
			func(t *testing.T, c *Conversation) { c.send(t, Call{Name: "read_only"}) },
			"the conversation is read-only", "bread",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), time.Minute)
			time.AfterFunc(time.Second, func() { tt.meanwhile(t, c) })
			results, _ := c.subAgent("edit", "read").send(t, edit, read)
			assert.Equal(t, []string{tt.want, tt.file}, results)
		})
	}
}

func TestAnEditWithoutAPreviewAsksNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results, took := join(newWorkspace(t), time.Hour).send(t, Call{"edit", Args{Path: "../list"}})
		assert.Contains(t, results[0], "escapes")
		assert.Zero(t, took)
	})
}

func TestClaimsMustNameThePathThatIsOpened(t *testing.T) {
	for resolvedInClaims, want := range map[bool]string{true: "rice, milk", false: "rice"} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 0)
			require.NoError(t, c.workspace.root.Mkdir("sub", 0o777))
			require.NoError(t, c.workspace.root.WriteFile("sub/list", []byte("rice"), 0o666))
			var dir atomic.Value
			dir.Store(".")
			resolve := func(in Args) Args { return Args{path.Join(dir.Load().(string), in.Path), in.Text} }
			plain := c.tools["edit"]
			c.tools["edit"] = Tool{
				Claims: func(in Args) plan.Call {
					if resolvedInClaims {
						in = resolve(in)
					}
					return plain.Claims(in)
				},
				Run: func(ctx context.Context, in Args) (string, error) { return plain.Run(ctx, resolve(in)) },
			}
			c.slowDown("edit", time.Second)
			cd := c.add("cd", inItsMessageOnly, func(context.Context) { dir.Store("sub") })
			results, _ := c.send(t, cd, edit, Call{"read", Args{Path: "sub/list"}})
			assert.Equal(t, want, results[2])
		})
	}
}

func TestAWaitForABackgroundAgentNeedsMakesCalls(t *testing.T) {
	for _, tt := range []struct {
		claims plan.Call
		want   time.Duration
	}{{inItsMessageOnly, time.Minute}, {plan.Free(), time.Hour}, {plan.Call{}, time.Hour}} {
		synctest.Test(t, func(t *testing.T) {
			c, finished := join(newWorkspace(t), 0), make(chan struct{})
			shell := c.add("shell", plan.Call{}, func(context.Context) {})
			start := c.add("start", inItsMessageOnly, func(ctx context.Context) {
				detached := exec.Detach(ctx)
				time.AfterFunc(time.Minute, func() {
					defer close(finished)
					results, _ := c.subAgent("shell").dispatch(detached, []Call{shell})
					assert.Equal(t, []string{"ok"}, texts(results))
				})
			})
			wait := c.add("wait", tt.claims, func(context.Context) {
				select {
				case <-finished:
				case <-time.After(time.Hour):
				}
			})
			_, took := c.send(t, start, wait)
			assert.Equal(t, tt.want, took)
			<-finished
		})
	}
}

func TestAShellEitherStallsOtherConversationsOrOverlapsThem(t *testing.T) {
	for makesCalls, wait := range map[bool]time.Duration{false: 5 * time.Minute, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			c := join(newWorkspace(t), 0)
			build := c.add("shell", plan.Call{MakesCalls: makesCalls}, func(context.Context) {
				time.Sleep(5 * time.Minute)
				assert.NoError(t, c.workspace.root.WriteFile("list", []byte("built"), 0o666))
			})
			var building sync.WaitGroup
			building.Go(func() {
				results, _ := c.send(t, build, read)
				assert.Contains(t, results[1], "built", "it runs alone in its message")
			})
			synctest.Wait()
			_, took := join(c.workspace, 0).send(t, read)
			assert.Equal(t, wait, took)
			building.Wait()
		})
	}
}

func TestOnlyADetachedContextOutlivesItsCall(t *testing.T) {
	c := join(newWorkspace(t), 0)
	var own, detached context.Context
	start := c.add("start", inItsMessageOnly, func(ctx context.Context) { own, detached = ctx, exec.Detach(ctx) })
	later := c.add("later", inItsMessageOnly, func(context.Context) { assert.ErrorIs(t, own.Err(), context.Canceled) })
	results, _ := c.send(t, start, later)
	assert.Equal(t, []string{"ok", "ok"}, results)
	assert.NoError(t, detached.Err())
}

func TestABackgroundAgentGetsThePolicyFromDispatch(t *testing.T) {
	c := join(newWorkspace(t), 0)
	var detached context.Context
	start := c.add("start", inItsMessageOnly, func(ctx context.Context) { detached = exec.Detach(ctx) })
	c.send(t, start, Call{Name: "read_only"})
	results, err := c.subAgent("edit", "read").dispatch(detached, []Call{edit, read})
	require.NoError(t, err)
	assert.Equal(t, []string{"The call did not run: the conversation is read-only", "bread"}, texts(results))
}

func TestASlowSubAgentDelaysNoUnrelatedCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, start := join(newWorkspace(t), 0), time.Now()
		slow := c.add("slow", plan.Free(), func(context.Context) { time.Sleep(time.Hour) })
		second := c.add("second", plan.Writes("k"), func(context.Context) { assert.Zero(t, time.Since(start)) })
		results, _ := c.send(t, slow, second, second)
		assert.Equal(t, []string{"ok", "ok", "ok"}, results)
	})
}
