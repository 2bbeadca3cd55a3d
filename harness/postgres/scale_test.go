package postgres_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	osexec "os/exec"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/agenttest"
	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
)

// queryCounts are the numbers of queries that a host has sent.
type queryCounts struct {
	all     atomic.Int64
	domains atomic.Int64 // those that use the log of one domain
	sweeps  atomic.Int64 // those that look for dead hosts in all domains
}

// A queryCounter counts the queries that are written to a server. Each comes in one piece.
type queryCounter struct {
	io.Writer
	counts *queryCounts
}

func (c queryCounter) Write(message []byte) (int, error) {
	if message[0] == 'Q' {
		c.counts.all.Add(1)
		if bytes.Contains(message, []byte("select distinct domain")) {
			c.counts.sweeps.Add(1)
		} else if bytes.Contains(message, []byte("keywave.")) {
			c.counts.domains.Add(1)
		}
	}
	return c.Writer.Write(message)
}

// openCounted returns a host of a new database, whose queries are counted.
func openCounted(t testing.TB, lease time.Duration) (*postgres.Cluster, *queryCounts) {
	u, err := url.Parse(newDatabase(t) + "?keywave_lease=" + lease.String())
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	counts := new(queryCounts)
	go relay(l, u.Host, func(c net.Conn) io.Writer { return queryCounter{c, counts} })
	u.Host = l.Addr().String()
	return open(t, u.String()), counts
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

// useTenants makes a call for each of some tenants. It returns when the goroutines that these have
// started, which inherit a label, have all ended. The releases have been written by then.
func useTenants(t testing.TB, c *postgres.Cluster, tenancy string, tenants int) {
	const label = "started for a tenant"
	pprof.Do(t.Context(), pprof.Labels(label, tenancy), func(ctx context.Context) {
		for i := range tenants {
			body := func(context.Context, int) (int, error) { return 0, nil }
			_, err := exec.Run(ctx, []plan.Call{{}}, body, tenancies[tenancy](c, fmt.Sprint(i))...)
			require.NoError(t, err)
		}
	})
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var stacks strings.Builder
		require.NoError(c, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		assert.NotContains(c, stacks.String(), label)
	}, time.Minute, 10*time.Millisecond)
}

func TestIdleTenantsCostNothing(t *testing.T) {
	const tenants = 50
	c, counts := openCounted(t, postgres.DefaultLease)
	for tenancy := range tenancies {
		useTenants(t, c, tenancy, tenants)
	}
	require.Greater(t, counts.domains.Swap(0), int64(tenants))

	// The sweeps are the clock: a domain that is not asleep reads its log as often.
	counts.sweeps.Store(0)
	sweptTwice := func() bool { return counts.sweeps.Load() >= 2 }
	require.Eventually(t, sweptTwice, time.Minute, 10*time.Millisecond)
	// A sweep can still wake a domain that it has found in use.
	assert.Less(t, counts.domains.Load(), int64(tenants/5))
}

func BenchmarkIdleTenants(b *testing.B) {
	for tenancy := range tenancies {
		for _, tenants := range []int{1, 1000} {
			b.Run(fmt.Sprint(tenancy, "/", tenants), func(b *testing.B) {
				var queries int64
				for b.Loop() {
					c, counts := openCounted(b, lease)
					useTenants(b, c, tenancy, tenants)
					counts.all.Store(0)
					time.Sleep(time.Second)
					queries = counts.all.Load()
				}
				b.ReportMetric(float64(queries), "queries/s")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

func TestEachOfManySessionsGetsItsMessage(t *testing.T) {
	t.Parallel()
	c := open(t, newDatabase(t)+patientLease)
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

// patientLease is for tests in which no host fails. The time limits of connections and queries
// follow from the lease time, and a busy machine must not reach them.
const patientLease = "?keywave_lease=2m"

// clusterAgent returns the command of an agent. Its machine is that of KEYWAVE_STATE_DIR.
func clusterAgent(t *testing.T, url string, m *agenttest.Model, args ...string) *osexec.Cmd {
	url += patientLease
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
