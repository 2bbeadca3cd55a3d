// Package scenario has the tests and the benchmark that all adapters share.
package scenario

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
)

// Tools are the names of the tools that a host must offer. They all call [World.Call].
var Tools = []string{"read", "edit"}

// Args are the arguments of all tools.
type Args struct {
	File string `json:"file"`
	Text string `json:"text,omitempty"` // what edit appends
}

// ErrAgain is the error of a call that the host must retry or interrupt, as its [Hazard] says.
var ErrAgain = errors.New("try again")

// A World is a directory with the files a and b.
type World struct {
	root  *keys.Root
	pause func()      // between reading and writing
	again atomic.Bool // the edit that appends 1 is to fail once

	looksUp bool // the guard takes the root from a function
}

func newWorld(t testing.TB, pause func()) *World {
	root, err := keys.OpenRoot(t.TempDir())
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	w := &World{root: root, pause: pause}
	w.reset(t)
	return w
}

func (w *World) reset(t testing.TB) {
	for _, name := range []string{"a", "b"} {
		require.NoError(t, w.root.WriteFile(name, []byte(name), 0o600))
	}
}

// Call runs a tool, which takes no lock.
func (w *World) Call(tool string, in Args) (string, error) {
	if in.Text == "1" && w.again.Swap(false) {
		return "", ErrAgain
	}
	content, err := w.root.ReadFile(in.File)
	if err != nil {
		return "", err
	}
	if w.pause(); tool == "edit" {
		content = append(content, in.Text...)
		err = w.root.WriteFile(in.File, content, 0o600)
	}
	return string(content), err
}

// serial runs calls one by one. A failure has the result "".
func (w *World) serial(calls []adapter.Call) []string {
	results := make([]string, len(calls))
	for i, c := range calls {
		var in Args
		if json.Unmarshal([]byte(c.Arguments), &in) == nil {
			results[i], _ = w.Call(c.Name, in)
		}
	}
	return results
}

func (w *World) content(t testing.TB) string {
	content, err := w.root.ReadFile("a")
	require.NoError(t, err)
	return string(content)
}

func (w *World) config() adapter.Config {
	return adapter.Config{Root: w.root, Rules: rules.Rules{"read": rules.ReadsPath("file"), "edit": rules.WritesPath("file")}}
}

func (w *World) guard(t testing.TB) *adapter.Guard {
	config := w.config()
	if w.looksUp {
		config.Root = nil
		config.RootContext = func(context.Context) (rules.Paths, error) {
			w.pause()
			return w.root, nil
		}
	}
	g, err := adapter.New(config)
	require.NoError(t, err)
	return g
}

// meeting returns a pause that ends when two calls are in it.
func meeting(t testing.TB) func() {
	met := make(chan struct{})
	return func() {
		select {
		case met <- struct{}{}:
		case <-met:
		case <-time.After(time.Minute):
			t.Error("the calls do not overlap")
		}
	}
}

// message makes calls of words such as "a", which reads a, and "a1", which appends 1 to it.
func message(words ...string) []adapter.Call {
	calls := make([]adapter.Call, len(words))
	for i, word := range words {
		arguments, _ := json.Marshal(Args{word[:1], word[1:]})
		calls[i] = adapter.Call{ID: fmt.Sprint("call", i), Name: Tools[len(word)-1], Arguments: string(arguments)}
	}
	return calls
}
