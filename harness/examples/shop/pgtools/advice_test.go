package pgtools

import (
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A reporter is a test that keeps its errors instead of failing.
type reporter struct {
	testing.TB
	report string
}

func (r *reporter) Logf(string, ...any) {}
func (r *reporter) FailNow()            { runtime.Goexit() }
func (r *reporter) Failed() bool        { return r.report != "" }

func (r *reporter) Errorf(format string, args ...any) {
	r.report += fmt.Sprintf(format+"\n", args...)
}

func (r *reporter) Fatalf(format string, args ...any) {
	r.Errorf(format, args...)
	r.FailNow()
}

// check returns the report of tooltest.Check for some of the tools, which is empty if they pass.
func check(t *testing.T, world tooltest.World[*pgxpool.Pool], tested ...statement) string {
	require.NoError(t, flag.Set("rapid.nofailfile", "true"))
	world.Examples = nil
	for _, s := range tested {
		i := slices.IndexFunc(examples, func(call tool.Call) bool { return call.Name == s.name })
		world.Examples = append(world.Examples, examples[i])
	}
	tools := func(pool *pgxpool.Pool) ([]*tool.Tool, error) { return toolsOf(pool, tested) }
	r := &reporter{TB: t}
	var running sync.WaitGroup
	running.Go(func() { tooltest.Check(r, world, tools) }) // FailNow ends this goroutine
	running.Wait()
	return r.report
}

func named(name string) statement {
	all := statements()
	i := slices.IndexFunc(all, func(s statement) bool { return s.name == name })
	return all[i]
}

func TestAChangeThatIsDeclaredAsAReadIsFound(t *testing.T) {
	for change, name := range map[string]string{"owner": "assign_task", "due": "postpone_task"} {
		t.Run(change, func(t *testing.T) {
			world := newWorld(t, newPool(t))
			wrong := named(name)
			wrong.claims = plan.ReadsTree("tasks", "users")

			report := check(t, world, named("get_task"), wrong)
			assert.Contains(t, report, "claims too little")
			assert.Contains(t, report, name)
			assert.Contains(t, report, "/"+change+": ")
		})
	}
}

// This is the control for the test above.
func TestReplacingEveryIDAndTimeHidesThoseChanges(t *testing.T) {
	world := newWorld(t, newPool(t))
	world.Normalize = func(text string) string {
		text = uuids.ReplaceAllString(text, "ID")
		return times.ReplaceAllString(text, "TIME")
	}
	assign, postpone := named("assign_task"), named("postpone_task")
	assign.claims = plan.ReadsTree("tasks", "users")
	postpone.claims = plan.ReadsTree("tasks", "users")

	assert.Empty(t, check(t, world, named("get_task"), assign, postpone))
}

func TestRandomKeysNeedTheView(t *testing.T) {
	pool := newPool(t)
	db := stdlib.OpenDBFromPool(pool)
	defer db.Close()
	world := newWorld(t, pool)
	world.Digest = func(*pgxpool.Pool) (string, error) { return tooltest.Tables(db, "tasks") }

	assert.Contains(t, check(t, world, named("add_task")), "other results each time")
}

func TestACopyOfASeededRowIsAlwaysSortedAfterIt(t *testing.T) {
	pool := newPool(t)
	world := newWorld(t, pool)
	states := map[string]bool{}
	for range 20 {
		_, err := world.New()
		require.NoError(t, err)
		_, err = pool.Exec(t.Context(), `INSERT INTO tasks (title, owner, due, created)
			SELECT title, owner, due, created FROM tasks`)
		require.NoError(t, err)
		state, err := world.Digest(pool)
		require.NoError(t, err)
		states[normalize(state)] = true
	}
	assert.Len(t, states, 1)
}

func TestASequenceNeedsToBeReset(t *testing.T) {
	pool := newPool(t)
	world := newWorld(t, pool)
	withoutSetval, _, found := strings.Cut(reset, "SELECT setval")
	require.True(t, found)
	world.New = func() (*pgxpool.Pool, error) {
		_, err := pool.Exec(t.Context(), withoutSetval)
		return pool, err
	}

	assert.Contains(t, check(t, world, named("add_comment")), "other results each time")
}

func TestNormalizeReplacesOnlyNewIDs(t *testing.T) {
	const random = "5cf37266-3473-4006-984f-9325122678b7"
	for _, spell := range []func(string) string{strings.ToLower, strings.ToUpper} {
		assert.Equal(t, spell(ann)+" NEW-ID", normalize(spell(ann+" "+random)))
	}
}

func TestNormalizeKeepsAnExampleForTomorrow(t *testing.T) {
	tomorrow := time.Now().AddDate(0, 0, 1).Format(time.RFC3339)
	defer func(before string) { known = before }(known)
	known += tomorrow
	assert.Equal(t, tomorrow, normalize(tomorrow))
}

func TestNormalizeReplacesOnlyNewTimes(t *testing.T) {
	now := time.Now()
	seeded := time.Date(2025, 3, 1, 0, 0, 0, 0, time.UTC)
	for source, layout := range map[string]string{
		"Tables and JSON":    time.RFC3339Nano,
		"SQLite as text":     time.DateTime,
		"PostgreSQL as text": "2006-01-02 15:04:05.999999-07",
	} {
		for _, hours := range []int{-12, 0, 14} {
			zone := time.FixedZone("", hours*3600)
			spell := func(at time.Time) string { return at.In(zone).Format(layout) }

			for _, kept := range []time.Time{seeded, now.AddDate(0, 0, -4), now.AddDate(0, 0, 4)} {
				assert.Equal(t, spell(kept), normalize(spell(kept)), source)
			}
			later := now.Add(time.Minute + time.Microsecond)
			assert.Equal(t, normalize(spell(now)), normalize(spell(later)), source)
		}
	}
	assert.Equal(t, "2025-03-01", normalize("2025-03-01"), "Tables writes midnight as a date")
}
