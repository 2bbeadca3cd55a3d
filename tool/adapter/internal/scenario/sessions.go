package scenario

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
)

// TestSessions runs the scenarios in which several sessions share a guard, in virtual time.
func TestSessions(t *testing.T, session Session) {
	for _, scenario := range []struct {
		name string
		run  func(*service)
	}{
		{"unknown tool", badCall("raed", `{"file":"a"}`, "raed")},
		{"missing argument", badCall("edit", `{}`, "file")},
		{"argument of another type", badCall("edit", `{"file":7}`, "file")},
		{"invalid call of an undeclared tool", badCall("shell", `{"file":7}`, "file")},
		{"arguments that fit no Func", badCall("typed", `{"file":7}`, "file")},
		{"failed look-up", badCall("refund", `{"file":"missing"}`, "no such order")},
		{"bad calls that are not refused", badCallsYield},
		{"valid arguments that fit no rule", misfitClaimsAllFiles},
		{"tenants", tenantsWaitOnlyForThemselves},
		{"limit across tenants", limitSpansTenants},
		{"directory from the context", directoryFromContext},
		{"look-ups", lookUpsFindConflicts},
		{"slow look-up", slowLookUpDelaysNobody},
		{"CheckClaims", claimsAreChecked},
		{"immediate", immediateWaitsForNothing},
		{"sub-agents", subAgentsOverlap},
		{"limit on sub-agents", limitBoundsSubAgents},
		{"strict nesting", subAgentStaysWithinItsClaims},
		{"detached sub-agent", subAgentOutlivesItsCall},
		{"sub-agent with its own guard", subAgentHasItsOwnGuard},
	} {
		t.Run(scenario.name, func(t *testing.T) { session.play(t, scenario.run) })
	}
}

// TestSubAgents checks that sub-agents keep their places in a message. It is not part of
// [TestSessions], whose sessions may send each call by itself, as an MCP client does over HTTP.
func TestSubAgents(t *testing.T, session Session) { session.play(t, subAgentsKeepTheirPlaces) }

// play runs a scenario on a new service, in virtual time.
func (session Session) play(t *testing.T, scenario func(*service)) {
	synctest.Test(t, func(t *testing.T) {
		s := &service{t: t, session: session, bodies: map[string]func(context.Context, Args) string{}}
		s.guard = s.newGuard()
		defer s.running.Wait()
		scenario(s)
	})
}

// badCall checks that a call which cannot run gets its answer at once, and delays no other session.
func badCall(tool, arguments, answer string) func(*service) {
	return func(s *service) {
		s.start(s.as("A"), call("read", "report", 5*time.Minute))
		bad := s.start(s.as("A"), adapter.Call{Name: tool, Arguments: arguments})
		s.expect(s.send(s.as("A"), call("edit", "a", 0)), "did edit", 0)
		s.expect(<-bad, answer, 0)
	}
}

func badCallsYield(s *service) {
	s.lenient = true
	s.guard = s.newGuard()
	for _, bad := range []adapter.Call{
		{Name: "raed", Arguments: `{"file":"a"}`},
		{Name: "edit", Arguments: `{}`},
		{Name: "typed", Arguments: `{"file":7}`},
	} {
		s.start(s.as("A"), call("read", "report", 5*time.Minute))
		answer := s.start(s.as("A"), bad)
		for range 30 {
			s.expect(s.send(s.as("A"), call("edit", "a", 0)), "did edit", 0)
			time.Sleep(9 * time.Second)
		}
		require.NotContains(s.t, (<-answer).text, "was not run", "the framework or the tool answers")
	}
}

func misfitClaimsAllFiles(s *service) {
	s.start(s.as("A"), call("read", "a", time.Minute))
	misfit := s.start(s.as("A"), call("edit", "~/a", 0))
	s.expect(s.send(s.as("A"), call("search", "a", 0)), "did search", 0)
	s.expect(<-misfit, "did edit", time.Minute)
}

func tenantsWaitOnlyForThemselves(s *service) {
	s.start(s.as("A"), call("edit", "a", time.Minute))
	s.start(s.as("B"), call("shell", "a", time.Minute))
	s.expect(s.send(s.as("C"), call("edit", "a", 0)), "did edit", 0)
	s.expect(s.send(s.t.Context(), call("search", "a", time.Second)), "not signed in", 0)
	s.expect(s.send(s.as("B"), call("search", "a", 0)), "did search", time.Minute)
}

func limitSpansTenants(s *service) {
	s.guard = s.newGuard(adapter.Limit{Max: 2, Tools: []string{"search"}})
	s.start(s.as("A"), call("search", "a", time.Hour))
	s.start(s.as("B"), call("search", "a", time.Minute))
	s.expect(s.send(s.as("C"), call("search", "a", 0)), "did search", time.Minute)
}

func directoryFromContext(s *service) {
	in := func(directory string) context.Context { return context.WithValue(s.as("A"), directoryKey{}, directory) }
	s.start(in("one"), call("edit", "a", time.Minute))
	s.expect(s.send(in("two"), call("edit", "a", 0)), "did edit", 0)
	s.expect(s.send(in("two"), call("edit", "/one/a", 0)), "did edit", time.Minute)
}

func lookUpsFindConflicts(s *service) {
	var unrelated []adapter.Call
	for _, customer := range "abcdefgh" {
		unrelated = append(unrelated, call("refund", string(customer)+"1", 0))
	}
	s.expect(s.send(s.as("A"), unrelated...), "did refund", 0)
	require.LessOrEqual(s.t, int(s.lookUps.Load()), 2*len(unrelated))

	s.start(s.as("A"), call("refund", "a1", time.Minute))
	s.expect(s.send(s.as("A"), call("refund", "b1", 0)), "did refund", 0)
	s.expect(s.send(s.as("A"), call("refund", "a2", 0)), "did refund", time.Minute)
}

func slowLookUpDelaysNobody(s *service) {
	s.guard = s.newGuard(adapter.Limit{Max: 1, Tools: []string{"refund"}})
	slow := s.start(s.as("A"), call("refund", "slow", 0))
	s.expect(s.send(s.as("A"), call("shell", "a", 0)), "did shell", 0)
	time.Sleep(90 * time.Second) // the look-up is repeated with the claims, but without the permit
	s.expect(s.send(s.as("A"), call("refund", "a1", 0)), "did refund", 0)
	require.Contains(s.t, (<-slow).text, "did refund")
}

func claimsAreChecked(s *service) {
	s.bodies["refund"] = func(ctx context.Context, _ Args) string {
		if err := exec.CheckClaims(ctx, plan.Writes("customers/a")); err != nil {
			return err.Error()
		}
		return "stored"
	}
	s.expect(s.send(s.as("A"), call("refund", "a1", 0)), "stored", 0)
	unclaimed := s.send(s.as("A"), call("refund", "b1", 0))
	s.expect(unclaimed, "customers/a", 0)
	s.expect(unclaimed, "refund", 0)
}

func immediateWaitsForNothing(s *service) {
	stopped := make(chan struct{})
	s.bodies["stop"] = func(context.Context, Args) string {
		close(stopped)
		return "did stop"
	}
	s.bodies["shell"] = func(context.Context, Args) string {
		select {
		case <-stopped:
			return "was stopped"
		case <-time.After(time.Hour):
			return "ran to its end"
		}
	}
	s.start(s.as("A"), call("shell", "a", 0))
	s.expect(s.send(s.as("A"), call("shell", "a", 0), call("stop", "a", time.Second)), "was stopped", time.Second)
}

// fourSubAgents returns calls of sub-agents that think for 30 seconds and then edit one file.
func fourSubAgents(s *service) (calls []adapter.Call) {
	s.bodies["agent"] = func(ctx context.Context, _ Args) string {
		s.send(ctx, call("search", "a", 0))
		time.Sleep(30 * time.Second)
		return s.send(ctx, call("edit", "a", time.Second)).text
	}
	for i := range 4 {
		calls = append(calls, call("agent", fmt.Sprint(i), 0))
	}
	return calls
}

func subAgentsOverlap(s *service) {
	agents := s.start(s.as("A"), fourSubAgents(s)...)
	s.expect(s.send(s.as("A"), call("read", "a", 0)), "did read", 0)
	s.expect(<-agents, "did edit", 34*time.Second)
}

// The workers take far longer than the patience of a gate, which must not end the wait for them.
func subAgentsKeepTheirPlaces(s *service) {
	start := time.Now()
	s.bodies["read"] = func(_ context.Context, in Args) string {
		return fmt.Sprintf("read %s at %v", in.File, time.Since(start))
	}
	s.bodies["worker"] = func(ctx context.Context, in Args) string {
		return s.send(ctx, call("read", in.File+"/inner", 0)).text
	}
	message := s.start(s.as("A"),
		call("edit", "src/a", time.Second),
		call("edit", "src/a", 2*time.Second),
		call("worker", "src", 5*time.Minute),
		call("worker", "docs", 4*time.Minute),
		call("read", "src/a", 0))
	time.Sleep(time.Minute)
	s.expect(s.send(s.as("A"), call("edit", "src/a", 0)), "did edit", 0)

	got := <-message
	for _, want := range []string{"docs/inner at 4m0s", "src/inner at 5m3s", "src/a at 5m3s"} {
		s.expect(got, want, 5*time.Minute+3*time.Second)
	}
}

func limitBoundsSubAgents(s *service) {
	s.guard = s.newGuard(adapter.Limit{Max: 2, Tools: []string{"agent", "search"}})
	s.expect(s.send(s.as("A"), fourSubAgents(s)...), "did edit", 63*time.Second)
}

func subAgentStaysWithinItsClaims(s *service) {
	for inner, want := range map[adapter.Call]string{
		call("edit", "a", 0):   "did edit",
		call("edit", "b", 0):   exec.ErrUncovered.Error(),
		call("edit", "~/a", 0): exec.ErrUncovered.Error(),
		call("shell", "a", 0):  exec.ErrUncovered.Error(),
	} {
		s.bodies["editor"] = func(ctx context.Context, _ Args) string { return s.send(ctx, inner).text }
		s.expect(s.send(s.as("A"), call("editor", "a", 0)), want, 0)
	}
}

func subAgentOutlivesItsCall(s *service) {
	detached := make(chan context.Context, 1)
	s.bodies["agent"] = func(ctx context.Context, _ Args) string {
		detached <- exec.Detach(ctx)
		return "started"
	}
	s.expect(s.send(s.as("A"), call("agent", "a", 0)), "started", 0)
	s.start(s.as("A"), call("edit", "a", time.Minute))
	s.expect(s.send(<-detached, call("edit", "a", 0)), "did edit", time.Minute)
}

func subAgentHasItsOwnGuard(s *service) {
	inner := &service{t: s.t, session: s.session, guard: s.newGuard()}
	s.bodies["editor"] = func(ctx context.Context, _ Args) string {
		return inner.send(ctx, call("edit", "b", time.Second), call("read", "b", time.Second)).text
	}
	s.expect(s.send(s.as("A"), call("editor", "a", 0)), "did edit", 2*time.Second)
}
