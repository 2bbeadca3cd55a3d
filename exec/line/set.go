package line

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/internal/nested"
)

// A Set has any number of domains, such as one for each tenant. While this host has no call in a
// domain, that domain has no goroutine and does not use its log. After the lease time it takes no
// memory either.
//
// An idle domain does not notice that another host has died. The next call that conflicts with that
// host waits for one lease time, unless [Set.Sweep] has removed it.
type Set struct {
	logOf func(name string) Log
	opts  []Option

	mu      sync.Mutex
	domains map[string]*Domain // those that were used within the lease time
	closed  bool
}

// NewSet returns a Set, which must be closed. It calls logOf whenever it needs the log of a domain
// that is not in memory. logOf must not block.
func NewSet(logOf func(name string) Log, opts ...Option) *Set {
	return &Set{logOf: logOf, opts: opts, domains: map[string]*Domain{}}
}

// Domain returns the domain with a name. The result can be kept, or asked for at each use.
func (s *Set) Domain(name string) exec.Domain { return namedDomain{s, name} }

type namedDomain struct {
	set  *Set
	name string
}

func (n namedDomain) Enqueue(r exec.Request) (exec.Lease, error) {
	n.set.mu.Lock()
	defer n.set.mu.Unlock()
	if n.set.closed {
		return nil, ErrClosed
	}
	return nested.Enqueue(n, r, func(r exec.Request) (nested.Claims, error) {
		d := n.set.load(n.name)
		d.mu.Lock()
		defer d.mu.Unlock()
		return d.take(r)
	})
}

// Sweep makes a domain read its log once, in the background, and remove the hosts that it has seen
// silent for their lease time. Call it several times in a lease time for a domain in which a host
// seems to have died. A wrong guess does no harm.
func (s *Set) Sweep(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	d := s.load(name)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.start()
}

// load returns the domain with a name, and creates it if it is not in memory.
func (s *Set) load(name string) *Domain {
	d := s.domains[name]
	if d == nil {
		d = newDomain(s.logOf(name), s.opts)
		// A new Domain is a new host, whose entry stays in the log for an hour. So it is kept
		// between calls that follow each other closely.
		d.unload = time.AfterFunc(d.leaseTime, func() { s.unload(name, d) })
		s.domains[name] = d
	}
	return d
}

// unload forgets a domain unless it is in use again.
func (s *Set) unload(name string, d *Domain) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.running || s.domains[name] != d {
		return
	}
	delete(s.domains, name)
	if len(s.domains) == 0 {
		s.domains = map[string]*Domain{} // a map does not shrink
	}
}

// Close closes all domains, as [Domain.Close] does.
func (s *Set) Close(ctx context.Context) (err error) {
	s.mu.Lock()
	s.closed = true
	domains := slices.Collect(maps.Values(s.domains))
	s.mu.Unlock()
	for _, d := range domains {
		closeErr := d.Close(ctx)
		err = cmp.Or(err, closeErr)
		d.unload.Stop()
	}
	return err
}

// stopIfIdle reports whether run can end because a domain of a Set has nothing to do.
func (d *Domain) stopIfIdle() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.unload == nil || d.closed || d.changed || len(d.own) > 0 {
		return false
	}
	d.running = false
	d.expiry.Stop()
	d.unload.Reset(d.leaseTime)
	return true
}
