package postgres

import (
	"context"
	"hash/crc32"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keywave-go/keywave/exec/line"
)

// A domainLog is the [line.Log] of a domain. The row of the domain is locked while a host writes, so that all hosts see one
// order.
type domainLog struct {
	*Cluster
	domain string
}

// now is the number for a new entry: tenths of a millisecond since 1970. So numbers grow also if a standby takes over that has
// not got the last ones, or if a backup is restored.
const (
	now     = `(extract(epoch from clock_timestamp()) * 10000)::bigint`
	hourAgo = now + ` - 36000000`
)

// Append implements [line.Log]. All statements are sent at once. It reads after the commit, so
// that the next host can write meanwhile: entries are committed in the order of their numbers.
func (l *domainLog) Append(ctx context.Context, after uint64, records ...line.Record) (entries []line.Entry, err error) {
	var b pgx.Batch
	if len(records) > 0 {
		l.queueWrites(&b, records)
	}
	read := b.Queue(`select seq, name, data from keywave.host where domain = $1 and seq > $2::bigint order by seq`,
		l.domain, int64(after))
	read.Query(func(rows pgx.Rows) (err error) {
		entries, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (e line.Entry, err error) {
			err = row.Scan(&e.Seq, &e.Host, &e.Data)
			return e, err
		})
		return err
	})
	err = l.try(ctx, l.leases, l.lease/4, func(ctx context.Context, db *pgx.Conn) error {
		return db.SendBatch(ctx, &b).Close()
	})
	return entries, err
}

// queueWrites adds a transaction that writes the records.
func (l *domainLog) queueWrites(b *pgx.Batch, records []line.Record) {
	b.Queue(`begin`)
	b.Queue(readCommitted)
	// The lock of the row would do, but each commit wakes all that wait for it. This one wakes one.
	const lockClass = 0x6b657977 // "keyw"
	b.Queue(`select pg_advisory_xact_lock($1::int, $2::int)`, lockClass, crc32.ChecksumIEEE([]byte(l.domain))>>1)
	for _, r := range records {
		b.Queue(`insert into keywave.domain as d (name, seq) values ($1, `+now+`)
			on conflict (name) do update set seq = greatest(d.seq + 1, excluded.seq)`, l.domain)
		if r.Replaces == 0 {
			b.Queue(`delete from keywave.host where domain = $1 and data = '' and seq < `+hourAgo, l.domain)
		}
		b.Queue(`insert into keywave.host as h (domain, name, seq, replaces, data)
			select d.name, $2, d.seq, $3::bigint, $4 from keywave.domain d
			where d.name = $1 and ($3::bigint = 0 or exists (select from keywave.host where domain = $1 and name = $2))
			on conflict (domain, name) do update set seq = excluded.seq, replaces = excluded.replaces, data = excluded.data
			where h.seq = excluded.replaces`, l.domain, r.Host, int64(r.Replaces), string(r.Data))
	}
	b.Queue(`commit`)
}

// A host that waits asks again when it has waited a quarter longer, and at least every maxDelay.
const (
	minDelay = 2 * time.Millisecond
	maxDelay = 100 * time.Millisecond
)

// Wait implements [line.Log]. It polls, because a connection pooler does not pass notifications.
func (l *domainLog) Wait(ctx context.Context, after uint64) error {
	for delay := minDelay; ; delay = min(delay*5/4, maxDelay) {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(delay):
		}
		grown := false
		uncancelled := context.WithoutCancel(ctx) // a cancel costs the connection
		err := l.try(uncancelled, l.leases, l.lease/4, func(ctx context.Context, db *pgx.Conn) error {
			return db.QueryRow(ctx, `select exists (select from keywave.domain where name = $1 and seq > $2::bigint)`,
				l.domain, int64(after)).Scan(&grown)
		})
		if err != nil || grown {
			return err
		}
	}
}
