package harness_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
)

// blocked is a host whose Approve waits for each answer. Its methods return when all calls wait.
type blocked struct {
	resumed
	cancel context.CancelFunc

	mu      sync.Mutex // also guards Results, because a timeout can end the message
	err     error      // ErrPending while the message runs
	waiting map[string]chan tool.Answer
}

func newBlocked(t tester, s *shop) host {
	c := &blocked{resumed: resumed{shop: s}, cancel: func() {}, waiting: map[string]chan tool.Answer{}}
	t.Cleanup(func() { c.end() })
	return c
}

func (c *blocked) ask(ctx context.Context, q tool.Question) (a tool.Answer, err error) {
	answers := make(chan tool.Answer)
	c.mu.Lock()
	c.waiting[q.ID] = answers
	c.mu.Unlock()
	select {
	case a = <-answers:
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.waiting, q.ID)
	return a, ctx.Err()
}

func (c *blocked) run(ctx context.Context, calls []tool.Call) error {
	ctx, c.cancel = context.WithCancel(user{tenant: userOf(ctx).tenant, ask: c.ask}.context())
	c.err, c.Calls, c.Results = tool.ErrPending, calls, nil
	go func() {
		results, err := c.pipeline.Run(ctx, c.tools, calls, c.options...)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.Results, c.err = results, err
	}()
	synctest.Wait()
	return c.err
}

func (c *blocked) answer(ctx context.Context, question string, a tool.Answer) error {
	answers, waits := c.waiting[question]
	if !waits { // it was postponed after a wrong answer, or is not open
		return c.resumed.answer(ctx, question, a)
	}
	answers <- a
	synctest.Wait()
	return c.err
}

func (c *blocked) questions() []string {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.AppendSeq(c.resumed.questions(), maps.Keys(c.waiting))
}

func (c *blocked) end() []tool.Result {
	c.cancel()
	synctest.Wait()
	return c.resumed.end()
}

// A setting is a way in, with the options that change when calls are asked about.
type setting struct {
	Way   string
	When  tool.AskWhen
	Skip  bool
	Limit int
}

var waysIn = []string{"Approve", "Resume", "Service", "Agent"}

func allSettings() (all []setting) {
	for _, way := range waysIn {
		for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder, tool.AskFirst} {
			for _, skip := range []bool{false, true} {
				all = append(all, setting{way, when, skip, 1}, setting{way, when, skip, 8})
			}
		}
	}
	return all
}

// A visit is a conversation in a shop. It names an external call that is out "ship 1", and the
// question for its approval "ship 1?".
type visit struct {
	setting
	*shop
	host
	t tester
}

func newVisit(t tester, with setting) *visit {
	s := newShop(t)
	s.pipeline.AskWhen, s.pipeline.SkipDependents = with.When, with.Skip
	s.options = append(s.options, exec.Limit(with.Limit))
	return &visit{setting: with, shop: s, t: t}
}

func forEachSetting(t *testing.T, scenario func(t *testing.T, v *visit)) {
	for i, with := range allSettings() {
		if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" && i%5 != 0 { // that leaves each value of each field
			continue
		}
		t.Run(fmt.Sprintf("%s/when=%d,skip=%t,limit=%d", with.Way, with.When, with.Skip, with.Limit), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { scenario(t, newVisit(t, with)) })
		})
	}
}

func (v *visit) blocks() bool { return v.Way == "Approve" }

// isSerial reports whether a call that is out delays all later ones, as exec.Limit says.
func (v *visit) isSerial() bool { return v.blocks() && v.Limit == 1 }

func (v *visit) newHost() host {
	if v.blocks() {
		return newBlocked(v.t, v.shop)
	}
	return hosts[v.Way](v.t, v.shop)
}

// send runs a message, and requires that the given questions are open then.
func (v *visit) send(text string, open ...string) {
	v.t.Helper()
	if v.host == nil {
		v.host = v.newHost()
	}
	err := v.run(north, shopCalls(text))
	v.requireOpen(err, open)
}

// reply answers a question, and requires that the given ones are open then.
func (v *visit) reply(name string, a tool.Answer, open ...string) {
	v.t.Helper()
	err := v.answer(north, v.open()[name], a)
	v.requireOpen(err, open)
}

func (v *visit) requireOpen(err error, want []string) {
	v.t.Helper()
	require.ElementsMatch(v.t, want, slices.Collect(maps.Keys(v.open())), "after %v", err)
	if len(want) == 0 {
		require.NoError(v.t, err)
	} else {
		require.ErrorIs(v.t, err, tool.ErrPending)
	}
}

// open returns the IDs of the open questions by their names.
func (v *visit) open() map[string]string {
	ids := map[string]string{}
	for _, id := range v.questions() {
		name := labelOf(v.asked[id].Call)
		if !v.asked[id].External {
			name += "?"
		}
		ids[name] = id
	}
	return ids
}

// effects returns what has run or was handed out.
func (v *visit) effects() string { return strings.ReplaceAll(strings.Join(v.ran, ", "), "north: ", "") }

// outcomes ends the message, and returns the code of each result, or its text if it has none.
func (v *visit) outcomes() string {
	var all []string
	for _, r := range v.end() {
		if r.Code == "" {
			all = append(all, r.Text())
		} else {
			all = append(all, string(r.Code))
		}
	}
	return strings.Join(all, ", ")
}

func resultOf(text string) tool.Answer { return tool.Answer{Result: new(tool.Text(text))} }
