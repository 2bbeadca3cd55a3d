package tool_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
)

// Observers hear how far a body has got, between its start and its result.
func TestReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stages []string
		p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
			stages = append(stages, strings.TrimSpace(string(e.Stage)+" "+e.Text))
			return nil
		}}
		run(t, p, newSet(t, free(t, "build", func(ctx context.Context) (string, error) {
			tool.Report(ctx, "1 of 3")
			tool.Report(ctx, "2 of 3") // at once: a log must not grow with every step of a tool
			time.Sleep(time.Second / 10)
			tool.Report(ctx, "3 of 3")
			go func() {
				time.Sleep(time.Second)
				tool.Report(ctx, "too late")
			}()
			return "done", nil
		})), calls("build")...)
		synctest.Wait()
		time.Sleep(time.Minute)
		assert.Equal(t, []string{"started", "progressed 1 of 3", "progressed 3 of 3", "settled", "committed"}, stages)
	})
	tool.Report(t.Context(), "not in a body")
}

// If a report cannot be written, the calls of the message stop.
func TestReportThatCannotBeObserved(t *testing.T) {
	full := errors.New("the disk is full")
	p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Progressed {
			return full
		}
		return nil
	}}
	_, err := p.Run(t.Context(), newSet(t, free(t, "build", func(ctx context.Context) (string, error) {
		tool.Report(ctx, "1 of 3")
		<-ctx.Done()
		return "", ctx.Err()
	})), calls("build"))
	assert.ErrorIs(t, err, full)
}
