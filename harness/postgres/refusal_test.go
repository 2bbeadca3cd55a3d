package postgres_test

import (
	"context"
	"crypto/rand"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func runSQL(t *testing.T, url, statement string, args ...any) {
	db, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer db.Close(t.Context())
	_, err = db.Exec(t.Context(), statement, args...)
	require.NoError(t, err)
}

func leadIdly(context.Context, *session.Log) error { return nil }

// toldTo leads a session, and then returns the contents of the messages in its log.
func toldTo(t *testing.T, c *postgres.Cluster, id string) (contents [][]tool.Block) {
	require.NoError(t, c.Lead(t.Context(), id, leadIdly))
	onlyStored, cancel := context.WithCancel(t.Context())
	cancel()
	for e, err := range c.Follow(onlyStored, id) {
		require.NoError(t, err)
		if e.Type == session.Told {
			contents = append(contents, e.Message.Content)
		}
	}
	return contents
}

func nestedLists(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }

// PostgreSQL takes these as JSON, but the log does not.
var unreadableJSON = map[string]string{
	"half a surrogate pair": `{"subject":"Thanks \ud83d"}`,
	"a repeated name":       `{"total":1,"total":2}`,
	"too deep for an event": nestedLists(9997),
}

func TestTellRefusesWhatTheLogWouldRefuse(t *testing.T) {
	c := open(t, newDatabase(t))
	deepest := tool.Block{JSON: []byte(nestedLists(9996))}
	for id, value := range unreadableJSON {
		err := c.Tell(t.Context(), id, "first", tool.Block{JSON: []byte(value)})
		assert.ErrorContains(t, err, "invalid attachment")
		require.NoError(t, c.Tell(t.Context(), id, "second", deepest))
		assert.Equal(t, [][]tool.Block{{{Text: "second"}, deepest}}, toldTo(t, c, id))
	}
}

func TestAnUnreadableAttachmentInTheInboxArrivesOnceAsText(t *testing.T) {
	url := newDatabase(t)
	c := open(t, url)
	expect := func(id, stored string, want ...tool.Block) {
		runSQL(t, url, `insert into keywave.inbox (id, session, content) values ($1, $1, $2::text::json)`, id, stored)
		require.NoError(t, c.Tell(t.Context(), id, "later"))
		for range 2 {
			assert.Equal(t, [][]tool.Block{want, {{Text: "later"}}}, toldTo(t, c, id))
		}
	}
	for id, value := range unreadableJSON {
		block := `{"json":` + value + `}`
		expect(id, `[{"text":"mail"},`+block+`,{"json":{"b":"\u003c","a":1}}]`,
			tool.Block{Text: "mail"}, tool.Block{Text: block}, tool.Block{JSON: []byte(`{"b":"<","a":1}`)})
	}
	whole := `[{"text":"mail"},{"json":` + nestedLists(9999) + `}]`
	expect("too deep for a list", whole, tool.Block{Text: whole})
}

func TestAnIDThatIsNoTextIsRefusedAtOnce(t *testing.T) {
	c := open(t, newDatabase(t))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, id := range []string{"a\x00b", "caf\xe9"} {
		errs := []error{c.Lead(ctx, id, leadIdly), c.Tell(ctx, id, "hi"), c.Remove(ctx, id), c.Export(ctx, id, io.Discard)}
		for _, err := range c.Follow(ctx, id) {
			errs = append(errs, err)
		}
		require.Len(t, errs, 5)
		for _, err := range errs {
			assert.ErrorContains(t, err, "want UTF-8 without NUL")
		}
	}
	assert.NoError(t, c.Lead(ctx, strings.Repeat("café/", 1000), leadIdly), "the server compresses a long ID")
}

// openRevoked returns a cluster whose user has the settings, and has lost the right to insert.
func openRevoked(t *testing.T, settings ...string) *postgres.Cluster {
	admin, user := newDatabase(t), "host_"+strings.ToLower(rand.Text())
	runSQL(t, admin, "create role "+user+" login; create schema keywave authorization "+user)
	for _, setting := range settings {
		runSQL(t, admin, "alter role "+user+" set "+setting)
	}
	c := open(t, strings.Replace(admin, "keywave@", user+"@", 1)+"?keywave_lease=2s")
	runSQL(t, admin, "revoke insert on all tables in schema keywave from "+user)
	return c
}

func TestTheAdvisedSettingKeepsMessagesOutOfTheServersLog(t *testing.T) {
	for level, isLogged := range map[string]bool{"default": true, "panic": false} {
		c, text := openRevoked(t, "log_min_error_statement = "+level), rand.Text()
		require.ErrorContains(t, c.Tell(t.Context(), "42", text), "permission denied")
		log, err := os.ReadFile(database.dir + ".log")
		require.NoError(t, err)
		assert.Equal(t, isLogged, strings.Contains(string(log), text), level)
	}
}

func TestLeadNamesTheRefusalThatItHasWaitedFor(t *testing.T) {
	c := openRevoked(t)
	// On a busy machine, the deadline can come before the server's answer.
	assert.EventuallyWithT(t, func(collect *assert.CollectT) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
		defer cancel()
		err := c.Lead(ctx, "42", leadIdly)
		assert.ErrorIs(collect, err, context.DeadlineExceeded)
		assert.ErrorContains(collect, err, "permission denied")
	}, time.Minute, time.Millisecond)
}

func TestAWaitForAnotherLeaderEndsWithThePlainErrorOfTheContext(t *testing.T) {
	c := open(t, newDatabase(t))
	require.NoError(t, c.Lead(t.Context(), "42", func(ctx context.Context, _ *session.Log) error {
		ctx, cancel := context.WithTimeout(ctx, time.Second/10)
		defer cancel()
		assert.Equal(t, context.DeadlineExceeded, c.Lead(ctx, "42", leadIdly))
		return nil
	}))
}
