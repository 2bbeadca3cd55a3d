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
		r, err := s.load(ctx, conversation)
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

// load returns a request for a conversation, as soon as no other request holds its lease.
func (s *Service) load(ctx context.Context, conversation string) (*request, error) {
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
	readableSince := time.Now()
	for ctx.Err() == nil {
		err := retry(ctx, leaseTime, func() (err error) {
			r.state, r.version, err = r.read(ctx)
			if err != nil {
				readableSince = time.Now()
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		leaseIsOver := time.Now().After(r.state.LeasedUntil)
		if leaseIsOver && !r.state.mayStillGetResults(ctx, readableSince) {
			r.grants = hooks.NewGrants(r.state.Always)
			return r, nil
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
		}
	}
	return nil, context.Cause(ctx)
}

// mayStillGetResults reports whether the request whose lease is over may be alive, and about to store
// its results. After an outage, it can be pausing between two attempts. To take over during that pause
// would replace the results of finished calls with INTERRUPTED.
func (s *state) mayStillGetResults(ctx context.Context, readableSince time.Time) bool {
	// The outage can have lasted for one pause beyond the last read that has failed.
	enough := readableSince.Add(2 * maxPause)
	deadline, hasDeadline := ctx.Deadline()
	if hasDeadline && deadline.Before(enough.Add(maxPause)) { // it would never get to take over
		return false
	}
	hasGivenUp := time.Since(s.LeasedUntil) > outageTime
	return !hasGivenUp && time.Now().Before(enough)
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
