package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// migrations create the tables, step by step. A release may add steps, and never changes one.
var migrations = []string{`
-- What the hosts have in each domain: see Log in package line. Each host has one row, which is updated.
create table keywave.domain (name text primary key, seq bigint not null) with (fillfactor = 50);
create table keywave.host (
	domain text, name text, seq bigint not null, replaces bigint not null, data text not null, primary key (domain, name)
) with (fillfactor = 50);

-- The logs of sessions. Writer is the fencing token of the host that leads the session.
create table keywave.session (id text primary key, writer bigint not null, last bigint not null default 0);
create table keywave.event (session text, seq bigint, event bytea not null, primary key (session, seq));

-- What agents were told. A message stays for a day after its delivery, so that nobody can send it again by mistake.
create table keywave.inbox (
	number  bigint generated always as identity primary key,
	id      text not null unique,
	session text not null,
	content json not null,
	sent    timestamptz not null default now(),
	told    timestamptz
);
create index on keywave.inbox (session, number) where told is null;
`, `
create index on keywave.inbox (told); -- to find old messages
`}

// migrate creates the tables or brings them up to date. Several hosts can do that at the same time.
func (c *Cluster) migrate(ctx context.Context) error {
	version, err := schemaVersion(ctx, c.pool)
	if err != nil || version == len(migrations) {
		return err
	}
	return pgx.BeginTxFunc(ctx, c.pool, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
		const lock = 0x6b657977617665 // "keywave"
		if _, err := tx.Exec(ctx, `select pg_advisory_xact_lock($1::bigint)`, lock); err != nil {
			return err
		}
		version, err := schemaVersion(ctx, tx)
		if err != nil || version == len(migrations) {
			return err
		}
		if version == 0 {
			// If the schema is there already, the user needs no right to create one.
			if _, err := tx.Exec(ctx, `do $$ begin
				if not exists (select from pg_namespace where nspname = 'keywave') then create schema keywave; end if;
				create table keywave.version (version int not null);
				insert into keywave.version values (0);
			end $$`); err != nil {
				return err
			}
		}
		// A publication refuses the update below without a key. This is no step of its own, because
		// a higher version would lock out the hosts of earlier releases for nothing.
		if _, err := tx.Exec(ctx, `do $$ begin
			if not exists (select from pg_index where indrelid = 'keywave.version'::regclass and indisprimary) then
				alter table keywave.version add primary key (version);
			end if;
		end $$`); err != nil {
			return err
		}
		for _, m := range migrations[version:] {
			if _, err := tx.Exec(ctx, m, pgx.QueryExecModeSimpleProtocol); err != nil {
				return err
			}
		}
		_, err = tx.Exec(ctx, `update keywave.version set version = $1::int`, len(migrations))
		return err
	})
}

// tidy removes the domains that no host has used for an hour. Their numbers do not begin anew, because they follow the clock.
func tidy(ctx context.Context, db *pgx.Conn) error {
	_, err := db.Exec(ctx, readCommitted+`; with idle as (
			select name from keywave.domain d where seq < `+hourAgo+`
			and not exists (select from keywave.host where domain = d.name and data <> '') for update skip locked
		), hosts as (
			delete from keywave.host using idle where domain = idle.name
		) delete from keywave.domain d using idle where d.name = idle.name`)
	return err
}

// schemaVersion returns how many migrations the database has.
func schemaVersion(ctx context.Context, db interface {
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}) (version int, err error) {
	exists := false
	err = db.QueryRow(ctx, `select exists (
		select from pg_tables where schemaname = 'keywave' and tablename = 'version')`).Scan(&exists)
	if err != nil || !exists {
		return 0, err
	}
	err = db.QueryRow(ctx, `select version from keywave.version`).Scan(&version)
	if version > len(migrations) {
		err = fmt.Errorf("its tables have version %d, and this release knows version %d: use a newer one", version, len(migrations))
	}
	return version, err
}
