package files

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
)

// placing is held while a name is created or replaced, and during the checks before that. So one of two edits of the same
// version fails, and calls that overlap cannot make a git repository together. It is a semaphore, because a network drive that
// does not answer can hold it for long, and a cancelled call must not wait for that.
var placing = semaphore.NewWeighted(1)

// lockPatience is how long a call waits for another process, which may be suspended.
const lockPatience = 30 * time.Second

const lockedReason = "another process keeps its directory locked"

var errLocked = errors.New(lockedReason + "; nothing was changed")

// locked calls change while no file tool of any process changes the names in the directories. The
// locks are on directories, because a file is replaced or does not exist yet, and a lock file would
// stay behind. A call holds no lock while it waits for one, so there can be no deadlock.
func (w *workspace) locked(ctx context.Context, change func() error, dirs ...string) error {
	deadline := time.Now().Add(lockPatience)
	for pause := 100 * time.Microsecond; ; pause = min(2*pause, 20*time.Millisecond) {
		if err := w.tryLocked(ctx, change, dirs); err != errLocked || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (w *workspace) tryLocked(ctx context.Context, change func() error, dirs []string) error {
	if err := placing.Acquire(ctx, 1); err != nil {
		return err
	}
	defer placing.Release(1)
	var held []fs.FileInfo
	for _, rel := range dirs {
		dir, err := w.open(rel)
		if err != nil {
			return err
		}
		defer dir.Close()
		info, err := dir.Stat()
		if err != nil {
			return err
		}
		if slices.ContainsFunc(held, func(h fs.FileInfo) bool { return os.SameFile(h, info) }) {
			continue
		}
		unlock, err := lockDir(dir)
		if err != nil {
			return err
		}
		defer unlock()
		held = append(held, info)
	}
	return change()
}

// rename moves a file or directory, makes the directories above its new path, and replaces a file
// that is there. If check returns an error, it does nothing.
func (w *workspace) rename(ctx context.Context, from, to string, check func() error) error {
	checked := func(change func() error) func() error {
		return func() error {
			err := w.guard(to)
			if err == nil {
				err = check()
			}
			if err == nil {
				err = exec.LeaseError(ctx)
			}
			if err == nil {
				err = change()
			}
			return err
		}
	}
	dir := path.Dir(to)
	if _, err := w.root.Lstat(dir); err != nil { // only a directory that exists can be locked
		if err := w.locked(ctx, checked(func() error { return w.root.MkdirAll(dir, 0o777) })); err != nil {
			return err
		}
	}
	move := checked(func() error { return w.root.Rename(from, to) })
	return outlastReaders(ctx, func() error { return w.locked(ctx, move, path.Dir(from), dir) })
}
