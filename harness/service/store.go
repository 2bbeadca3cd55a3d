package service

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// A Store keeps the state of each conversation, with a version that counts its writes. Use
// [NewSQLStore], unless your database is another one. The methods are called concurrently.
//
// The tenant is empty without the option [exec.Tenant].
type Store interface {
	// Load returns the state that was last written. Before the first write, the version is 0.
	Load(ctx context.Context, tenant, conversation string) (state []byte, version int64, err error)

	// CompareAndSwap stores state with version+1 if the conversation has version, and reports
	// whether it did. It is one atomic step, and returns when no crash can undo it.
	CompareAndSwap(ctx context.Context, tenant, conversation string, version int64, state []byte) (swapped bool, err error)
}

// Some drivers for SQLite number the parameters as they appear, so they stand in their order.
const (
	createTable = `CREATE TABLE IF NOT EXISTS keywave_conversations (
		tenant TEXT NOT NULL, id TEXT NOT NULL, version BIGINT NOT NULL, state TEXT NOT NULL,
		PRIMARY KEY (tenant, id))`
	selectState = `SELECT state, version FROM keywave_conversations WHERE tenant = $1 AND id = $2`
	insertState = `INSERT INTO keywave_conversations (state, tenant, id, version)
		VALUES ($1, $2, $3, 1) ON CONFLICT (tenant, id) DO NOTHING`
	updateState = `UPDATE keywave_conversations SET state = $1, version = version + 1
		WHERE tenant = $2 AND id = $3 AND version = $4`
)

// NewSQLStore returns a Store in PostgreSQL or SQLite, with a driver of your choice. It creates this
// table, unless that exists:
//
//	CREATE TABLE keywave_conversations (
//		tenant TEXT NOT NULL, id TEXT NOT NULL, version BIGINT NOT NULL, state TEXT NOT NULL,
//		PRIMARY KEY (tenant, id))
//
// Rows are never removed: delete a row when you delete its conversation. With SQLite, a busy
// timeout and WAL mode spare many simultaneous requests their retries.
func NewSQLStore(ctx context.Context, db *sql.DB) (Store, error) {
	if db == nil {
		return nil, errors.New("new store: it needs a database")
	}
	// Creating can fail although the table is there: the user may lack the right, or another
	// replica may create it at this moment. So only reading it decides.
	_, createErr := db.ExecContext(ctx, createTable)
	store := sqlStore{db}
	if _, _, err := store.Load(ctx, "", ""); err != nil {
		return nil, fmt.Errorf("new store in PostgreSQL or SQLite: %w", cmp.Or(createErr, err))
	}
	return store, nil
}

type sqlStore struct{ db *sql.DB }

func (s sqlStore) Load(ctx context.Context, tenant, conversation string) ([]byte, int64, error) {
	var state []byte
	var version int64
	err := s.db.QueryRowContext(ctx, selectState, tenant, conversation).Scan(&state, &version)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, 0, nil
	}
	return state, version, err
}

func (s sqlStore) CompareAndSwap(ctx context.Context, tenant, conversation string, version int64, state []byte) (bool, error) {
	var result sql.Result
	var err error
	if version == 0 {
		result, err = s.db.ExecContext(ctx, insertState, string(state), tenant, conversation)
	} else {
		result, err = s.db.ExecContext(ctx, updateState, string(state), tenant, conversation, version)
	}
	if err != nil {
		return false, err
	}
	rows, err := result.RowsAffected()
	return rows == 1, err
}
