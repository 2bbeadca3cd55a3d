package agent

import (
	"log/slog"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/harness/internal/screen"
)

// serverWarnings shows the warnings about MCP servers. Each is shown once, because a server that is
// down fails again at each attempt.
type serverWarnings struct {
	screen   *screen.Screen
	shown    sync.Map // lines without their error, whose text can vary
	printing sync.WaitGroup
}

func (w *serverWarnings) logger() *slog.Logger {
	shorten := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey {
			return slog.Attr{}
		}
		return a
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: shorten}))
}

// Write takes one line of the logger.
func (w *serverWarnings) Write(p []byte) (int, error) {
	line := strings.TrimSpace(string(p))
	subject, _, _ := strings.Cut(line, " error=")
	_, repeated := w.shown.LoadOrStore(subject, true)
	if !repeated {
		// A note waits while a prompt is open, which must not keep the server from connecting again.
		w.printing.Go(func() { w.screen.Note("warning: MCP: " + strings.TrimPrefix(line, "msg=")) })
	}
	return len(p), nil
}
