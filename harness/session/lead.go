package session

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// leadPause is the time between two attempts to lock a log. A blocking wait for the lock of a file
// could not be cancelled.
const leadPause = 10 * time.Millisecond

// Lead gives f sole use of the log in a file. If the log is open elsewhere, in this process or
// another, Lead first waits for it to be closed. It creates the file if there is none, and closes
// the log when f returns.
//
// A service should use Lead instead of [Open], which fails while the log is in use: two requests
// for one session can arrive together, such as two results from a browser. Requests that wait get
// their turns in no particular order. For logs in a database, the module harness/postgres has a
// Lead that works in the same way.
//
// If ctx ends before the log is free, f is not called, and the error wraps the cause of ctx. Once f
// runs, Lead waits for it to return. f must not call Lead or Open for the same file.
func Lead(ctx context.Context, path string, f func(ctx context.Context, log *Log) error) (err error) {
	log, err := openWhenFree(ctx, path)
	if err != nil {
		return err
	}
	defer func() { // also after a panic, which a server survives, or the session would stay locked
		if closeErr := log.Close(); closeErr != nil {
			err = errors.Join(err, closeErr)
		}
	}()
	return f(ctx, log)
}

func openWhenFree(ctx context.Context, path string) (*Log, error) {
	if err := context.Cause(ctx); err != nil {
		return nil, fmt.Errorf("open session log %s: %w", path, err)
	}
	for {
		log, err := Open(path)
		if !errors.Is(err, ErrLocked) {
			return log, err
		}
		select {
		case <-time.After(leadPause):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", err, context.Cause(ctx))
		}
	}
}
