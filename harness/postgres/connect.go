package postgres

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Options are the settings of [OpenWith]. With the zero value it does what [Open] does.
type Options struct {
	// PoolSize is the limit for each of the host's two pools of connections, unless the URL has
	// pool_max_conns. 1 is enough for a host with one agent.
	PoolSize int32

	// OnFull makes OpenWith wait, where it would fail, while the server has no room for two more
	// connections. It is called with the server's error, at most once a minute, and also if the
	// server is full when the host connects again later. It must not block.
	OnFull func(error)
}

// poolConfig returns the settings of a URL, with the options for those that it does not have.
func (o Options) poolConfig(url string) (*pgxpool.Config, error) {
	if o.PoolSize < 0 {
		return nil, errors.New("PoolSize is negative")
	}
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	plain, err := pgx.ParseConfig(url) // keeps the parameters that pgxpool has taken out
	if err != nil {
		return nil, err
	}
	unset := func(parameter string) bool { return plain.RuntimeParams[parameter] == "" }
	if o.PoolSize > 0 && unset("pool_max_conns") {
		config.MaxConns = max(o.PoolSize, config.MinConns, config.MinIdleConns)
	}
	if o.OnFull != nil && unset("pool_max_conn_lifetime") {
		// A host that waits could take the place of a connection that is being renewed.
		config.MaxConnLifetime = 365 * 24 * time.Hour
	}
	return config, nil
}

// countServers returns how many servers a URL names. pgx can list each twice, with and without TLS.
func countServers(config *pgconn.Config) int {
	type server struct {
		host string
		port uint16
	}
	servers := map[server]bool{{config.Host, config.Port}: true}
	for _, other := range config.Fallbacks {
		servers[server{other.Host, other.Port}] = true
	}
	return len(servers)
}

// awaitRoom waits until both pools have a connection.
func (c *Cluster) awaitRoom(ctx context.Context) error {
	const longestPause = 4 * time.Second
	for pause := 250 * time.Millisecond; ; pause = min(2*pause, longestPause) {
		err := c.pool.Ping(ctx)
		if err == nil {
			err = c.leases.Ping(ctx)
		}
		if !isFull(err) {
			return err
		}
		c.pool.Reset() // hosts that kept one connection each could wait for the second forever
		c.reportFull(err)
		select {
		case <-time.After(pause - rand.N(pause/2)):
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

// isFull reports whether the server, the database or the user has too many connections, at
// PostgreSQL or at PgBouncer.
func isFull(err error) bool {
	const tooManyConnections = "53300"
	var refused *pgconn.PgError
	if !errors.As(err, &refused) {
		return false
	}
	// PgBouncer has one code for all its errors, and names the setting: max_client_conn,
	// max_db_client_connections or max_user_client_connections.
	const protocolViolation = "08P01"
	isFullPooler := refused.Code == protocolViolation && strings.Contains(refused.Message, "_client_conn")
	return refused.Code == tooManyConnections || isFullPooler
}

func (c *Cluster) reportFull(err error) {
	c.mu.Lock()
	due := time.Since(c.reportedFull) >= time.Minute
	if due {
		c.reportedFull = time.Now()
	}
	c.mu.Unlock()
	if due && c.options.OnFull != nil {
		c.options.OnFull(err)
	}
}
