package sqltools

import (
	"database/sql"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

var seeds = flag.Int("planted.seeds", 1, "seeds for each planted mistake")

// A reporter is a test that keeps its errors instead of failing.
type reporter struct {
	testing.TB
	report string
}

func (r *reporter) Logf(string, ...any)               {}
func (r *reporter) Errorf(format string, args ...any) { r.report += fmt.Sprintf(format+"\n", args...) }
func (r *reporter) Fatalf(format string, args ...any) { r.Errorf(format, args...); r.FailNow() }
func (r *reporter) FailNow()                          { runtime.Goexit() }
func (r *reporter) Failed() bool                      { return r.report != "" }

func writesRow(table string) func(arguments) plan.Call {
	return func(in arguments) plan.Call { return plan.Writes(fmt.Sprint(table, "/", in.ID)) }
}

// check tests the tools with other claims for one of them. The seed draws the IDs in the examples.
func check(t *testing.T, seed int, name string, claims func(arguments) plan.Call) string {
	for setting, value := range map[string]string{"rapid.nofailfile": "true", "rapid.seed": fmt.Sprint(seed)} {
		require.NoError(t, flag.Set(setting, value))
	}
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	call := func(name string, id int, text string) tool.Call {
		return tool.Call{Name: name, Arguments: fmt.Sprintf(`{"id":%d%s}`, id, text)}
	}
	drawn := world
	drawn.Examples = []tool.Call{
		call("get_task", 11+random.IntN(4), ""),
		call("rename_project", 1+random.IntN(3), `,"text":"Yard"`),
		call("rename_task", 11+random.IntN(4), `,"text":"Rake"`),
		call("add_task", 1+random.IntN(3), `,"text":"Tile"`),
		call("delete_project", 1+random.IntN(3), ""),
	}
	planted := statements()
	for i := range planted {
		if planted[i].name == name {
			planted[i].claims = claims
		}
	}
	r := &reporter{TB: t}
	var running sync.WaitGroup
	running.Go(func() { // FailNow ends this goroutine
		tooltest.Check(r, drawn, func(db *sql.DB) ([]*tool.Tool, error) { return toolsOf(db, planted) })
	})
	running.Wait()
	return r.report
}

// TestPlantedMistakes measures the rows for SQLite in bench/README.md.
func TestPlantedMistakes(t *testing.T) {
	for name, c := range map[string]struct {
		tool   string
		claims func(arguments) plan.Call
		report string // a regular expression
	}{
		"a cascade deletes rows of another table": {"delete_project", writesRow("projects"), `call \d: delete_project`},
		"two rows compete for a unique value":     {"rename_project", writesRow("projects"), `(?s)rename_project.*rename_project.*UNIQUE`},
		"a key for a row is right":                {"rename_task", writesRow("tasks"), `^$`},
	} {
		t.Run(name, func(t *testing.T) {
			reported := 0
			for seed := 1; seed <= *seeds; seed++ {
				report := check(t, seed, c.tool, c.claims)
				assert.Regexp(t, c.report, report, "seed %d", seed)
				if report != "" {
					reported++
				}
			}
			t.Logf("reported with %d of %d seeds", reported, *seeds)
		})
	}
}
