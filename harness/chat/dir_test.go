package chat_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/chat"
	"github.com/keywave-go/keywave/harness/internal/stopwords"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestEachIDHasItsOwnFileAndOrdinaryOnesKeepTheirNames(t *testing.T) {
	ordinary := []string{"a@example.com", "a+b%40c", "north.chat", "north/7", "é b", "a"}
	if runtime.GOOS != "windows" {
		ordinary = append(ordinary, "auth0|123", "urn:7")
	}
	odd := []string{"/a", "../a", "./a", "b/../a", "a.jsonl/b", "a\x00", "\xff", "https://example.com/a", strings.Repeat("a", 300)}
	parent := t.TempDir()
	for _, id := range append(odd, ordinary...) {
		assert.NoError(t, chat.Dir(filepath.Join(parent, "logs")).Lead(t.Context(), id, func(_ context.Context, log *session.Log) error {
			seq, err := log.Append(session.Event{Type: session.Warned})
			assert.EqualValues(t, 2, seq, "%q shares a log", id)
			return err
		}))
	}
	for _, id := range ordinary {
		assert.FileExists(t, fmt.Sprintf("%s/logs/%s.jsonl", parent, id))
	}
	entries, _ := os.ReadDir(parent)
	assert.Len(t, entries, 1)
}

func TestStoredLogsAreShownUnchangedAndContinue(t *testing.T) {
	names, err := filepath.Glob("../session/testdata/*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, names)
	for _, name := range names {
		stored, err := os.ReadFile(name)
		require.NoError(t, err)
		inBubble(t, func(t *testing.T, h *host) {
			require.NoError(t, os.CopyFS(string(h.dir), fstest.MapFS{id + ".jsonl": {Data: stored}}))
			open := h.watch(0)
			time.Sleep(5 * time.Second)
			assert.False(t, open.sum().Running, name)
			watched, _ := os.ReadFile(h.dir.Path(id))
			assert.Equal(t, stored, watched, name)
			if filepath.Base(name) == "v2-chat.jsonl" {
				assert.Equal(t, "|one twö|done|hi|stopped", h.shown())
				for _, repeat := range []func() outcome{h.ask("hi"), h.ask("dropped"), h.note("paid")} {
					assert.True(t, repeat().Repeated)
				}
			}
			assert.NoError(t, h.ask("again")().err, name)
			time.Sleep(time.Second)
			assert.Equal(t, h.snapshot(), open.sum(), name)
		})
	}
}

func TestNotesOfEarlierReleasesStayHidden(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		for _, text := range []string{"[note] paid", stopwords.Note, "hi"} {
			require.NoError(t, h.dir.Lead(t.Context(), id, func(_ context.Context, log *session.Log) error {
				_, err := log.Append(session.Event{Type: session.Told, Message: &session.Message{Content: tool.Text(text).Content}})
				return err
			}))
		}
		assert.Equal(t, "hi", h.shown())
	})
}

func TestACancelledReadEndsWithAnError(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var errs []error
	for _, err := range chat.Dir("../session/testdata").Read(ctx, "v2-chat") {
		errs = append(errs, err)
	}
	assert.Equal(t, []error{context.Canceled}, errs)
}
