package postgres_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

const failoverLease = 4 * time.Second

// A pair is a primary and its synchronous standby.
type pair struct{ primary, standby *server }

func newPair(t *testing.T) pair {
	primary, standby := replicate(t, "--write-recovery-conf")
	var err error
	standby.port, err = freePort()
	require.NoError(t, err)
	require.NoError(t, standby.start())

	primary.execute(t, "alter system set synchronous_standby_names = '*'")
	primary.execute(t, "select pg_reload_conf()")
	primary.await(t, "select exists (select from pg_stat_replication where sync_state = 'sync')")
	return pair{primary, standby}
}

func (s *server) execute(t *testing.T, sql string) {
	_, err := connect(t, s.url("postgres")).Exec(t.Context(), sql)
	require.NoError(t, err)
}

// await returns when a query gives true.
func (s *server) await(t *testing.T, query string) {
	db := connect(t, s.url("postgres"))
	require.Eventually(t, func() (ok bool) {
		_ = db.QueryRow(t.Context(), query).Scan(&ok)
		return ok
	}, time.Minute, 10*time.Millisecond, query)
}

// stop ends a server without a checkpoint, and returns when its processes have ended.
func (s *server) stop(t *testing.T) {
	require.NoError(t, s.process.Process.Signal(syscall.SIGQUIT))
	require.Eventually(t, func() bool { return s.process.Process.Signal(syscall.Signal(0)) != nil },
		time.Minute, 10*time.Millisecond)
}

// host opens a cluster as keywave-cluster does. Its URL names two servers.
func host(t *testing.T, first, second string) *postgres.Cluster {
	both, err := url.Parse(first)
	require.NoError(t, err)
	other, err := url.Parse(second)
	require.NoError(t, err)
	both.Host += "," + other.Host
	both.RawQuery = "keywave_lease=" + failoverLease.String()
	c, err := postgres.OpenWith(t.Context(), both.String(), postgres.Options{PoolSize: 1})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// A link leads to a server. It can lose what the server sends, and never reports that one has ended.
type link struct {
	url     string
	answers atomic.Int64 // how many bytes can still pass
}

func newLink(t *testing.T, server string) *link {
	u, err := url.Parse(server)
	require.NoError(t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	target := u.Host
	u.Host = listener.Addr().String()
	l := &link{url: u.String()}
	l.answers.Store(math.MaxInt64)
	go func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(t.Context(), func() { in.Close() })
			go l.pass(in, target)
		}
	}()
	return l
}

func (l *link) pass(in net.Conn, target string) {
	out, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer out.Close()
	go func() { _, _ = io.Copy(limited{in, &l.answers}, out) }()
	_, _ = io.Copy(io.MultiWriter(l, out), in)
}

// Write sees each query before the server does. From one with the word "unanswered" on, all
// answers are lost.
func (l *link) Write(query []byte) (int, error) {
	if bytes.Contains(query, []byte("unanswered")) {
		l.loseAnswers()
	}
	return len(query), nil
}

func (l *link) loseAnswers() { l.answers.Store(0) }

func TestCallsRunWhileTheFirstServerIsSilent(t *testing.T) {
	t.Parallel()
	live := newDatabase(t)
	silent := newLink(t, live)
	silent.loseAnswers()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	body := func(context.Context, int) (int, error) { return 0, nil }
	_, err := exec.Run(ctx, []plan.Call{plan.Writes("a")}, body, exec.In(host(t, silent.url, live).Domain("shop")))
	assert.NoError(t, err)
}

// A failover meets several sessions, each at another moment. A rival on another host wants the
// claims of each session's call.
func TestFailoverToASynchronousStandby(t *testing.T) {
	for _, fault := range []string{"refuses", "is silent"} {
		t.Run("the primary "+fault, func(t *testing.T) {
			t.Parallel()
			servers := newPair(t)
			moments := []string{"before a call", "during a call", "during the model's answer", "during the database's answer"}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()

			var arrived, finished sync.WaitGroup
			var links []*link
			var sessions []*interruptedSession
			failedOver := make(chan struct{})
			for _, moment := range moments {
				l := newLink(t, servers.primary.url("postgres"))
				links = append(links, l)
				first := l.url
				if fault == "refuses" && moment != "during the database's answer" {
					first = servers.primary.url("postgres")
				}
				s := &interruptedSession{t: t, moment: moment, failedOver: failedOver,
					leader: host(t, first, servers.standby.url("postgres")),
					rival:  host(t, first, servers.standby.url("postgres")),
				}
				arrived.Add(1)
				s.arrive = sync.OnceFunc(arrived.Done)
				finished.Go(func() { s.run(ctx) })
				sessions = append(sessions, s)
			}
			arrived.Wait()
			servers.standby.await(t, "select exists (select from keywave.inbox where content::text like '%unanswered%')")
			for _, l := range links {
				l.loseAnswers()
			}
			servers.primary.stop(t)
			servers.standby.execute(t, "select pg_promote()")
			promoted := time.Now()
			close(failedOver)
			finished.Wait()
			for _, s := range sessions {
				s.check(ctx, promoted)
			}
		})
	}
}

// An interruptedSession has an agent that makes three calls, and stops at a moment until the failover.
type interruptedSession struct {
	t             *testing.T
	moment        string // also the name of the session and of its domain
	leader, rival *postgres.Cluster
	arrive        func()
	failedOver    chan struct{}

	others  sync.WaitGroup
	running atomic.Int32 // bodies
	mu      sync.Mutex
	ran     map[string]int
	resumed time.Time // when the first body started after the failover
}

func (s *interruptedSession) pauseAt(ctx context.Context, moment string) {
	if moment != s.moment {
		return
	}
	s.arrive()
	select {
	case <-s.failedOver:
	case <-ctx.Done():
	}
}

// body records a call, which does its work with the claims of all others.
func (s *interruptedSession) body(id string, work func()) {
	assert.EqualValues(s.t, 1, s.running.Add(1), "%s: %s overlaps another call", s.moment, id)
	defer s.running.Add(-1)
	s.mu.Lock()
	s.ran[id]++
	select {
	case <-s.failedOver:
		if s.resumed.IsZero() {
			s.resumed = time.Now()
		}
	default:
	}
	s.mu.Unlock()
	work()
}

func (s *interruptedSession) run(ctx context.Context) {
	defer s.arrive()
	defer s.others.Wait()
	s.ran = map[string]int{}
	assert.NoError(s.t, s.leader.Tell(ctx, s.moment, "go"))
	s.pauseAt(ctx, "before a call")

	firstCall := sync.OnceFunc(func() {
		s.others.Go(func() {
			body := func(context.Context, int) (int, error) { s.body("rival", func() {}); return 0, nil }
			_, err := exec.Run(ctx, []plan.Call{{}}, body, exec.In(s.rival.Domain(s.moment)))
			assert.NoError(s.t, err, s.moment)
		})
		if s.moment == "during the database's answer" {
			s.others.Go(func() { assert.NoError(s.t, s.leader.Tell(ctx, s.moment, "unanswered")) })
			s.arrive()
		}
	})
	config := worksFor(s.t, 2, func(ctx context.Context) {
		s.body(tool.InvocationOf(ctx).Call.ID, func() {
			firstCall()
			s.pauseAt(ctx, "during a call")
			time.Sleep(failoverLease / 8) // in which the rival would start
		})
	})
	config.Domain = s.leader.Domain(s.moment)
	requests := 0
	config.Model = func(ctx context.Context, r harness.Request) (session.Message, error) {
		s.pauseAt(ctx, "during the model's answer")
		requests++
		if requests > 3 {
			return says("done"), nil
		}
		return session.Message{Calls: []tool.Call{{ID: fmt.Sprint("call", requests), Name: "work"}}}, nil
	}
	err := session.ErrLocked
	for errors.Is(err, session.ErrLocked) {
		err = s.leader.Lead(ctx, s.moment, continueWith(config))
	}
	assert.NoError(s.t, err, s.moment)
}

func (s *interruptedSession) check(ctx context.Context, promoted time.Time) {
	t := s.t
	t.Logf("%s: the next call ran %v after the promotion; %v", s.moment, s.resumed.Sub(promoted), s.ran)
	assert.WithinRange(t, s.resumed, promoted, promoted.Add(2*failoverLease), s.moment)
	assert.Equal(t, 1, s.ran["rival"], s.moment)

	// Leading once more delivers the inbox.
	require.NoError(t, s.leader.Lead(ctx, s.moment, func(context.Context, *session.Log) error { return nil }))
	view := exported(t, s.leader, s.moment)
	unanswered := 0
	count := func(messages []*session.UserMessage) {
		for _, m := range messages {
			if m.Content[0].Text == "unanswered" {
				unanswered++
			}
		}
	}
	count(view.Pending)
	logged := map[string]int{"rival": 1}
	for _, turn := range view.Turns {
		for _, step := range turn.Steps {
			count(step.Told)
			for _, call := range step.Calls {
				require.NotNil(t, call.Result, s.moment)
				if call.Result.Code == "" || s.ran[call.ID] > 0 && call.Result.Code != tool.NotRun {
					logged[call.ID] = 1
				}
			}
		}
	}
	assert.Equal(t, logged, s.ran, "%s: each call has run once, and the log says so", s.moment)
	if s.moment == "during the database's answer" {
		assert.Equal(t, 1, unanswered)
	}
}

// A commit that is cancelled while it waits for the standby stays on the primary. A repeat that
// only found it there would report a message as saved that a failover loses.
func TestTellWaitsForTheSynchronousStandby(t *testing.T) {
	t.Parallel()
	servers := newPair(t)
	c := open(t, servers.primary.url("postgres")+"?keywave_lease="+lease.String())
	servers.standby.stop(t)
	ctx, cancel := context.WithTimeout(t.Context(), lease)
	defer cancel()
	assert.ErrorIs(t, c.Tell(ctx, "42", "go"), context.DeadlineExceeded)
}
