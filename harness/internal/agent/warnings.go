package agent

import (
	"log/slog"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/harness/internal/screen"
)

// serverWarnings shows the warnings about MCP servers. Each is shown once, because each new
// connection repeats them.
type serverWarnings struct {
	screen   *screen.Screen
	shown    sync.Map // of lines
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
	line := strings.TrimPrefix(strings.TrimSpace(string(p)), "msg=")
	if strings.HasPrefix(line, `"no connection"`) {
		return len(p), nil // the note at the start says why, and so does each call that fails
	}
	_, repeated := w.shown.LoadOrStore(line, true)
	if !repeated {
		// A note waits while a prompt is open, which must not keep the server from connecting again.
		w.printing.Go(func() { w.screen.Note("warning: MCP: " + line) })
	}
	return len(p), nil
}
