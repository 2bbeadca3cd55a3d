package screen

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/keywave-go/keywave/harness/session"
)

// every calls f at an interval until stop is called.
func every(interval time.Duration, f func()) (stop func()) {
	return repeat(func() time.Duration { return interval }, f)
}

func repeat(nextInterval func() time.Duration, f func()) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-time.After(nextInterval()):
				f()
			}
		}
	})
	return func() { cancel(); running.Wait() }
}

// everyFrame calls draw ten times a second, or once while a call waits long for another process.
// That can take minutes, in many agents at once.
func everyFrame(log *session.Log, draw func()) (stop func()) {
	nextInterval := func() time.Duration {
		idle := false
		log.View(func(v *session.View) { idle = longWait(v.CurrentTurn()) != "" })
		if idle {
			return time.Second
		}
		return 100 * time.Millisecond
	}
	return repeat(nextInterval, draw)
}

// ReportWaits names the other processes for which calls wait, until stop is called. A command that
// shows calls only when they have ended would otherwise seem to hang.
func ReportWaits(w io.Writer, log *session.Log) (stop func()) {
	last := ""
	return every(time.Second, func() {
		line := ""
		log.View(func(v *session.View) { line = longWait(v.CurrentTurn()) })
		if line != last {
			fmt.Fprint(w, line)
		}
		last = line
	})
}

// longWait describes the first call that has waited a second for another process.
func longWait(t *session.Turn) string {
	if t == nil || len(t.Steps) == 0 {
		return ""
	}
	for _, r := range rows(t.Steps[len(t.Steps)-1].Calls, "") {
		for _, w := range r.call.Waits {
			if w.To.IsZero() && time.Since(w.From) >= time.Second && w.Process != 0 {
				return Label(r.call.Call) + " waits" + waited(r.call) + "\n"
			}
		}
	}
	return ""
}
