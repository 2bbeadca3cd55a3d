package tool_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// A transfer reads one register, and unless To is empty, writes another.
type transfer struct {
	From, To, Mark string
	Seconds        int
	Alone          bool
}

// registers read at the start of a call and write at its end, so that a wrong order shows.
type registers struct {
	mu     sync.Mutex
	values map[string]string
}

func (r *registers) tools(t *testing.T) *tool.Set {
	r.values = map[string]string{}
	return newSet(t, newTool(t, tool.Spec[transfer, string]{
		Name: "transfer",
		Classify: func(in transfer) (plan.Call, error) {
			switch {
			case in.Alone:
				return plan.Call{}, nil
			case in.To == "":
				return plan.Reads(in.From), nil
			}
			return plan.Join(plan.Reads(in.From), plan.Writes(in.To)), nil
		},
		Run: func(_ context.Context, in transfer) (string, error) {
			r.mu.Lock()
			read := r.values[in.From]
			r.mu.Unlock()
			time.Sleep(time.Duration(in.Seconds) * time.Second)
			r.mu.Lock()
			defer r.mu.Unlock()
			if in.To != "" {
				r.values[in.To] = read + in.Mark
			}
			return "read " + read, nil
		},
	}))
}

func randomConversation(random *rand.Rand) (messages [][]tool.Call) {
	keys := []string{"a", "b", "c", "d", ""}
	for m := range 3 + random.IntN(8) {
		var calls []tool.Call
		for i := range 1 + random.IntN(4) {
			id := fmt.Sprintf("%d.%d ", m, i)
			seconds := []int{0, 1, 3, 60, 300}[random.IntN(5)]
			arguments, _ := json.Marshal(transfer{keys[random.IntN(4)], keys[random.IntN(5)], id, seconds, random.IntN(20) == 0})
			if random.IntN(15) == 0 {
				arguments = []byte(`{"From":1}`)
			}
			calls = append(calls, tool.Call{ID: id, Name: "transfer", Arguments: string(arguments)})
		}
		messages = append(messages, calls)
	}
	return messages
}

// equalsSerialRun runs the calls that have run again, one by one, and compares results and state.
func (r *registers) equalsSerialRun(t *testing.T, messages [][]tool.Call, results map[string]tool.Result) bool {
	var serial registers
	tools := serial.tools(t)
	for _, c := range slices.Concat(messages...) {
		got, hasResult := results[c.ID]
		require.True(t, hasResult, c.ID)
		if got.Code == tool.NotRun {
			continue
		}
		want := run(t, new(tool.Pipeline), tools, c)[0]
		if got.Code != tool.Cancelled && got.Text() != want.Text() { // a cancelled body has finished too
			return false
		}
	}
	return maps.Equal(r.values, serial.values)
}

func TestT18RandomConversationsEqualASerialRun(t *testing.T) {
	codes := map[tool.Code]int{} // in conversations that were not cancelled as a whole
	for seed := range uint64(300) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			messages, cancels := randomConversation(random), seed%2 == 1
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if cancels {
				defer time.AfterFunc(time.Duration(random.IntN(400))*time.Second, cancel).Stop()
			}
			var state registers
			p := &tool.Pipeline{Observe: func(context.Context, tool.Event) error { return nil }}
			running, err := p.OpenAsync(ctx, state.tools(t), exec.Limit(1+random.IntN(8)), exec.In(exec.NewDomain()))
			require.NoError(t, err)

			results, withdrawn := map[string]tool.Result{}, map[string]bool{}
			keep := func(finished []tool.Finished) {
				for _, f := range finished {
					require.NotContains(t, results, f.Call.ID)
					wasStopped := f.Result.Code == tool.NotRun || f.Result.Code == tool.Cancelled
					require.True(t, cancels || withdrawn[f.Call.ID] || !wasStopped)
					if !cancels {
						codes[f.Result.Code]++
					}
					results[f.Call.ID] = f.Result
				}
			}
			for _, calls := range messages {
				require.NoError(t, running.Start(calls))
				for range random.IntN(1 + int(seed%3)) { // the call can be open, finished or not yet made
					all := slices.Concat(messages...)
					id := all[random.IntN(len(all))].ID
					withdrawn[id] = true
					delay := time.Duration(random.IntN(3)*random.IntN(60)) * time.Second
					defer time.AfterFunc(delay, func() { running.Cancel(id, nil) }).Stop()
				}
				patience, stop := context.WithTimeout(t.Context(), time.Duration(random.IntN(20))*time.Second)
				keep(running.Wait(patience, calls...))
				stop()
			}
			rest, err := running.Close()
			keep(rest)
			require.True(t, cancels || err == nil, err)
			assert.True(t, state.equalsSerialRun(t, messages, results), "seed %d", seed)
		})
	}
	assert.Greater(t, codes[tool.NotRun], 20)
	assert.Greater(t, codes[tool.Cancelled], 20)
}

// This is the control: the test above can tell a wrong order.
func TestAGoroutineForEachCallDiffersFromASerialRun(t *testing.T) {
	const conversations = 40
	equal := 0
	for seed := range uint64(conversations) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			messages := randomConversation(random)
			var state registers
			tools, results := state.tools(t), map[string]tool.Result{}
			var running sync.WaitGroup
			var mu sync.Mutex
			for _, calls := range messages {
				for _, c := range calls {
					running.Go(func() {
						result := run(t, new(tool.Pipeline), tools, c)[0]
						mu.Lock()
						defer mu.Unlock()
						results[c.ID] = result
					})
				}
				time.Sleep(time.Duration(random.IntN(20)) * time.Second)
			}
			running.Wait()
			if state.equalsSerialRun(t, messages, results) {
				equal++
			}
		})
	}
	assert.Less(t, equal, conversations/2)
}
