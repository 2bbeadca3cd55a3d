package pgtools

import (
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/tooltest"
)

const stepsTable = `CREATE TABLE steps (
	id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
	task uuid NOT NULL REFERENCES tasks ON DELETE CASCADE,
	body text NOT NULL
);
CREATE VIEW steps_by_task AS SELECT task, body, id FROM steps;`

const stepsView = `CREATE VIEW sorted_steps AS
	SELECT steps.body, tasks.title, steps.task, steps.id FROM steps LEFT JOIN tasks ON tasks.id = steps.task;`

func TestAToolThatInsertsARowWithItsChildren(t *testing.T) {
	addTask := statement{
		name: "add_task",
		query: `WITH added AS (INSERT INTO tasks (owner, title) VALUES (@id, @value) RETURNING id, title)
			INSERT INTO steps (task, body) SELECT id, unnest(ARRAY['Begin', title]) FROM added RETURNING task::text`,
		claims: plan.Join(plan.WritesTree("tasks", "steps"), plan.ReadsTree("users")),
	}
	const unstable = "other results|claims too little"
	for name, tt := range map[string]struct {
		view, order string
		claims      plan.Call // of the list
		report      string
	}{
		"as advised":            {"sorted_steps", "title, created, id", plan.ReadsTree("tasks"), "^$"},
		"a real mistake":        {"sorted_steps", "title, created, id", plan.Free(), "claims too little"},
		"the foreign key first": {"steps_by_task", "title, created, id", plan.ReadsTree("tasks"), unstable},
		"a list by random IDs":  {"sorted_steps", "id", plan.ReadsTree("tasks"), unstable},
	} {
		t.Run(name, func(t *testing.T) {
			pool := newPool(t)
			_, err := pool.Exec(t.Context(), stepsTable+stepsView)
			require.NoError(t, err)
			db := stdlib.OpenDBFromPool(pool)
			defer db.Close()
			world := newWorld(t, pool)
			world.Digest = func(*pgxpool.Pool) (string, error) { return tooltest.Tables(db, "users", "sorted_tasks", tt.view) }
			list := statement{"get_task", "SELECT title, id::text FROM tasks WHERE id <> @id ORDER BY " + tt.order, tt.claims}

			assert.Regexp(t, tt.report, check(t, world, addTask, list))
		})
	}
}
