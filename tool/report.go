package tool

import (
	"context"
	"time"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

// reportPause is the shortest time between two reports of a call. It keeps the log small if a tool reports very often.
const reportPause = 100 * time.Millisecond

// Report tells the observers of a call how far it has got, in words. Pass the context of its body. A report is dropped if the
// last one is less than a tenth of a second old, or if the call has settled.
func Report(ctx context.Context, text string) {
	j := jobOf(ctx)
	if j == nil {
		return
	}
	select {
	case j.reporting <- struct{}{}:
		defer func() { <-j.reporting }()
	default:
		return
	}
	if !j.reported.IsZero() && time.Since(j.reported) < reportPause {
		return
	}
	j.reported = time.Now()
	if err := j.observe(ctx, Event{Stage: Progressed, Text: clip.Shorten(text, 400)}); err != nil {
		j.lane.lane.Cancel(err)
	}
}
