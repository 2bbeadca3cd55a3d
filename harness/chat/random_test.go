package chat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/chat"
)

func TestRandomRequestsKeepTheGuarantees(t *testing.T) {
	seeds := uint64(4)
	if os.Getenv("KEYWAVE_EXHAUSTIVE") != "" {
		seeds = 40
	}
	calls := 0
	for seed := range seeds {
		inBubble(t, func(t *testing.T, h *host) {
			t.Log("seed", seed)
			playRandomly(t, h, rand.New(rand.NewPCG(seed, 1)))
			calls += len(strings.Fields(h.ran()))
		})
	}
	assert.Greater(t, calls, 3*int(seeds), "so few calls would show nothing")
}

func playRandomly(t *testing.T, h *host, random *rand.Rand) {
	var started, allowed sync.Map // by the keys of calls, which have the number of their round
	var lastStop atomic.Int64
	h.onCall = func(name, key string) {
		_, isSecond := started.LoadOrStore(key, true)
		_, isAllowed := allowed.Load(key)
		round, _ := strconv.ParseInt(strings.Split(key, "-")[1], 10, 64)
		assert.False(t, isSecond, "%s has run twice", key)
		assert.True(t, isAllowed || name != "refund", "%s has run unasked", key)
		assert.Greater(t, round, lastStop.Load(), "%s has run after a stop", key)
	}
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	tabs := []*tab{h.watch(0), h.replica().watch(0)}
	sent, reports := []string{"hi"}, []string{}
	for round := int64(1); round <= 60; round++ {
		task := fmt.Sprint(pick("fail", "cut", "hi", "hi", "hi", "hi"), " ", round)
		for i := range random.IntN(4) {
			task += fmt.Sprintf(" %s:%s-%d-%d", pick("work", "refund", "refund", "crash", "print"), pick("a", "b"), round, i)
		}
		switch pick("ask", "ask", "ask", "repeat", "repeat", "answer", "answer", "answer", "report", "stop", "watch") {
		case "ask":
			sent = append(sent, task)
			h.ask(task)
		case "repeat":
			h.ask(pick(sent...))
		case "answer":
			for _, q := range tabs[0].sum().Questions {
				var in keyed
				require.NoError(t, json.Unmarshal([]byte(q.Call.Arguments), &in))
				allow := random.IntN(3) > 0
				if allow {
					allowed.Store(in.Key, true)
				}
				h.answer(q, allow)
			}
		case "report":
			report := task + " SECRET"
			reports = append(reports, report)
			require.NoError(t, h.Go(t.Context(), id, func(ctx context.Context) {
				_ = sleep(ctx, callTime)
				_, _ = h.Note(ctx, id, chat.Message{Text: report})
			}))
		case "stop":
			lastStop.Store(round)
			stop := h.stop()
			defer func() { assert.NoError(t, stop().err) }()
		case "watch":
			tabs = append(tabs, h.watch(time.Duration(random.IntN(3))*time.Second))
		}
		time.Sleep(time.Duration(random.IntN(3)*random.IntN(30)) * 100 * time.Millisecond)
		synctest.Wait()
	}
	require.NoError(t, h.Shutdown(t.Context()))
	time.Sleep(10 * time.Second)
	fresh, told := h.snapshot(), h.told()
	for _, w := range tabs {
		assert.Equal(t, fresh, w.sum())
	}
	for _, report := range reports {
		assert.Equal(t, 1, strings.Count(told, report), report)
	}
}
