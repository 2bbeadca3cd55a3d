package postgres_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// BenchmarkSessions compares the steps a second of 100 sessions in one domain with those of 10. The
// model answers at once, with one call of a millisecond.
func BenchmarkSessions(b *testing.B) {
	for _, c := range []struct {
		name        string
		hosts, keys int // at most
	}{
		{"two hosts/own keys", 2, 100},
		{"two hosts/one key", 2, 1},
		{"a host for each/own keys", 100, 100},
		{"a host for each/one key", 100, 1},
	} {
		b.Run(c.name, func(b *testing.B) {
			var few, many float64
			for b.Loop() {
				few += stepsPerSecond(b, 10, c.hosts, c.keys)
				many += stepsPerSecond(b, 100, c.hosts, c.keys)
			}
			b.ReportMetric(many/float64(b.N), "steps/s")
			b.ReportMetric(many/few, "x-of-10")
			b.ReportMetric(0, "ns/op")
		})
	}
}

func stepsPerSecond(b *testing.B, sessions, hosts, keys int) float64 {
	url := newDatabase(b)
	if hosts >= sessions {
		url += "?pool_max_conns=1" // as keywave-cluster has
	}
	var clusters []*postgres.Cluster
	for range min(hosts, sessions) {
		c, err := postgres.Open(b.Context(), url)
		require.NoError(b, err)
		defer c.Close()
		clusters = append(clusters, c)
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(b.Context())
	defer stop()
	var steps atomic.Int64
	for i := range sessions {
		c, id := clusters[i%len(clusters)], fmt.Sprint(i)
		config := endlessWork(b, plan.Writes(fmt.Sprint(i%keys)), &steps)
		config.Domain = c.Domain("shop")
		require.NoError(b, c.Tell(ctx, id, "Work."))
		running.Go(func() {
			err := c.Lead(ctx, id, continueWith(config))
			assert.ErrorIs(b, err, context.Canceled)
		})
	}
	steps.Store(0)
	warm := func() bool { return steps.Load() >= int64(2*sessions) }
	require.Eventually(b, warm, time.Minute, 10*time.Millisecond)
	steps.Store(0)
	began := time.Now()
	time.Sleep(2 * time.Second)
	return float64(steps.Load()) / time.Since(began).Seconds()
}

// endlessWork configures an agent that makes one call in each step, and counts them.
func endlessWork(b *testing.B, call plan.Call, steps *atomic.Int64) harness.Config {
	work, err := tool.New(tool.Spec[struct{}, int64]{
		Name:     "work",
		Classify: func(struct{}) (plan.Call, error) { return call, nil },
		Run: func(context.Context, struct{}) (int64, error) {
			time.Sleep(time.Millisecond)
			return steps.Add(1), nil
		},
	})
	require.NoError(b, err)
	tools, err := tool.NewSet(work)
	require.NoError(b, err)
	model := func(context.Context, harness.Request) (session.Message, error) {
		return session.Message{Calls: []tool.Call{{Name: "work"}}}, nil
	}
	return harness.Config{Tools: tools, Model: model}
}
