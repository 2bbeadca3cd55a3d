package postgres_test

import (
	"context"
	"io"
	"net"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// newDropper returns the URL of a proxy, and a function that closes its connections.
func newDropper(t *testing.T, server string) (proxy string, drop func()) {
	u, err := url.Parse(server)
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	var connections sync.Map
	go relay(l, u.Host, func(c net.Conn) io.Writer {
		connections.Store(c, nil)
		return c
	})
	u.Host = l.Addr().String()
	return u.String(), func() {
		for c := range connections.Range {
			c.(net.Conn).Close()
		}
	}
}

// worksFor returns an agent's configuration with one call in each of some steps.
func worksFor(t *testing.T, steps int, body func(context.Context)) harness.Config {
	work, err := tool.New(tool.Spec[struct{}, string]{Name: "work", Run: func(ctx context.Context, _ struct{}) (string, error) {
		body(ctx)
		return "worked", nil
	}})
	require.NoError(t, err)
	tools, err := tool.NewSet(work)
	require.NoError(t, err)
	return harness.Config{Tools: tools, Model: func(_ context.Context, r harness.Request) (session.Message, error) {
		if len(r.Messages) > 2*steps {
			return says("done"), nil
		}
		return session.Message{Calls: []tool.Call{{Name: "work"}}}, nil
	}}
}

func continueWith(config harness.Config) func(context.Context, *session.Log) error {
	return func(ctx context.Context, log *session.Log) error {
		agent, err := harness.New(ctx, log, config)
		if err == nil {
			_, err = agent.Continue(ctx)
		}
		return err
	}
}

func TestDroppedConnectionsEndNoAgent(t *testing.T) {
	t.Parallel()
	proxy, drop := newDropper(t, newDatabase(t))
	c, config := open(t, proxy), worksFor(t, 5, func(context.Context) { drop() })
	config.Domain = c.Domain("shared")
	require.NoError(t, c.Tell(t.Context(), "42", "go"))
	require.NoError(t, c.Lead(t.Context(), "42", continueWith(config)))
	assert.Equal(t, "worked", exported(t, c, "42").Call("1.5.1").Result.Text())
}

func TestLeadAgainDuringAnOutage(t *testing.T) {
	t.Parallel()
	f := newFirewall(t, newDatabase(t))
	var outage sync.Once
	c, config := open(t, f.url+"?keywave_lease="+lease.String()), worksFor(t, 2, func(ctx context.Context) {
		outage.Do(func() {
			f.forget(0)
			<-ctx.Done()
		})
	})
	config.Domain = c.Domain("shared")
	require.NoError(t, c.Tell(t.Context(), "42", "go"))
	require.ErrorIs(t, c.Lead(t.Context(), "42", continueWith(config)), session.ErrLocked)
	time.AfterFunc(lease, f.accept)
	require.NoError(t, c.Lead(t.Context(), "42", continueWith(config)))
	v := exported(t, c, "42")
	assert.Equal(t, tool.Interrupted, v.Call("1.1.1").Result.Code)
	assert.Equal(t, "worked", v.Call("2.1.1").Result.Text())
}

// Follow does not wait for the database once its context is done.
func TestSavedEventsAreReadAfterIdleConnectionsHaveBroken(t *testing.T) {
	t.Parallel()
	proxy, drop := newDropper(t, newDatabase(t))
	c := open(t, proxy)
	require.NoError(t, c.Tell(t.Context(), "42", "go"))
	require.NoError(t, c.Lead(t.Context(), "42", func(context.Context, *session.Log) error { return nil }))
	done, cancel := context.WithCancel(t.Context())
	cancel()
	drop()
	events := 0
	for _, err := range c.Follow(done, "42") {
		require.NoError(t, err)
		events++
	}
	assert.Positive(t, events)
}
