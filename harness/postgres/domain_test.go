package postgres_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/domaintest"
	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/plan"
)

// hosts sends each request to the next host.
type hosts struct {
	domains []exec.Domain
	next    atomic.Uint64
}

func (h *hosts) Enqueue(r exec.Request) (exec.Lease, error) {
	return h.domains[h.next.Add(1)%uint64(len(h.domains))].Enqueue(r)
}

func TestDomain(t *testing.T) {
	url := newDatabase(t)
	pooler := startPooler(t, url)
	for _, test := range []struct {
		name  string
		hosts int
		url   string
	}{{"one host", 1, url}, {"three hosts", 3, url}, {"through a pooler", 3, pooler}} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			var clusters []*postgres.Cluster
			for range test.hosts {
				clusters = append(clusters, open(t, test.url))
			}
			domains := 0
			domaintest.Test(t, func(t *testing.T) exec.Domain {
				domains++
				h := new(hosts)
				for _, c := range clusters {
					h.domains = append(h.domains, c.Domain(fmt.Sprint(test.name, domains)))
				}
				return h
			}, domaintest.Live(10*time.Second))
		})
	}
}

// acquire takes a key of the domain "shared" and releases it. It returns the fencing token.
func acquire(t testing.TB, c *postgres.Cluster) uint64 {
	l, err := c.Domain("shared").Enqueue(exec.Request{Call: plan.Writes("key")})
	require.NoError(t, err)
	require.NoError(t, l.Wait(t.Context()))
	defer l.Release()
	return l.Token()
}

// Hosts that have ended leave nothing behind for longer than an hour.
func TestOldRecordsAreRemoved(t *testing.T) {
	url := newDatabase(t)
	for range 3 {
		c, err := postgres.Open(t.Context(), url)
		require.NoError(t, err)
		acquire(t, c)
		c.Close()
	}
	late, err := postgres.Open(t.Context(), url)
	require.NoError(t, err)
	db, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer db.Close(context.Background())
	records := func() (n int) {
		const count = "select (select count(*) from keywave.host) + (select count(*) from keywave.domain)"
		require.NoError(t, db.QueryRow(t.Context(), count).Scan(&n))
		return n
	}
	age := func() { // by an hour, in tenths of milliseconds
		_, err := db.Exec(t.Context(), "update keywave.host set seq = seq - 36000000; update keywave.domain set seq = seq - 36000000")
		require.NoError(t, err)
	}
	assert.Equal(t, 3+1, records())
	age()
	acquire(t, late)
	assert.Equal(t, 1+1, records(), "another host has come")
	late.Close()
	age()
	open(t, url)
	assert.Zero(t, records(), "nobody uses the domain")
}

// replicate starts a server and copies its data. The copy is not started.
func replicate(t *testing.T, option string) (primary, standby *server) {
	dir, err := os.MkdirTemp("", "keywave")
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	primary, err = newServer(dir)
	require.NoError(t, err)
	t.Cleanup(func() { primary.guard.Close() })
	acquire(t, open(t, primary.url("postgres")))
	other := *primary
	other.dir += "2"
	t.Cleanup(func() { // before the directory is removed
		primary.showLogIfFailed(t)
		other.showLogIfFailed(t)
	})
	backup := filepath.Join(filepath.Dir(primary.program), "pg_basebackup")
	out, err := primary.command(backup, "-D", other.dir, "-d", primary.url("postgres"), "-c", "fast", "-N", option).CombinedOutput()
	require.NoError(t, err, string(out))
	return primary, &other
}

// A standby takes over that has not got the last changes. Fencing tokens are higher than all before, and hosts go on.
func TestFailover(t *testing.T) {
	primary, standby := replicate(t, "--no-slot")
	url := primary.url("postgres") + "?keywave_lease=" + lease.String()
	c := open(t, url)
	last := uint64(0)
	for range 20 {
		last = acquire(t, c)
	}
	require.NoError(t, primary.process.Process.Kill())
	require.NoError(t, standby.start())
	for _, host := range []*postgres.Cluster{open(t, url), c} {
		next := acquire(t, host)
		assert.Greater(t, next, last)
		last = next
	}
}

// If the URL names several servers, hosts use the one that is no standby.
func TestStandbyIsNotUsed(t *testing.T) {
	primary, standby := replicate(t, "--write-recovery-conf")
	var err error
	standby.port, err = freePort()
	require.NoError(t, err)
	require.NoError(t, standby.start())
	acquire(t, open(t, fmt.Sprintf("postgres://keywave@127.0.0.1:%d,127.0.0.1:%d/postgres", standby.port, primary.port)))
}

// startPooler returns the URL of a database behind a connection pooler in transaction mode.
func startPooler(t *testing.T, url string, settings ...string) string {
	config, err := pgx.ParseConfig(url)
	require.NoError(t, err)
	port, err := freePort()
	require.NoError(t, err)
	file := filepath.Join(filepath.Dir(database.dir), "pgbouncer.ini")
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, `[databases]
* = host=127.0.0.1 port=%d user=keywave
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %d
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 3
%s
`, database.port, port, strings.Join(settings, "\n")), 0o644))
	cmd := database.command("pgbouncer", file)
	require.NoError(t, cmd.Start(), "install the package pgbouncer")
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	url = fmt.Sprintf("postgres://keywave@127.0.0.1:%d/%s", port, config.Database)
	require.Eventually(t, func() bool {
		c, err := pgx.Connect(t.Context(), withoutTLS(url))
		return err == nil && c.Close(context.Background()) == nil
	}, time.Minute, 20*time.Millisecond)
	return url
}

// withoutTLS keeps pgx from trying TLS on a connection of its own. A busy pooler goes on counting
// closed connections for a while, so those attempts could fill it before a test has begun.
func withoutTLS(url string) string { return url + "?sslmode=disable" }

func TestOpenWaitsForAFullPooler(t *testing.T) {
	url := startPooler(t, newDatabase(t), "max_client_conn = 3")
	others := []*pgx.Conn{connect(t, withoutTLS(url)), connect(t, withoutTLS(url))}
	makeRoom := func(error) { others[0].Close(t.Context()) }
	c, err := postgres.OpenWith(t.Context(), url, postgres.Options{PoolSize: 1, OnFull: makeRoom})
	require.NoError(t, err)
	defer c.Close()
	assert.True(t, others[0].IsClosed(), "OnFull was called")
	acquire(t, c)
}
