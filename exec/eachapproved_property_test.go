package exec_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

// A deed is a call to a host whose policy reads the state: it refuses edits in a read-only mode and
// edits of a full file, and shows a preview of all others.
type deed struct {
	ID, Tool, Path string
	Thinks, Takes  time.Duration // the user, and the body
	Rejected       bool
	ForGood        bool   // the reply also holds for later calls: it is "always", or a stop
	Inner          []deed // of a sub-agent, which keeps to the folder Path
}

func drawDeeds(t *rapid.T, parent, folder string) []deed {
	tools := []string{"edit", "read", "edit", "edit", "mode", "agent"}
	if parent != "" {
		tools = tools[:4]
	}
	deeds := make([]deed, rapid.IntRange(1, 7).Draw(t, "calls"))
	for i := range deeds {
		d := &deeds[i]
		d.ID = fmt.Sprint(parent, i, ".")
		d.Tool = rapid.SampledFrom(tools).Draw(t, "tool")
		d.Thinks, d.Takes = milliseconds.Draw(t, "thinks"), milliseconds.Draw(t, "takes")
		d.Rejected = rapid.IntRange(0, 7).Draw(t, "rejected") == 7
		d.ForGood = rapid.IntRange(0, 3).Draw(t, "for good") == 3
		d.Path = folder
		if parent == "" {
			d.Path = rapid.SampledFrom([]string{"a", "b"}).Draw(t, "folder")
		}
		if d.Tool == "agent" {
			d.Inner = drawDeeds(t, d.ID, d.Path)
			continue
		}
		d.Path = path.Join(d.Path, rapid.SampledFrom([]string{"x", "y"}).Draw(t, "file"))
	}
	return deeds
}

func (d deed) claims() plan.Call {
	switch d.Tool {
	case "read":
		return plan.Reads(d.Path)
	case "edit":
		return plan.Writes(d.Path)
	case "agent":
		class := plan.WritesTree(d.Path)
		class.MakesCalls = true
		return class
	}
	return plan.Call{MakesCalls: true}
}

// An office is the state of that host. Its dispatch runs a message, and passes each outcome to answer.
type office struct {
	t        assert.TestingT
	dispatch func(ctx context.Context, o *office, deeds []deed) error
	quota    int // of edits in a message; 0: the policy has no memory

	mu       sync.Mutex
	readOnly bool
	files    map[string]string
	previews map[string]string // by ID, as the next two
	results  map[string]string
	ran      map[string]bool
}

func newOffice(t assert.TestingT, dispatch func(context.Context, *office, []deed) error) *office {
	return &office{
		t: t, dispatch: dispatch, files: map[string]string{},
		previews: map[string]string{}, results: map[string]string{}, ran: map[string]bool{},
	}
}

func (o *office) approve(ctx context.Context, d deed) error {
	o.mu.Lock()
	assert.NotContains(o.t, o.previews, d.ID, "it was judged before")
	readOnly, content := o.readOnly, o.files[d.Path]
	o.previews[d.ID] = fmt.Sprint(readOnly, content)
	o.mu.Unlock()
	switch {
	case d.Tool == "edit" && readOnly:
		return errors.New("read-only")
	case d.Tool == "edit" && strings.Count(content, " ") == 2:
		return errors.New("full")
	case d.Rejected:
		return errors.New("rejected")
	case d.Thinks == 0:
		return nil
	}
	return sleep(ctx, d.Thinks)
}

// policy returns the policy for one message.
func (o *office) policy() func(context.Context, deed) error {
	if o.quota == 0 {
		return o.approve
	}
	always, stopped, edits := false, false, 0
	return func(ctx context.Context, d deed) error {
		d.Rejected = d.Rejected && !always
		err := o.approve(ctx, d)
		switch {
		case stopped:
			return errors.New("stopped")
		case d.ForGood:
			always, stopped = !d.Rejected, d.Rejected
		}
		if err != nil || d.Tool != "edit" {
			return err
		}
		edits++
		if edits > o.quota {
			return errors.New("too many edits")
		}
		return nil
	}
}

func (o *office) run(ctx context.Context, d deed) (string, error) {
	time.Sleep(d.Takes)
	if d.Tool == "agent" {
		_ = o.dispatch(ctx, o, d.Inner) // the results of its calls show a cancel
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ran[d.ID] = true
	switch d.Tool {
	case "edit":
		o.files[d.Path] += " " + d.ID
	case "mode":
		o.readOnly = !o.readOnly
	}
	return o.files[d.Path], nil
}

func (o *office) answer(d deed, text string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	assert.NotContains(o.t, o.results, d.ID, "it was answered before")
	assert.Equal(o.t, err == nil, o.ran[d.ID], "whether %s has run", d.ID)
	if notRun, ok := err.(*exec.NotRunError); ok {
		err = notRun.Cause
	}
	o.results[d.ID] = fmt.Sprint(text, err)
}

func serialLoop(ctx context.Context, o *office, deeds []deed) error {
	policy := o.policy()
	for _, d := range deeds {
		text, err := "", policy(ctx, d)
		if err == nil {
			text, err = o.run(ctx, d)
		}
		o.answer(d, text, err)
	}
	return nil
}

func approvingInTheLane(opts ...exec.Option) func(context.Context, *office, []deed) error {
	return func(ctx context.Context, o *office, deeds []deed) error {
		var asking atomic.Int32
		policy := o.policy()
		approve := func(ctx context.Context, d deed) error {
			assert.EqualValues(o.t, 1, asking.Add(1), "two questions overlap")
			defer asking.Add(-1)
			return policy(ctx, d)
		}
		answered := 0
		answer := func(d deed, text string, err error) {
			assert.Equal(o.t, deeds[answered].ID, d.ID)
			answered++
			o.answer(d, text, err)
		}
		err := exec.EachApproved(ctx, deeds, deed.claims, approve, o.run, answer, opts...)
		assert.Equal(o.t, len(deeds), answered)
		return err
	}
}

func approvingBeforeEach(ctx context.Context, o *office, deeds []deed) error {
	refusals := map[string]error{}
	for _, d := range deeds {
		refusals[d.ID] = o.approve(ctx, d)
	}
	run := func(ctx context.Context, d deed) (string, error) {
		if refusals[d.ID] != nil {
			return "", refusals[d.ID]
		}
		return o.run(ctx, d)
	}
	return exec.Each(ctx, deeds, deed.claims, run, o.answer)
}

func TestE24EachApprovedDecidesAsASerialLoop(t *testing.T) {
	admissions := maps.Clone(ordered)
	admissions["the default, with a memory"] = nil
	for name, admission := range admissions {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			deeds := drawDeeds(t, "", "")
			limit, inDomain := rapid.IntRange(1, 4).Draw(t, "limit"), rapid.Bool().Draw(t, "domain")
			cancelAt := 5*milliseconds.Draw(t, "cancel at") + time.Microsecond // between two events
			rapid.SyncTest(t, func(t *rapid.T) {
				opts, quota := []exec.Option{exec.Limit(limit)}, 0
				if admission == nil {
					quota = rapid.IntRange(2, 5).Draw(t, "quota")
				} else {
					opts = append(opts, exec.Admit(admission))
				}
				if inDomain {
					opts = append(opts, exec.In(exec.NewDomain()))
				}
				want, got := newOffice(t, serialLoop), newOffice(t, approvingInTheLane(opts...))
				want.quota, got.quota = quota, quota
				require.NoError(t, want.dispatch(context.Background(), want, deeds))
				require.NoError(t, got.dispatch(context.Background(), got, deeds))
				require.Equal(t, want.results, got.results)
				require.Equal(t, want.previews, got.previews)
				require.Equal(t, want.files, got.files)

				// What happens before a cancel is a part of the serial run, and nobody is asked after it.
				cancelled := newOffice(t, got.dispatch)
				cancelled.quota = quota
				ctx, cancel := context.WithCancel(context.Background())
				var canceller sync.WaitGroup
				var askedBefore map[string]string
				canceller.Go(func() {
					time.Sleep(cancelAt)
					cancelled.mu.Lock()
					defer cancelled.mu.Unlock()
					askedBefore = maps.Clone(cancelled.previews)
					cancel()
				})
				_ = cancelled.dispatch(ctx, cancelled, deeds)
				canceller.Wait()
				require.Equal(t, askedBefore, cancelled.previews)
				require.Subset(t, want.previews, cancelled.previews)
				for id := range cancelled.ran {
					require.Equal(t, want.results[id], cancelled.results[id])
				}
			})
		}))
	}
}

// This is the control: the same messages must show the fault of asking before Each.
func TestE24ApprovalsBeforeEachDifferFromASerialLoop(t *testing.T) {
	messages := rapid.Custom(func(t *rapid.T) []deed { return drawDeeds(t, "", "") })
	var otherPreviews, otherFiles int
	for seed := range 100 {
		deeds := messages.Example(seed)
		synctest.Test(t, func(t *testing.T) {
			want, got := newOffice(t, serialLoop), newOffice(t, approvingBeforeEach)
			require.NoError(t, want.dispatch(t.Context(), want, deeds))
			require.NoError(t, got.dispatch(t.Context(), got, deeds))
			if !maps.Equal(want.previews, got.previews) {
				otherPreviews++
			}
			if !maps.Equal(want.files, got.files) {
				otherFiles++
			}
		})
	}
	assert.Greater(t, otherPreviews, 20)
	assert.Greater(t, otherFiles, 5)
}

// This is the control for the memory of the policy.
func TestE24AnotherAdmissionGivesUpTheOrderOfApprovals(t *testing.T) {
	messages := rapid.Custom(func(t *rapid.T) []deed { return drawDeeds(t, "", "") })
	differences := func(opts ...exec.Option) (n int) {
		for seed := range 200 {
			deeds := messages.Example(seed)
			synctest.Test(t, func(t *testing.T) {
				want, got := newOffice(t, serialLoop), newOffice(t, approvingInTheLane(opts...))
				want.quota, got.quota = 2, 2
				require.NoError(t, want.dispatch(t.Context(), want, deeds))
				require.NoError(t, got.dispatch(t.Context(), got, deeds))
				if !maps.Equal(want.results, got.results) {
					n++
				}
			})
		}
		return n
	}
	assert.Zero(t, differences())
	assert.Greater(t, differences(exec.Admit(plan.NewKeyed)), 5)
}
