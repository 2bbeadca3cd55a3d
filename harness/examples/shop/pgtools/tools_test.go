package pgtools

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

const schema = `
CREATE TABLE users (id uuid PRIMARY KEY, name text NOT NULL);
CREATE TABLE tasks (
	id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
	title text NOT NULL,
	owner uuid NOT NULL REFERENCES users,
	due timestamptz,
	created timestamptz NOT NULL DEFAULT now()
);
CREATE TABLE comments (
	id serial PRIMARY KEY,
	task uuid NOT NULL REFERENCES tasks,
	body text NOT NULL
);`

type arguments struct {
	ID    string `json:"id"`
	Value string `json:"value,omitempty"`
}

// A statement is a tool that runs one query, which gets the arguments as @id and @value.
type statement struct {
	name, query string
	claims      plan.Call
}

func statements() []statement {
	return []statement{{
		name:   "get_task",
		query:  `SELECT title, owner::text, due FROM tasks WHERE id = @id`,
		claims: plan.ReadsTree("tasks"),
	}, {
		name:   "add_task",
		query:  `INSERT INTO tasks (owner, title) VALUES (@id, @value) RETURNING id::text, created`,
		claims: plan.Join(plan.WritesTree("tasks"), plan.ReadsTree("users")),
	}, {
		name:   "assign_task",
		query:  `UPDATE tasks SET owner = @value WHERE id = @id RETURNING title`,
		claims: plan.Join(plan.WritesTree("tasks"), plan.ReadsTree("users")),
	}, {
		name:   "postpone_task",
		query:  `UPDATE tasks SET due = @value WHERE id = @id RETURNING title`,
		claims: plan.WritesTree("tasks"),
	}, {
		name:   "add_comment",
		query:  `INSERT INTO comments (task, body) VALUES (@id, @value) RETURNING id`,
		claims: plan.Join(plan.WritesTree("comments"), plan.ReadsTree("tasks")),
	}, {
		name:   "list_comments",
		query:  `SELECT id, body FROM comments WHERE task = @id ORDER BY id`,
		claims: plan.ReadsTree("comments"),
	}}
}

func newTools(pool *pgxpool.Pool) ([]*tool.Tool, error) { return toolsOf(pool, statements()) }

func toolsOf(pool *pgxpool.Pool, all []statement) ([]*tool.Tool, error) {
	var tools []*tool.Tool
	for _, s := range all {
		t, err := tool.New(tool.Spec[arguments, []map[string]any]{
			Name:     s.name,
			Classify: func(arguments) (plan.Call, error) { return s.claims, nil },
			Run: func(ctx context.Context, in arguments) ([]map[string]any, error) {
				rows, err := pool.Query(ctx, s.query, pgx.NamedArgs{"id": in.ID, "value": in.Value})
				if err != nil {
					return nil, err
				}
				return pgx.CollectRows(rows, pgx.RowToMap)
			},
		})
		if err != nil {
			return nil, err
		}
		tools = append(tools, t)
	}
	return tools, nil
}
