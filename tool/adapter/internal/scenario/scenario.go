package scenario

import (
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/adaptertest"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A Hazard is something that a model or a framework does, and an adapter must cope with.
type Hazard string

const (
	Plain        Hazard = "plain"
	Serial       Hazard = "serial"  // the framework runs one call at a time
	Crowd        Hazard = "crowd"   // more calls wait than the framework runs at once
	Unknown      Hazard = "unknown" // tool
	Invalid      Hazard = "invalid" // arguments
	EmptyIDs     Hazard = "empty ids"
	EqualIDs     Hazard = "equal ids"
	Interrupt    Hazard = "interrupt"     // on ErrAgain, and resume
	RetryInside  Hazard = "retry inside"  // of the adapter, on ErrAgain
	RetryOutside Hazard = "retry outside" // this can change the order, but must lose nothing
	LookUp       Hazard = "look-up"       // claims are known only when a call has its context
)

// A Host sets up a framework, without keywave if the guard is nil.
type Host func(t testing.TB, w *World, guard *adapter.Guard, h Hazard) Send

// Send has a scripted model or client make calls, and returns their results; "" for a failure.
type Send func(calls []adapter.Call) []string

// Test runs all scenarios, except those for which impossible gives a reason.
func Test(t *testing.T, host Host, impossible map[Hazard]string) {
	t.Run("control loses an edit", func(t *testing.T) {
		w := newWorld(t, meeting(t))
		require.Equal(t, []string{"a1", "a2"}, host(t, w, nil, Plain)(message("a1", "a2")))
		require.Contains(t, []string{"a1", "a2"}, w.content(t))
	})
	t.Run("independent calls overlap", func(t *testing.T) {
		w := newWorld(t, meeting(t))
		require.Equal(t, []string{"a1", "b2"}, host(t, w, w.guard(t), Plain)(message("a1", "b2")))
	})
	for _, h := range []Hazard{Plain, Serial, Crowd, Unknown, Invalid, EmptyIDs, EqualIDs, Interrupt, RetryInside, RetryOutside, LookUp} {
		t.Run(string(h), func(t *testing.T) {
			if why := impossible[h]; why != "" {
				t.Skip(why)
			}
			Repeat(t, host, h)
		})
	}
}

// Repeat compares the results of 200 messages with those of a serial run; of 20 with -short.
func Repeat(t *testing.T, host Host, h Hazard) {
	w := newWorld(t, func() { time.Sleep(50 * time.Microsecond) })
	w.looksUp = h == LookUp
	calls, send, n := h.message(), host(t, w, w.guard(t), h), 200
	want := w.serial(calls)
	if testing.Short() {
		n = 20
	}
	for range n {
		w.reset(t)
		w.again.Store(h == Interrupt || h == RetryInside || h == RetryOutside)
		if got := send(calls); h == RetryOutside {
			require.Contains(t, []string{"a12", "a21"}, w.content(t))
		} else {
			require.Equal(t, want, got)
			require.Equal(t, "a12", w.content(t))
		}
	}
}

func (h Hazard) message() []adapter.Call {
	calls := message("a", "a1", "a2", "a", "b")
	switch h {
	case Crowd, LookUp:
		return message("a", "a1", "a", "a", "a", "a", "a", "a2", "a", "b")
	case Unknown:
		return slices.Insert(calls, 1, adapter.Call{ID: "bad", Name: "missing", Arguments: "{}"})
	case Invalid:
		return slices.Insert(calls, 1, adapter.Call{ID: "bad", Name: "edit", Arguments: "{}"})
	case EmptyIDs, EqualIDs:
		for i := range calls {
			calls[i].ID = map[Hazard]string{EqualIDs: "same"}[h]
		}
		return calls[1:] // nothing would tell the two reads of a apart
	}
	return calls
}

// Check tests the declarations against the tools as the adapter describes them.
func Check(t *testing.T, describe func(*World) ([]adapter.Tool, error)) {
	files := tooltest.Directory(fstest.MapFS{"a": {Data: []byte("a")}, "b": {Data: []byte("b")}})
	adaptertest.Check(t, files, func(root *keys.Root) (adapter.Config, []adapter.Tool, error) {
		w := &World{root: root, pause: func() {}}
		tools, err := describe(w)
		return w.config(), tools, err
	})
}

// Benchmark runs five independent calls of 10 ms, in turns with and without keywave. It reports the
// ratio of the median times.
func Benchmark(b *testing.B, host Host) {
	w := newWorld(b, func() { time.Sleep(10 * time.Millisecond) })
	calls := message("a", "a", "a", "a", "b1")
	sends := [2]Send{host(b, w, nil, Plain), host(b, w, w.guard(b), Plain)}
	var times [2][]float64
	for b.Loop() {
		for i, send := range sends {
			start := time.Now()
			send(calls)
			times[i] = append(times[i], time.Since(start).Seconds())
		}
	}
	median := func(s []float64) float64 { slices.Sort(s); return s[len(s)/2] }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(1000*median(times[0]), "ms-native")
	b.ReportMetric(median(times[1])/median(times[0]), "keywave/native")
}
