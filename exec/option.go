package exec

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec/internal/permit"
	"github.com/keywave-go/keywave/plan"
)

// DefaultLimit is the [Limit] of a lane that has none.
const DefaultLimit = 8

// An Option configures a [Lane], a [Run] or a [Gate].
type Option func(*options) error

type options struct {
	scope
	limit       int
	admit       func() plan.Admission
	gracePeriod time.Duration // 0: no bound
	name        string
	patience    time.Duration
	flush       func(context.Context) error
	observe     func(Event)
}

// Limit sets how many bodies may run at the same time. Calls that wait for an approval or for claims do not count. With 1,
// calls run one after another in their order, whatever [Admit] says.
//
// A body that makes calls counts as one. Its calls have the limit of their own lane. In a deadlock,
// one more call can run in the place that it keeps: see [Group].
func Limit(n int) Option {
	return func(o *options) error {
		if n < 1 {
			return fmt.Errorf("%w: limit %d: at least one call must be able to run", ErrOption, n)
		}
		o.limit = n
		return nil
	}
}

// Admit sets the [plan.Admission], which decides which call may start next. The default is [plan.NewWaves]. The function is
// called once for each lane.
func Admit(admission func() plan.Admission) Option {
	return func(o *options) error {
		if admission == nil {
			return fmt.Errorf("%w: Admit needs a function", ErrOption)
		}
		o.admit = admission
		return nil
	}
}

// GracePeriod sets how long a cancelled body is waited for. After that it is abandoned: its outcome is an
// [*AbandonedError], and the lane starts no other call, because the body might interfere with it. Without a GracePeriod,
// the lane waits until the body returns.
func GracePeriod(d time.Duration) Option {
	return func(o *options) error {
		if d <= 0 {
			return fmt.Errorf("%w: grace period %v: it must be above 0", ErrOption, d)
		}
		o.gracePeriod = d
		return nil
	}
}

// In keeps the calls apart from conflicting calls of other lanes in the same [Domain].
//
// A lane that is made in the body of a call needs no In: it is in the Domain of that call, and its calls may only claim
// what the call holds.
//
// With another domain, as for a sub-agent with resources of its own, the calls queue there and are
// not kept apart from those in the first domain. Below a call that holds claims, only a gate with a
// domain of [NewDomain] may do that. As with two locks, always nest two domains in the same order.
func In(d Domain) Option {
	return func(o *options) error {
		if d == nil {
			return fmt.Errorf("%w: In needs a domain", ErrOption)
		}
		o.root = d
		return nil
	}
}

// Shared bounds how many bodies run at the same time in all lanes that share the semaphore, and in
// lanes that are made in their bodies. A call with [plan.Call.MakesCalls] takes no permit. Any other
// body that makes a lane gives its permit back, so that the calls of that lane can have it. An
// abandoned body does not count.
func Shared(permits *semaphore.Weighted) Option {
	return func(o *options) error {
		if permits == nil {
			return fmt.Errorf("%w: Shared needs a semaphore", ErrOption)
		}
		o.shared = permit.PoolOf(permits)
		return nil
	}
}

// Group bounds how many calls of the named tools run at the same time, in all lanes and gates that
// are given the semaphore, and in those that are made in their bodies:
//
//	searches := exec.Group(semaphore.NewWeighted(3), "web_search", "news_search")
//
// A call that waits for its group takes no place in the [Limit] from other calls, so they can keep
// passing it while both the group and the limit are full.
//
// A body that makes calls keeps its permit, so a group bounds sub-agents. Its calls in the same
// group can borrow that permit, one at a time. It also keeps it while one of its calls waits for an
// approval.
//
// The limit gives way only in a deadlock, such as one of two groups whose sub-agents all wait for
// the other group. One waiting call then borrows the permit of a sub-agent. With a domain that is
// not from [NewDomain], this can also happen while all the sub-agents wait for claims: such a domain
// does not tell whom a call waits for.
//
// Do not lower the limit by taking permits while calls wait. They are expected back, so a deadlock
// can be missed. And each inner call that has to wait looks through all holders of a full group, so
// 1,000 sub-agents in a group of 200 cost seconds of processor time.
//
// A tool can be in one group. A [Job] names its tool with a method Tool() string, as the calls of
// package tool do.
func Group(permits *semaphore.Weighted, tools ...string) Option {
	return func(o *options) error {
		if permits == nil || len(tools) == 0 || slices.Contains(tools, "") {
			return fmt.Errorf("%w: Group needs a semaphore and the names of tools", ErrOption)
		}
		pool := permit.PoolOf(permits)
		if o.groups == nil {
			o.groups = map[string]*permit.Pool{}
		}
		for _, tool := range tools {
			if other := o.groups[tool]; other != nil && other != pool {
				return fmt.Errorf("%w: the tool %q is in two groups", ErrOption, tool)
			}
			o.groups[tool] = pool
		}
		return nil
	}
}

// Patience sets how long a call at a [Gate] waits for an earlier one that has neither entered nor
// been skipped, while no other call runs. The default is 10 seconds. After that, the calls that
// conflict with the absent one get [ErrAbsent], until the next [Gate.Reserve] gives up its place.
// If it comes after a conflicting call has passed it, it gets [ErrOvertaken].
// A lane has no absent calls. With [Gate.ReserveContext], the wait is for the first absent call, and
// does not begin again when a later one enters.
//
// A call does not count as running while one that it has made waits at the same gate. The absent
// call then keeps its place, and each later call waits the full time before it gets ErrAbsent.
func Patience(d time.Duration) Option {
	return func(o *options) error {
		if d <= 0 {
			return fmt.Errorf("%w: patience %v: it must be above 0", ErrOption, d)
		}
		o.patience = d
		return nil
	}
}

// Name sets the name of the lane. Calls of other lanes that wait for one of this lane in a [Domain] show it.
func Name(name string) Option {
	return func(o *options) error {
		o.name = name
		return nil
	}
}

// Flush sets a function that makes durable what [Job.Settled] has recorded, such as a sync of a file. One Flush serves all
// calls that have settled since the last one. No call is committed before its Flush. A later Flush replaces an earlier one.
func Flush(f func(context.Context) error) Option {
	return func(o *options) error {
		o.flush = f
		return nil
	}
}

// Observe adds a function that is called for every step of every call. It is called by one goroutine at a time, and the
// lane waits for it. See [Timeline].
func Observe(f func(Event)) Option {
	return func(o *options) error {
		if f == nil {
			return fmt.Errorf("%w: Observe needs a function", ErrOption)
		}
		if before := o.observe; before != nil {
			o.observe = func(e Event) { before(e); f(e) }
			return nil
		}
		o.observe = f
		return nil
	}
}

func newOptions(opts []Option) (options, error) {
	o := options{limit: DefaultLimit, admit: plan.NewWaves}
	err := o.apply(opts)
	if o.limit == 1 {
		o.admit = plan.NewSerial
	}
	return o, err
}

func (o *options) apply(opts []Option) error {
	for _, opt := range opts {
		if opt == nil {
			return fmt.Errorf("%w: it is nil", ErrOption)
		}
		if err := opt(o); err != nil {
			return err
		}
	}
	return nil
}
