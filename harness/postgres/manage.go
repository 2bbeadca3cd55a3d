package postgres

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keywave-go/keywave/harness/session"
)

// ErrNoSession is wrapped by errors about a session that no host has led, or that was removed.
var ErrNoSession = errors.New("there is no such session")

// A Session describes a session in the database.
type Session struct {
	ID      string    `json:"id"`
	Events  int64     `json:"events"`
	Updated time.Time `json:"updated,omitzero"` // the time of the last event
	Inbox   int64     `json:"inbox"`            // messages from Tell that are not in the log yet
	Led     bool      `json:"led"`              // by a host that was heard of within the lease time
}

// isLed is the condition for [Session.Led]. It needs a column id, and the lease time as $1.
const isLed = `exists (select from keywave.host
	where domain = 'session/' || id and data <> '' and seq > ` + now + ` - $1::bigint)`

// Led reports whether a host that was heard of within the lease time leads a session, or waits to.
func (c *Cluster) Led(ctx context.Context, id string) (bool, error) {
	if err := checkID(id); err != nil {
		return false, err
	}
	const query = `select id from (select $2::text as id) as wanted where ` + isLed
	led, err := c.queryNames(ctx, query, 10*c.lease.Milliseconds(), id)
	return len(led) > 0, err
}

// Sessions returns all sessions, sorted by ID. One that was told something but never led has no
// events.
func (c *Cluster) Sessions(ctx context.Context) (sessions []Session, err error) {
	err = c.retry(ctx, func(ctx context.Context, db *pgx.Conn) (err error) {
		// An event can have megabytes, and its time is among the first members.
		rows, _ := db.Query(ctx, `select id, coalesce(last, 0), coalesce(waiting, 0), coalesce((
				select substring(encode(substring(event for 200), 'escape') from '"time":"([^"]*)"')
				from keywave.event where session = id and seq = last), ''),
				`+isLed+`
			from keywave.session full join (
				select session as id, count(*) as waiting from keywave.inbox where told is null group by 1
			) inbox using (id) order by id collate "C"`, 10*c.lease.Milliseconds())
		sessions, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (s Session, err error) {
			var updated string
			err = row.Scan(&s.ID, &s.Events, &s.Inbox, &updated, &s.Led)
			s.Updated, _ = time.Parse(time.RFC3339, updated) // zero if there is no event
			return s, err
		})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list sessions: %w", err)
	}
	return sessions, nil
}

// Export writes the log of a session in the format that [session.Open] and [session.Read] take. A
// host can lead the session meanwhile. If it has no events, the error wraps [ErrNoSession].
func (c *Cluster) Export(ctx context.Context, id string, w io.Writer) error {
	out, found := bufio.NewWriter(w), false
	for record, err := range (&store{Cluster: c, session: id, ctx: ctx}).Records(0) {
		if err == nil {
			err = context.Cause(ctx)
		}
		if err == nil {
			_, err = out.Write(append(record, '\n'))
		}
		if err != nil {
			return fmt.Errorf("export session %s: %w", id, err)
		}
		found = true
	}
	if !found {
		return fmt.Errorf("export session %s: %w", id, ErrNoSession)
	}
	return out.Flush()
}

// Remove deletes a session with its log and its inbox, or returns an error that wraps
// [ErrNoSession]. If a host leads the session, Remove waits for up to twice the lease time, because
// that host may have failed. Then the error wraps [session.ErrLocked].
func (c *Cluster) Remove(ctx context.Context, id string) error {
	wait, cancel := context.WithTimeoutCause(ctx, 2*c.lease,
		fmt.Errorf("%w: a host leads it, or the database cannot be reached", session.ErrLocked))
	defer cancel()
	lease, release, err := c.acquire(wait, id)
	if err == nil {
		defer release()
		err = c.remove(ctx, id, lease.Token())
	}
	if err != nil {
		return fmt.Errorf("remove session %s: %w", id, err)
	}
	return nil
}

func (c *Cluster) remove(ctx context.Context, id string, token uint64) error {
	// This is a statement of its own: a delete that is repeated after a lost answer finds nothing.
	found := false
	err := c.retry(ctx, func(ctx context.Context, db *pgx.Conn) error {
		return db.QueryRow(ctx, `select exists (select from keywave.session where id = $1)
			or exists (select from keywave.inbox where session = $1 and told is null)`, id).Scan(&found)
	})
	if err != nil {
		return err
	}
	if !found {
		return ErrNoSession
	}
	// As the writer, this host knows that no earlier one adds an event which the delete would miss.
	s, err := c.openStore(ctx, id, token)
	if err != nil {
		return err
	}
	return s.fenced(c.retry(ctx, func(ctx context.Context, db *pgx.Conn) error {
		return db.QueryRow(ctx, `with s as (
				delete from keywave.session where id = $1 and writer = $2::bigint returning id
			), e as (
				delete from keywave.event using s where session = s.id
			), i as (
				delete from keywave.inbox using s where session = s.id
			) select where exists (select from s) or not exists (select from keywave.session where id = $1)`,
			id, s.writer).Scan()
	}))
}
