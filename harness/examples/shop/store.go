package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	_ "modernc.org/sqlite"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/examples/shop/internal/login"
	"github.com/keywave-go/keywave/plan"
)

const schema = `
create table if not exists customers (tenant text, id int, balance int, primary key (tenant, id));
create table if not exists orders (
	tenant text, id int, customer int, total int, refunded int, primary key (tenant, id));
insert or ignore into customers values ('north', 7, 0), ('north', 8, 0), ('south', 7, 0);
insert or ignore into orders values
	('north', 1, 7, 40, 0), ('north', 2, 7, 25, 0), ('north', 3, 8, 60, 0), ('south', 1, 7, 90, 0);`

// The keys need no tenant: exec.Tenant adds it.
func orderKey(id int) string    { return fmt.Sprintf("orders/%d", id) }
func customerKey(id int) string { return fmt.Sprintf("customers/%d", id) }

// A store reads and writes single records, like the API of another system. It has no transactions,
// so only the claims of a call protect what lies between its read and its write.
type store struct{ db *sql.DB }

type order struct {
	customer int // never changes
	total    int
	refunded bool
}

func openStore(ctx context.Context, path string) (*store, error) {
	db, err := sql.Open("sqlite", path+"?_pragma=busy_timeout(10000)&_pragma=journal_mode(wal)")
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1) // SQLite's own wait for its lock is unfair, and can time out
	if _, err := db.ExecContext(ctx, schema); err != nil {
		return nil, fmt.Errorf("open %s: %w", path, errors.Join(err, db.Close()))
	}
	return &store{db}, nil
}

func (s *store) order(ctx context.Context, id int) (o order, err error) {
	const query = `select customer, total, refunded from orders where tenant = ? and id = ?`
	err = s.read(ctx, orderKey(id), query, id, &o.customer, &o.total, &o.refunded)
	return o, err
}

func (s *store) markRefunded(ctx context.Context, id int) error {
	return s.write(ctx, orderKey(id), `update orders set refunded = ? where tenant = ? and id = ?`, id, 1)
}

func (s *store) balance(ctx context.Context, id int) (balance int, err error) {
	const query = `select balance from customers where tenant = ? and id = ?`
	err = s.read(ctx, customerKey(id), query, id, &balance)
	return balance, err
}

func (s *store) setBalance(ctx context.Context, id, balance int) error {
	const query = `update customers set balance = ? where tenant = ? and id = ?`
	return s.write(ctx, customerKey(id), query, id, balance)
}

// read and write fail if the running tool has not claimed the record. So a wrong declaration shows
// in the first test, and not as a rare lost update.
func (s *store) read(ctx context.Context, key, query string, id int, columns ...any) error {
	if err := exec.CheckClaims(ctx, plan.Reads(key)); err != nil {
		return err
	}
	tenant, err := login.Tenant(ctx)
	if err != nil {
		return err
	}
	err = s.db.QueryRowContext(ctx, query, tenant, id).Scan(columns...)
	if errors.Is(err, sql.ErrNoRows) {
		return fmt.Errorf("%s does not exist", key)
	}
	return err
}

func (s *store) write(ctx context.Context, key, query string, id, value int) error {
	if err := exec.CheckClaims(ctx, plan.Writes(key)); err != nil {
		return err
	}
	tenant, err := login.Tenant(ctx)
	if err != nil {
		return err
	}
	_, err = s.db.ExecContext(ctx, query, value, tenant, id)
	return err
}
