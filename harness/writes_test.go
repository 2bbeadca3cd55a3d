package harness_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/line"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

const durableWrite = time.Millisecond

type durableStore struct{ records }

func (s *durableStore) Append(records [][]byte) error {
	time.Sleep(durableWrite)
	return s.records.Append(records)
}

// A durableLine stands for the table in which a domain on PostgreSQL keeps its claims.
type durableLine struct{ line.Log }

func (l durableLine) Append(ctx context.Context, after uint64, records ...line.Record) ([]line.Entry, error) {
	if len(records) > 0 {
		time.Sleep(durableWrite)
	}
	return l.Log.Append(ctx, after, records...)
}

// bench/README.md gives these numbers for what its simulation leaves out.
func TestAWaveWaitsForTwoWritesToTheLogAndOneToASharedDomain(t *testing.T) {
	const waves = 8
	change := newTool(t, tool.Spec[struct{}, string]{
		Name:     "change",
		Classify: func(struct{}) (plan.Call, error) { return plan.Writes("a"), nil },
		Run:      func(ctx context.Context, _ struct{}) (string, error) { return takes(time.Second)(ctx) },
	})
	synctest.Test(t, func(t *testing.T) {
		writesPerWave := func(domain exec.Domain) float64 {
			model := &script{messages: []session.Message{calls(slices.Repeat([]string{"change"}, waves)...), says("done")}}
			config := harness.Config{Model: model.model, Tools: newSet(t, change), Domain: domain}
			agent, err := harness.New(t.Context(), openLog(t, new(durableStore)), config)
			require.NoError(t, err)
			start := time.Now()
			_, err = agent.Ask(t.Context(), "go")
			require.NoError(t, err)
			waited := time.Since(start) - waves*time.Second
			return float64(waited) / float64(durableWrite) / waves
		}
		shared := line.NewDomain(durableLine{line.NewLog()})
		defer shared.Close(t.Context())
		assert.InDelta(t, 2, writesPerWave(exec.NewDomain()), 0.5)
		assert.InDelta(t, 3, writesPerWave(shared), 0.5)
	})
}
