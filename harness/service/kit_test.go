package service_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/storetest"
	"github.com/keywave-go/keywave/harness/service"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	yes    = tool.Answer{Allow: true}
	always = tool.Answer{Allow: true, Session: true}

	printed = tool.Answer{Result: new(tool.Text("printed"))}

	errOutage = errors.New("connection reset")
)

// A link is the connection of one process to the store. Its function fault sees the number of each
// write, and says whether the write arrives and whether its reply does.
type link struct {
	service.Store
	fault func(write int) (arrives, replies bool)

	mu     sync.Mutex
	writes int
}

func (l *link) CompareAndSwap(ctx context.Context, tenant, id string, version int64, state []byte) (swapped bool, err error) {
	l.mu.Lock()
	l.writes++
	arrives, replies := l.fault(l.writes)
	l.mu.Unlock()
	if arrives {
		swapped, err = l.Store.CompareAndSwap(ctx, tenant, id, version, state)
	}
	if !arrives || !replies {
		return false, errOutage
	}
	return swapped, err
}

// An outage is a store that fails all reads and writes between two times.
type outage struct {
	service.Store
	from, until time.Time
}

func (o outage) isOn() bool { return !time.Now().Before(o.from) && time.Now().Before(o.until) }

func (o outage) Load(ctx context.Context, tenant, id string) ([]byte, int64, error) {
	if o.isOn() {
		return nil, 0, errOutage
	}
	return o.Store.Load(ctx, tenant, id)
}

func (o outage) CompareAndSwap(ctx context.Context, tenant, id string, version int64, state []byte) (bool, error) {
	if o.isOn() {
		return false, errOutage
	}
	return o.Store.CompareAndSwap(ctx, tenant, id, version, state)
}

// In a shop, "refund N" needs an approval and "close N" does not. Both take N seconds. "print N" is
// external.
type shop struct {
	t        require.TestingT
	store    *storetest.Memory
	pipeline *tool.Pipeline
	tools    *tool.Set

	mu  sync.Mutex
	ran []string
}

type order struct {
	ID int `json:"id"`
}

func newShop(t require.TestingT) *shop {
	s := &shop{t: t, store: new(storetest.Memory), tools: new(tool.Set)}
	s.pipeline = &tool.Pipeline{Policy: askAboutRefunds, Approve: s.postpone}
	for _, name := range []string{"refund", "close"} {
		s.define(name, "")
	}
	external, err := tool.New(tool.Spec[order, string]{Name: "print", External: true, Classify: writesOrder})
	require.NoError(t, err)
	require.NoError(t, s.tools.Swap(nil, external))
	return s
}

func writesOrder(in order) (plan.Call, error) { return plan.Writes(fmt.Sprint("orders/", in.ID)), nil }

// postpone counts it as an effect that a call is handed out.
func (s *shop) postpone(_ context.Context, q tool.Question) (tool.Answer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.External {
		s.ran = append(s.ran, q.Call.Call.ID)
	}
	return tool.Answer{}, tool.ErrPending
}

func askAboutRefunds(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
	if c.Call.Name == "refund" {
		return tool.Verdict{Action: tool.Ask, Reason: "It moves money."}, nil
	}
	return tool.Verdict{Action: tool.Allow}, nil
}

func (s *shop) define(name, description string) {
	made, err := tool.New(tool.Spec[order, string]{
		Name: name, Description: description,
		Classify: writesOrder,
		Run: func(ctx context.Context, in order) (string, error) {
			effect := fmt.Sprint(name, " ", in.ID)
			s.mu.Lock()
			s.ran = append(s.ran, effect)
			s.mu.Unlock()
			select {
			case <-time.After(time.Duration(in.ID) * time.Second):
				return effect, nil
			case <-ctx.Done():
				return "", ctx.Err()
			}
		},
	})
	require.NoError(s.t, err)
	var old []string
	if s.tools.Lookup(name) != nil {
		old = append(old, name)
	}
	require.NoError(s.t, s.tools.Swap(old, made))
}

func (s *shop) effects() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.ran)
}

// process returns a new Service, as after a restart.
func (s *shop) process(options ...exec.Option) *service.Service {
	return s.processOn(s.store, options...)
}

func (s *shop) processOn(store service.Store, options ...exec.Option) *service.Service {
	svc, err := service.New(s.pipeline, s.tools, store, options...)
	require.NoError(s.t, err)
	return svc
}

// pause runs a message in the conversation "chat", and returns the IDs of its questions.
func (s *shop) pause(text string) []string {
	m, err := s.process().Run(context.Background(), "chat", calls(text))
	require.ErrorIs(s.t, err, tool.ErrPending)
	require.Nil(s.t, m.Results)
	return s.questions()
}

func (s *shop) questions() (ids []string) {
	open, err := s.process().Questions(context.Background(), "chat")
	require.NoError(s.t, err)
	for _, q := range open {
		ids = append(ids, q.ID)
	}
	return ids
}

// calls returns the calls of a text such as "refund 1, close 1".
func calls(text string) (all []tool.Call) {
	for c := range strings.SplitSeq(text, ", ") {
		name, id, _ := strings.Cut(c, " ")
		all = append(all, tool.Call{ID: c, Name: name, Arguments: `{"id":` + id + `}`})
	}
	return all
}

// outcomes returns the code of each result, or its text if it has none.
func outcomes(m service.Message) (all []string) {
	for _, r := range m.Results {
		if r.Code != "" {
			all = append(all, string(r.Code))
		} else {
			all = append(all, r.Text())
		}
	}
	return all
}

// plant stores the first state of the conversation "chat".
func (s *shop) plant(state []byte) {
	swapped, err := s.store.CompareAndSwap(context.Background(), "", "chat", 0, state)
	require.NoError(s.t, err)
	require.True(s.t, swapped)
}
