package session_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestRequestsThatArriveTogetherLeadOneAfterAnother(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.jsonl")
	synctest.Test(t, func(t *testing.T) {
		var requests sync.WaitGroup
		for range 5 {
			requests.Go(func() {
				assert.NoError(t, session.Lead(t.Context(), path, func(_ context.Context, log *session.Log) error {
					time.Sleep(time.Second)
					message := &session.Message{Role: session.RoleUser, Content: tool.Text("Hi").Content}
					_, err := log.Append(session.Event{Type: session.Told, Message: message})
					return err
				}))
			})
		}
		requests.Wait()
	})
	log, err := session.Open(path)
	require.NoError(t, err)
	defer log.Close()
	log.View(func(v *session.View) { assert.Len(t, v.Pending, 5) })
}

func TestLeadStopsWaitingWhenItsContextEnds(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.jsonl")
	never := func(context.Context, *session.Log) error { return errors.New("it was called") }
	synctest.Test(t, func(t *testing.T) {
		log, err := session.Open(path)
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err = session.Lead(ctx, path, never)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.ErrorIs(t, err, session.ErrLocked)

		require.NoError(t, log.Close())
		assert.ErrorIs(t, session.Lead(ctx, path, never), context.DeadlineExceeded)
	})
}

func TestLeadFreesTheLogAfterAnErrorOrAPanic(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.jsonl")
	failed := errors.New("failed")
	assert.Equal(t, failed, session.Lead(t.Context(), path, func(context.Context, *session.Log) error { return failed }))
	assert.False(t, session.Locked(path))
	assert.Panics(t, func() {
		_ = session.Lead(t.Context(), path, func(context.Context, *session.Log) error { panic(failed) })
	})
	assert.False(t, session.Locked(path))
}

func TestLeadDoesNotWaitForAFileThatIsNoLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notes.txt")
	require.NoError(t, os.WriteFile(path, []byte("milk\ntea\n"), 0o600))
	assert.ErrorIs(t, session.Lead(t.Context(), path, nil), session.ErrFormat)
}
