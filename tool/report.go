package tool

import (
	"context"
	"time"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

// reportPause is the shortest time between two reports of a call. It keeps the log small if a tool reports very often.
const reportPause = 100 * time.Millisecond

// A progress keeps the reports of a call apart from each other, and before its result.
type progress struct {
	// busy is a lock that the creator makes. The runner holds it during a report, and drops a report
	// if it is taken. Settled takes it for good.
	busy chan struct{}

	last time.Time // of the last report; the runner uses it while it holds busy
}

func newProgress() progress { return progress{busy: make(chan struct{}, 1)} }

// end waits for a report that is under way, and drops all later ones.
func (p *progress) end() { p.busy <- struct{}{} }

// Report tells the observers of a call how far it has got, in words. Pass the context of its body. A report is dropped if the
// last one is less than a tenth of a second old, or if the call has settled.
func Report(ctx context.Context, text string) {
	j := jobOf(ctx)
	if j == nil {
		return
	}
	select {
	case j.progress.busy <- struct{}{}:
		defer func() { <-j.progress.busy }()
	default:
		return
	}
	if !j.progress.last.IsZero() && time.Since(j.progress.last) < reportPause {
		return
	}
	j.progress.last = time.Now()
	if err := j.observe(ctx, Event{Stage: Progressed, Text: clip.Shorten(text, 400)}); err != nil {
		j.lane.lane.Cancel(err)
	}
}
