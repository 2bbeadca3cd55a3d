package scenario

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Resumer has a scripted model make calls of the tool "edit", which runs body and interrupts on
// [ErrAgain]. It resumes all interrupts at once, and returns the results in the order in which the
// model then reads them, without a look at their ids. A call that was not run has the result "".
type Resumer func(t testing.TB, guard *adapter.Guard, body Body, calls []adapter.Call) []string

// TestResume checks that results keep their order after an interrupt. Some providers get no ids,
// so their models can pair calls and results only by position.
func TestResume(t *testing.T, resume Resumer) {
	for name, test := range map[string]struct {
		words    []string // a call that ends in ? interrupts
		heldBack int      // the index of a call that need not run, or 0
	}{
		"a later call is held back": {[]string{"a?", "a1", "b1"}, 1},
		"a later call has finished": {[]string{"a?", "b1"}, 0},
		"calls on both sides":       {[]string{"b1", "a?", "c1", "d1"}, 0},
		"several calls interrupt":   {[]string{"a?", "b?", "c1"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"edit": rules.WritesKey("file", "file")}})
			require.NoError(t, err)
			for range 5 {
				got := resume(t, guard, interruptsOnce(), message(test.words...))
				want := slices.Clone(test.words)
				require.Len(t, got, len(want))
				if test.heldBack > 0 && got[test.heldBack] == "" {
					want[test.heldBack] = ""
				}
				require.Equal(t, want, got)
			}
		})
	}
}

// interruptsOnce returns a body whose result is the word of its call.
func interruptsOnce() Body {
	var asked sync.Map
	return func(_ context.Context, _ string, in Args) (string, error) {
		word := in.File + in.Text
		_, isResumed := asked.LoadOrStore(word, true)
		if in.Text == "?" && !isResumed {
			return "", ErrAgain
		}
		if word == "a?" {
			time.Sleep(5 * time.Millisecond) // so that later calls finish first
		}
		return word, nil
	}
}
