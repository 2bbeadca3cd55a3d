package line_test

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/domaintest"
	"github.com/keywave-go/keywave/exec/line"
)

// newHost returns a domain that is closed at the end of the test.
func newHost(t *testing.T, log line.Log, opts ...line.Option) *line.Domain {
	d := line.NewDomain(log, opts...)
	t.Cleanup(func() { assert.NoError(t, d.Close(context.Background())) })
	return d
}

func TestOneHost(t *testing.T) {
	domaintest.Test(t, func(t *testing.T) exec.Domain { return newHost(t, line.NewLog()) })
}

// The zero Block would mean that the domain does not know yet.
func TestWaitForAnUnnamedLaneIsExplained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := line.NewLog()
		var last exec.Lease
		for range 2 {
			l, err := newHost(t, log).Enqueue(exec.Request{})
			require.NoError(t, err)
			defer l.Release()
			synctest.Wait()
			last = l
		}
		block, _ := last.Blocked()
		assert.Equal(t, "call 1 of another lane (exclusive)", block.String())
	})
}

// A cluster sends each request through another host.
type cluster struct {
	hosts []*line.Domain
	next  atomic.Uint64
}

func (c *cluster) Enqueue(r exec.Request) (exec.Lease, error) {
	return c.hosts[c.next.Add(1)%uint64(len(c.hosts))].Enqueue(r)
}

func newCluster(t *testing.T, log line.Log) exec.Domain {
	return &cluster{hosts: []*line.Domain{newHost(t, log), newHost(t, log), newHost(t, log)}}
}

func TestThreeHosts(t *testing.T) {
	domaintest.Test(t, func(t *testing.T) exec.Domain { return newCluster(t, line.NewLog()) })
}

func TestThreeHostsWithADistantLog(t *testing.T) {
	domaintest.Test(t, func(t *testing.T) exec.Domain { return newCluster(t, distantLog{line.NewLog()}) })
}

type distantLog struct{ line.Log }

func (l distantLog) Append(ctx context.Context, after uint64, records ...line.Record) ([]line.Entry, error) {
	<-time.After(rand.N(20 * time.Millisecond))
	entries, err := l.Log.Append(ctx, after, records...)
	<-time.After(rand.N(20 * time.Millisecond))
	return entries, err
}
