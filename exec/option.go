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

// An Option configures a [Lane], a [Run], an [Each] or a [Gate].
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

// Limit sets how many bodies may run at the same time. The default is [DefaultLimit]. A call that
// waits for an approval or for its claims does not use up the limit. With a limit of 1, the calls
// run one after another in their order, whatever [Admit] says. Even then, unrelated calls can pass
// one whose question was postponed with ErrPending of package tool.
//
// A body that makes nested calls is one body for this limit, and its nested calls have a limit of
// their own. To resolve a deadlock, a call can borrow the place of such a waiting body, and so
// exceed the limit: see [Group].
func Limit(n int) Option {
	return func(o *options) error {
		if n < 1 {
			return fmt.Errorf("%w: limit %d: at least one call must be able to run", ErrOption, n)
		}
		o.limit = n
		return nil
	}
}

// Admit sets the [plan.Admission], which decides which call may start next. The default is
// [plan.NewWaves], except in [EachApproved]. The function is called once for each lane.
func Admit(admission func() plan.Admission) Option {
	return func(o *options) error {
		if admission == nil {
			return fmt.Errorf("%w: Admit needs a function", ErrOption)
		}
		o.admit = admission
		return nil
	}
}

// GracePeriod sets how long to wait for a body after it has been cancelled or has timed out. If the
// body has not returned by then, it is abandoned: its outcome is an [*AbandonedError], and no
// further call of the run starts, because the body might still interfere with it. In a domain, an
// abandoned body keeps its claims until it returns, so the conflicting calls of other runs still
// wait for it.
//
// Without a GracePeriod, the wait lasts until the body returns. No timeout or deadline then helps
// against a body that ignores its context.
func GracePeriod(d time.Duration) Option {
	return func(o *options) error {
		if d <= 0 {
			return fmt.Errorf("%w: grace period %v: it must be above 0", ErrOption, d)
		}
		o.gracePeriod = d
		return nil
	}
}

// In keeps the calls apart from the conflicting calls of all other runs, lanes and gates that use
// the same [Domain].
//
// Nested calls need no In. They are in the domain of their outer call, and may claim only what that
// call holds, unless it has [plan.Call.MakesCalls].
//
// Nested calls can be given another domain, for example for a sub-agent with resources of its own.
// They then queue in that domain, and are not kept apart from the calls in the first domain. If the
// outer call holds claims, a run or a lane refuses another domain. Only a [Gate] accepts one, if it
// is from [NewDomain]. As with two locks, always nest two domains in the same order.
func In(d Domain) Option {
	return func(o *options) error {
		if d == nil {
			return fmt.Errorf("%w: In needs a domain", ErrOption)
		}
		o.root = d
		return nil
	}
}

// Shared limits how many bodies run at the same time in all runs and lanes that are given the
// semaphore, including their nested calls. Each running body holds one permit of the semaphore.
// With a semaphore of size 0, calls wait until their context ends. For no limit, omit the option.
//
// A call with [plan.Call.MakesCalls] takes no permit. Any other body that starts nested calls gives
// its permit back, so that those calls can use it. An abandoned body gives its permit back too.
func Shared(permits *semaphore.Weighted) Option {
	return func(o *options) error {
		if permits == nil {
			return fmt.Errorf("%w: Shared needs a semaphore", ErrOption)
		}
		o.shared = permit.PoolOf(permits)
		return nil
	}
}

// Group limits how many calls of the named tools run at the same time. The limit applies across all
// lanes and gates that are given the semaphore, including their nested calls:
//
//	searches := exec.Group(semaphore.NewWeighted(3), "web_search", "news_search")
//
// The names are not checked, so a tool whose name is misspelt here gets no limit. With a semaphore
// of size 0, the group's calls wait until their context ends. For no limit, omit the option.
//
// Group has no effect on the calls of [Run] and [Each], because they have no tool names. Use
// [Shared] to limit those. The calls of package tool have names, and a [Job] of your own needs a
// method Tool() string. A tool can be in only one group.
//
// A call that waits for its group does not use up the [Limit]. So other calls can keep overtaking
// it while both the group and the limit are full.
//
// A body that makes nested calls keeps its permit, even while one of them waits for an approval. A
// group can therefore limit the number of sub-agents. If the nested calls are in the same group,
// they can borrow that permit, one at a time.
//
// An abandoned body (see [GracePeriod]) gives its permit back, although it may still be running.
// Apart from that, the limit is exceeded only to resolve a deadlock, for example when the sub-agents
// of two groups all wait for the other group. One waiting call then borrows the permit of a
// sub-agent. With a domain that is not from [NewDomain], this can also happen while all the
// sub-agents wait for claims, because such a domain does not report whom a call is waiting for.
//
// Do not lower the limit by acquiring permits yourself while calls are waiting. Group expects those
// permits to come back, and so can miss a deadlock. Very large groups are slow: each nested call
// that has to wait examines all holders of the group, so 1,000 sub-agents in a group of 200 cost
// seconds of processor time.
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

// Patience sets how long a call at a [Gate] waits for an absent call. An absent call is an earlier
// one that has reserved its place, but has neither entered nor been skipped. The time passes only
// while no other call is running. The default is 10 seconds. Patience has no effect on a lane,
// which has no absent calls.
//
// When the time is up, the calls that conflict with the absent call fail with [ErrAbsent]. The next
// [Gate.Reserve] drops the absent call from the order. If that call arrives after a conflicting
// call has overtaken it, it fails with [ErrOvertaken]. With [Gate.ReserveContext], the time is
// measured for the first absent call, and does not restart when a later call enters.
//
// A call is not considered running while one of its nested calls waits at the same gate. In that
// case the absent call keeps its place, and each later call waits the full time before it fails
// with ErrAbsent.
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
