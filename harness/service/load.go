package service

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/keywave-go/keywave/harness/internal/hooks"
)

// maxName bounds the IDs of conversations and tenants, in bytes, so that both fit into an index.
const maxName = 1000

// A key names a conversation in a store.
type key struct{ tenant, conversation string }

// A requestKey finds the request of a Service in the context of its hooks and bodies.
type requestKey struct{ service *Service }

// CallScoped makes [exec.Detach] hide the request, so that detached work can use the conversation.
func (requestKey) CallScoped() {}

func (s *Service) requestOf(ctx context.Context) *request {
	r, _ := ctx.Value(requestKey{s}).(*request)
	return r
}

// serve loads a conversation and calls work, which can acquire it.
func (s *Service) serve(ctx context.Context, conversation string, work func(context.Context, *request) (Message, error)) (Message, error) {
	for {
		r, err := s.load(ctx, conversation, mayTakeOver)
		if err != nil {
			return Message{}, err
		}
		workCtx, stop := r.context(context.WithValue(ctx, requestKey{s}, r))
		message, err := work(workCtx, r)
		stop()
		// Another request can have written between load and acquire. Then nothing has run, and
		// work must decide again from what that request has left.
		lostRace := errors.Is(err, errTaken) && !r.acquired()
		if !lostRace {
			return message, err
		}
	}
}

// An intent says what a request may do with the conversation that it loads.
type intent int

const (
	onlyReads   intent = iota
	mayTakeOver        // it may end the message of a request whose lease is over
)

// load returns a request for a conversation, as soon as no other request holds its lease.
func (s *Service) load(ctx context.Context, conversation string, intends intent) (*request, error) {
	k, err := s.keyOf(ctx, conversation)
	if err != nil {
		return nil, err
	}
	r := &request{id: rand.Text(), store: s.store, key: k, outer: s.requestOf(ctx), mu: make(mutex, 1)}
	for outer := r.outer; outer != nil; outer = outer.outer {
		if outer.key == k && outer.holdsLease() {
			return nil, errors.New("a tool or a hook cannot use its own conversation, which waits for it")
		}
	}
	takeOverAt := time.Now().Add(patience(ctx))
	for ctx.Err() == nil {
		err := retry(ctx, leaseTime, func() (err error) {
			r.state, r.version, err = r.read(ctx)
			if err != nil {
				// There is an outage, so the other request is probably alive. It gets the full
				// time, even if this request reaches its deadline first and must be repeated.
				takeOverAt = time.Now().Add(resultsTime)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		leaseIsOver := time.Now().After(r.state.LeasedUntil)
		awaitsResults := intends == mayTakeOver && r.state.mayStillGetResults(takeOverAt)
		if leaseIsOver && !awaitsResults {
			r.grants = hooks.NewGrants(r.state.Always)
			return r, nil
		}
		pause := pollInterval
		if leaseIsOver { // a whole interval could use up the time that is left for taking over
			pause = min(pause, time.Until(takeOverAt))
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
	return nil, context.Cause(ctx)
}

// mayStillGetResults reports whether the request whose lease is over may be alive, and about to store
// its results. After an outage, it can be pausing between two attempts. To take over during that pause
// would replace the results of finished calls with INTERRUPTED.
func (s *state) mayStillGetResults(takeOverAt time.Time) bool {
	hasGivenUp := time.Since(s.LeasedUntil) > outageTime
	return !hasGivenUp && time.Now().Before(takeOverAt)
}

// resultsTime is how long such results can take. An outage can last for one pause beyond the last
// read that has failed, and the other request can then be at the start of a pause of its own.
const resultsTime = 2 * maxPause

// patience returns how long a request that has seen no outage waits for such results. It keeps a
// quarter of its time for taking over, or a client with a short timeout could never do so.
func patience(ctx context.Context) time.Duration {
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline {
		return resultsTime
	}
	return min(resultsTime, time.Until(deadline)/4*3)
}

// keyOf returns the key of a conversation in the tenant of ctx.
func (s *Service) keyOf(ctx context.Context, conversation string) (key, error) {
	if conversation == "" {
		return key{}, errors.New("the ID of the conversation is empty")
	}
	tenant, err := hooks.Tenant(ctx, s.options)
	if err != nil {
		return key{}, err
	}
	for _, name := range []string{tenant, conversation} {
		if len(name) > maxName || !utf8.ValidString(name) || strings.ContainsRune(name, 0) {
			return key{}, fmt.Errorf("the ID %.40q must be text of up to %d bytes", name, maxName)
		}
	}
	return key{tenant, conversation}, nil
}
