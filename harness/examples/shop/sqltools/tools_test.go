package sqltools

import (
	"database/sql"
	"testing"

	_ "modernc.org/sqlite"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

const rows = `
INSERT INTO projects VALUES (1, 'Garden'), (2, 'Kitchen'), (3, 'Attic');
INSERT INTO tasks VALUES (11, 1, 'Mow'), (12, 1, 'Water'), (13, 2, 'Paint'), (14, 3, 'Sweep');`

var world = tooltest.World[*sql.DB]{
	New: func() (*sql.DB, error) {
		db, err := sql.Open("sqlite", ":memory:?_pragma=foreign_keys(1)")
		if err != nil {
			return nil, err
		}
		db.SetMaxOpenConns(1) // each connection would get an empty database of its own
		_, err = db.Exec(schema + rows)
		return db, err
	},
	Digest: func(db *sql.DB) (string, error) { return tooltest.Tables(db, "projects", "tasks") },
	Close:  (*sql.DB).Close,
	Examples: []tool.Call{
		{Name: "get_task", Arguments: `{"id":11}`},
		{Name: "rename_project", Arguments: `{"id":1,"text":"Yard"}`},
		{Name: "rename_task", Arguments: `{"id":11,"text":"Rake"}`},
		{Name: "add_task", Arguments: `{"id":2,"text":"Tile"}`},
		{Name: "delete_project", Arguments: `{"id":3}`},
	},
}

func TestDeclarations(t *testing.T) {
	tooltest.Check(t, world, newTools)
}
