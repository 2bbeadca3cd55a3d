// Package failing runs tests that are meant to fail, such as those of a wrong declaration.
package failing

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
)

// Report runs a test and returns its errors, without failing t. It drops the test's log.
func Report(t testing.TB, test func(testing.TB)) string {
	r := &recorder{TB: t}
	var running sync.WaitGroup
	running.Go(func() { test(r) }) // FailNow ends this goroutine.
	running.Wait()
	return r.text.String()
}

// A recorder replaces the methods with which rapid and tooltest report findings.
type recorder struct {
	testing.TB
	text strings.Builder
}

func (r *recorder) Logf(string, ...any) {}
func (r *recorder) FailNow()            { runtime.Goexit() }
func (r *recorder) Failed() bool        { return r.text.Len() > 0 }

func (r *recorder) Errorf(format string, args ...any) {
	fmt.Fprintf(&r.text, format+"\n", args...)
}

func (r *recorder) Fatalf(format string, args ...any) {
	r.Errorf(format, args...)
	r.FailNow()
}
