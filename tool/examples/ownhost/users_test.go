package main

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// This file checks what tool/HOSTS.md says about the waits between the users of a domain.

var useTickets = Call{Name: "tickets"}

// joinHelpdesk returns a conversation whose call takes a second, in a store that never waits.
func joinHelpdesk(w Workspace, claims plan.Call) *Conversation {
	c := join(w, 0)
	c.tools[useTickets.Name] = Tool{
		Claims: func(Args) plan.Call { return claims },
		Run: func(context.Context, Args) (string, error) {
			time.Sleep(time.Second)
			return "done", nil
		},
	}
	return c
}

func TestNarrowerKeysOrTenantsEndTheWaitsForAWholeTable(t *testing.T) {
	wholeTable := func(string) plan.Call { return plan.WritesTree("tickets") }
	ownRow := func(user string) plan.Call { return plan.Writes("tickets/" + user) }
	for name, tt := range map[string]struct {
		claims     func(user string) plan.Call
		hasTenants bool
		want       time.Duration
	}{
		"whole table":   {wholeTable, false, 3 * time.Second},
		"narrower keys": {ownRow, false, time.Second},
		"tenants":       {wholeTable, true, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, start := newWorkspace(t), time.Now()
			var users sync.WaitGroup
			for _, user := range []string{"a", "b", "c"} {
				c := joinHelpdesk(w, tt.claims(user))
				if tt.hasTenants {
					tenantOf := func(context.Context) (string, error) { return user, nil }
					c.options = []exec.Option{exec.Tenant(tenantOf)}
				}
				users.Go(func() {
					results, _ := c.send(t, useTickets)
					assert.Equal(t, []string{"done"}, results)
				})
			}
			users.Wait()
			assert.Equal(t, tt.want, time.Since(start), name)
		})
	}
}

func TestAWriteWaitsForAnotherUsersReadOfTheWholeTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorkspace(t)
		var reader sync.WaitGroup
		defer reader.Wait()
		reader.Go(func() { joinHelpdesk(w, plan.ReadsTree("tickets")).send(t, useTickets) })
		synctest.Wait()

		_, took := joinHelpdesk(w, plan.Writes("tickets/1")).send(t, useTickets)
		assert.Equal(t, 2*time.Second, took)
	})
}

func TestACancelEndsTheWaitForAnotherUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := newWorkspace(t), time.Now()
		var other sync.WaitGroup
		defer other.Wait()
		other.Go(func() { joinHelpdesk(w, plan.WritesTree("tickets")).send(t, useTickets) })
		synctest.Wait()

		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Millisecond, cancel)
		results, _ := joinHelpdesk(w, plan.WritesTree("tickets")).dispatch(ctx, []Call{useTickets})
		assert.Equal(t, []string{"The call did not run: context canceled"}, texts(results))
		assert.Equal(t, time.Millisecond, time.Since(start))
	})
}
