package postgres_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	osexec "os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/agent"
	"github.com/keywave-go/keywave/harness/internal/agenttest"
	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
)

// A queryCounter counts the queries that are written to a server. Each comes in one piece.
type queryCounter struct {
	io.Writer
	queries *atomic.Int64
}

func (c queryCounter) Write(message []byte) (int, error) {
	if message[0] == 'Q' {
		c.queries.Add(1)
	}
	return c.Writer.Write(message)
}

// openCounted returns a host of a new database, and a function that counts its queries for a second.
func openCounted(t testing.TB) (c *postgres.Cluster, countQueries func() int64) {
	u, err := url.Parse(newDatabase(t) + "?keywave_lease=" + lease.String())
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	var queries atomic.Int64
	go relay(l, u.Host, func(c net.Conn) io.Writer { return queryCounter{c, &queries} })
	u.Host = l.Addr().String()
	return open(t, u.String()), func() int64 {
		queries.Store(0)
		time.Sleep(time.Second)
		return queries.Load()
	}
}

// tenancies are the ways to keep tenants apart.
var tenancies = map[string]func(c *postgres.Cluster, tenant string) []exec.Option{
	"a domain for each": func(c *postgres.Cluster, tenant string) []exec.Option {
		return []exec.Option{exec.In(c.Domain(tenant))}
	},
	"one domain": func(c *postgres.Cluster, tenant string) []exec.Option {
		name := func(context.Context) (string, error) { return tenant, nil }
		return []exec.Option{exec.In(c.Domain("shop")), exec.Tenant(name)}
	},
}

// idleCost makes a call for each of some tenants, and returns what they cost afterwards.
func idleCost(t testing.TB, tenancy string, tenants int) (queriesPerSecond int64, goroutines int) {
	c, countQueries := openCounted(t)
	before := runtime.NumGoroutine()
	for i := range tenants {
		body := func(context.Context, int) (int, error) { return 0, nil }
		_, err := exec.Run(t.Context(), []plan.Call{{}}, body, tenancies[tenancy](c, fmt.Sprint(i))...)
		require.NoError(t, err)
	}
	time.Sleep(100 * time.Millisecond) // the last release is written in the background
	queriesPerSecond = countQueries()
	return queriesPerSecond, runtime.NumGoroutine() - before
}

func TestIdleTenantsCostNothing(t *testing.T) {
	for tenancy := range tenancies {
		queries, goroutines := idleCost(t, tenancy, 100)
		assert.Less(t, queries, int64(20), tenancy)
		assert.Less(t, goroutines, 30, "%s: only those of the proxy", tenancy)
	}
}

func BenchmarkIdleTenants(b *testing.B) {
	for tenancy := range tenancies {
		for _, tenants := range []int{1, 1000} {
			b.Run(fmt.Sprint(tenancy, "/", tenants), func(b *testing.B) {
				var queries int64
				for b.Loop() {
					queries, _ = idleCost(b, tenancy, tenants)
				}
				b.ReportMetric(float64(queries), "queries/s")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

func TestEachOfManySessionsGetsItsMessage(t *testing.T) {
	t.Parallel()
	c := open(t, newDatabase(t))
	var sessions sync.WaitGroup
	for _, id := range []string{"a", "b", `{"it's", \}`, "NULL"} {
		sessions.Go(func() {
			assert.NoError(t, c.Lead(t.Context(), id, func(ctx context.Context, log *session.Log) error {
				assert.NoError(t, c.Tell(ctx, id, "for "+id))
				for e, err := range log.Follow(ctx) {
					if err != nil || e.Type == session.Told {
						assert.Equal(t, "for "+id, e.Message.Text())
						return err
					}
				}
				return ctx.Err()
			}))
		})
	}
	sessions.Wait()
}

func connect(t *testing.T, url string) *pgx.Conn {
	db, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	t.Cleanup(func() { db.Close(context.Background()) })
	return db
}

func TestDeadHostIsRemovedFromAnIdleDomain(t *testing.T) {
	t.Parallel()
	url := newDatabase(t) + "?keywave_lease=" + lease.String()
	witness := filepath.Join(t.TempDir(), "witness")
	w := start(t, "hold", url, witness)
	require.Eventually(t, func() bool { return len(lines(t, witness, "has")) > 0 }, time.Minute, 10*time.Millisecond)
	w.kill()
	open(t, url).Domain("shared")
	plainURL, _, _ := strings.Cut(url, "?")
	db := connect(t, plainURL)
	assert.Eventually(t, func() bool {
		hosts := -1
		_ = db.QueryRow(t.Context(), "select count(*) from keywave.host where data <> ''").Scan(&hosts)
		return hosts == 0
	}, time.Minute, 100*time.Millisecond)
}

// clusterAgent returns the command of an agent. Its machine is that of KEYWAVE_STATE_DIR.
func clusterAgent(t *testing.T, url string, m *agenttest.Model, args ...string) *osexec.Cmd {
	flags := []string{"--cluster", url, "agent", "--workspace", "shop", "--yes", "--model", "m", "--base-url", m.URL}
	cmd := osexec.CommandContext(t.Context(), buildCommand(t), append(flags, args...)...)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "OPENAI_API_KEY=")
	return cmd
}

// The user may have three connections: enough for one agent, and for half of the next.
func TestAgentWaitsForAFullServer(t *testing.T) {
	url, m := newDatabase(t), agenttest.NewModel(t)
	db := connect(t, url)
	user := db.Config().Database
	_, err := db.Exec(t.Context(), fmt.Sprintf(
		"create user %[1]s connection limit 3; grant create on database %[1]s to %[1]s", user))
	require.NoError(t, err)
	url = strings.Replace(url, "keywave@", user+"@", 1)

	first := clusterAgent(t, url, m, "first", "Work.")
	require.NoError(t, first.Start())
	for range 20 {
		m.Next().Call(`list {"path":"."}`, `shell {"command":"touch a"}`, `read {"path":"a"}`)
	}
	last := m.Next()
	connections := 0
	const count = "select count(*) from pg_stat_activity where usename = $1"
	require.NoError(t, db.QueryRow(t.Context(), count, user).Scan(&connections))
	assert.Equal(t, 2, connections)

	second := clusterAgent(t, url, m, "second", "Work.")
	messages, err := second.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, second.Start())
	message, _ := bufio.NewReader(messages).ReadString('\n')
	assert.Regexp(t, "waits.*max_connections", message)
	last.Say("Done.")
	assert.NoError(t, first.Wait())
	m.Next().Say("Done.")
	assert.NoError(t, second.Wait())
}

func TestClusterAgentIsInTheDomainOfItsMachine(t *testing.T) {
	m := agenttest.NewModel(t)
	cmd := clusterAgent(t, newDatabase(t), m, "--max-wait", "2s", "docs", "Work.")
	root, err := keys.OpenRoot(cmd.Dir)
	require.NoError(t, err)
	defer root.Close()
	edit, err := root.Writes("README.md")
	require.NoError(t, err)
	held, err := agent.MachineDomain(root, 0).Enqueue(exec.Request{Call: edit})
	require.NoError(t, err)

	require.NoError(t, cmd.Start())
	const write = `write {"path":"README.md","content":"a"}`
	m.Next().Call(write, `write {"path":"other","content":"a"}`)
	again := m.Next(fmt.Sprint("waited 2s for call 1 of process ", os.Getpid()))
	assert.NoFileExists(t, filepath.Join(cmd.Dir, "README.md"))
	assert.FileExists(t, filepath.Join(cmd.Dir, "other"))
	held.Release()
	again.Call(write)
	m.Next().Say("Done.")
	assert.NoError(t, cmd.Wait())
	assert.FileExists(t, filepath.Join(cmd.Dir, "README.md"))
}
