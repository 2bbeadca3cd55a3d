package machine

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/internal/nested"
	"github.com/keywave-go/keywave/exec/internal/pace"
	"github.com/keywave-go/keywave/plan"
)

// An Option is an option of [Open].
type Option func(*Domain)

// Scope sets the keys whose trees an exclusive call can change. Without a scope, such a call runs
// alone on the whole machine.
func Scope(keys ...string) Option {
	return func(d *Domain) {
		d.template.Scope = slices.Compact(slices.Sorted(slices.Values(keys)))
		d.template.Project, d.template.Repository = false, false
	}
}

// Dir sets a directory in place of [StateDir]. Only domains with the same one see each other.
func Dir(path string) Option { return func(d *Domain) { d.store.dir = path } }

// Fallback lets work go on with less protection if the state directory cannot be used, and calls
// warn once with what is lost. warn must not call the domain.
//
// If the home directory is missing or read-only, and no other directory was named, [Open] takes
// /tmp/keywave-UID on Unix. If a call's file cannot be written later, as on a full disk, the call
// still waits for others, but only those of the same Domain wait for it.
func Fallback(warn func(problem string)) Option { return func(d *Domain) { d.warn = warn } }

// MaxWait limits how long a call waits for other processes. Then it is not run, and its error wraps
// [ErrMaxWait] and names the call in its way. The time counts from when no earlier call of the same
// Domain conflicts with it. The default, 0, is no limit.
func MaxWait(limit time.Duration) Option { return func(d *Domain) { d.maxWait = limit } }

// ErrMaxWait is wrapped by the error of a call that has waited for the time of [MaxWait].
var ErrMaxWait = errors.New("what it needs is in use")

// A Domain is an [exec.Domain] that the processes of one user share. It holds nothing while it has
// no calls, so it need not be closed.
type Domain struct {
	template entry        // what all its entries have in common
	warn     func(string) // see Fallback
	maxWait  time.Duration

	mu        sync.Mutex
	store     store
	others    *view
	leases    map[*lease]bool    // all that are not released
	queue     plan.Queue[*lease] // orders them among themselves
	heartbeat *time.Timer        // runs while there are leases

	contenders   []*lease    // wait only for other Domains; schedule removes those that are decided
	timer        *time.Timer // runs while there are contenders
	nextLook     time.Time
	pause        time.Duration
	longestPause time.Duration // in place of maxPause, if it is longer
	pace         pace.Pace
	ahead        int // how many processes were in the way at the last look
}

// Open returns the domain. It fails if files cannot be written and locked in the state directory.
func Open(opts ...Option) (*Domain, error) {
	d := &Domain{
		template: entry{Process: self, Parents: parents(), PID: os.Getpid(), Heartbeat: true},
		store:    store{own: map[string]*entry{}},
		leases:   map[*lease]bool{},
	}
	d.others = newView(&d.store)
	d.template.Dir, _ = os.Getwd() // only people read it
	for _, opt := range opts {
		opt(d)
	}
	if slices.ContainsFunc(d.template.Scope, func(key string) bool { return plan.Writes(key).Exclusive() }) {
		return nil, fmt.Errorf("%w: the scope has an empty key", exec.ErrOption)
	}
	if d.maxWait < 0 {
		return nil, fmt.Errorf("%w: MaxWait is negative", exec.ErrOption)
	}
	if err := d.findDir(); err != nil {
		return nil, err
	}
	if d.warn != nil {
		var once sync.Once
		d.store.failed = func(err error) {
			once.Do(func() {
				d.warn(fmt.Sprint("calls are not kept apart from those of other processes while ", unusable(err)))
			})
		}
	}
	return d, nil
}

// findDir gives the store a directory that works.
func (d *Domain) findDir() error {
	if named := cmp.Or(d.store.dir, os.Getenv(stateVariable)); named != "" {
		return d.store.use(named)
	}
	dir, err := StateDir()
	if err == nil {
		err = d.store.use(dir)
	}
	if err != nil && d.warn != nil {
		if dir, ok := spareDir(); ok && d.store.use(dir) == nil {
			d.warn(fmt.Sprintf("calls are kept apart only from those of processes that also use %s: %v", dir, err))
			return nil
		}
	}
	return err
}

func unusable(err error) error {
	return fmt.Errorf("the state directory cannot be used (%s names another): %w", stateVariable, err)
}

// Enqueue implements [exec.Domain]. A call that nothing blocks is granted when it returns.
func (d *Domain) Enqueue(r exec.Request) (exec.Lease, error) { return nested.Enqueue(d, r, d.take) }

var lastTick atomic.Uint64

// tick returns the time as a number that grows with each use in this process.
func tick() uint64 {
	for {
		last := lastTick.Load()
		if next := max(last+1, uint64(time.Now().UnixNano())); lastTick.CompareAndSwap(last, next) {
			return next
		}
	}
}
