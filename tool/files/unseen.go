package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/charset"
	"github.com/keywave-go/keywave/tool/keys"
)

// ProtectUnseen keeps the tools from destroying text that the model has not seen. A write, a
// removal or a move over a file then fails if the file was changed or created after since, unless
// the model has written its present version or has received all of its text from read. Pass the
// time at which the session began, also after a restart, and see [Workspace.Restore].
//
// An older file needs no read. But once the model has received only a part of it, such as its first
// page, a write fails until the model has read all of it. It must begin again after an edit that
// adds or removes lines, and after any edit if one of its pages had only a part of a line. A removal
// of such a file or a move over it is still allowed, and [ConfirmSeen] is not asked about it.
//
// A read in the same message does not count, because the model has not yet got its result. Neither
// does cat in a shell, or naming the version. A program's read counts for the calls that the
// program makes afterwards, and for later messages, unless [ConfirmSeen] objects. Within a
// [tool.Async], a read counts only for the messages that are started after Wait has returned its
// result. Once the conversation continues outside of that Async, all of its reads count.
//
// The tools notice when the Budget of the pipeline that runs a read leaves out lines. They do not
// notice when a result is changed or withheld in another way, as by a Review, a failed Observe or
// [tool.Pipeline.Finish]. If that can happen in your host, add [ConfirmSeen]. Nor do they notice
// when package harness later leaves a result out of a long conversation, so that read still counts.
//
// An edit needs no read, since it keeps the rest. It also succeeds in a file that has changed
// since it was read, for example by a formatter, if its text matches exactly once and it names no
// version.
//
// Changes are recognized by the times of files. So one can be missed if a file server's clock is
// behind, if a whole directory of older files is moved into place, or on Windows a single one.
func (ws *Workspace) ProtectUnseen(since time.Time) { ws.w.protectedSince.Store(&since) }

// ConfirmSeen adds a condition to [Workspace.ProtectUnseen], for hosts in which the result of a
// read may not reach the model, for example because it stays in a program. Before a call destroys a
// text file that others have changed and that has been read since, confirm gets its text, and the
// call fails with its error. Files over 64 MiB are not passed. confirm can be called concurrently,
// and more than once for a call.
func ConfirmSeen(confirm func(call *tool.Invocation, text string) error) Option {
	return func(w *workspace) { w.confirmSeen = confirm }
}

var errUnseen = errors.New("it has changed during this session, and you have not seen all of it as it is now: " +
	"read it with the read tool, and look at the result before you replace or remove it; " +
	"or if a command has generated it, remove it with a command")

// isProtected reports whether there is text at a path that has changed since the session began.
func (w *workspace) isProtected(rel string) bool {
	since := w.protectedSince.Load()
	if since == nil {
		return false
	}
	info, err := w.root.Lstat(rel)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return false
	}
	changed := changeTime(w.absolute(rel), info)
	if changed.Nanosecond() == 0 { // some file systems round down, FAT by up to two seconds
		changed = changed.Add(2 * time.Second)
	}
	return changed.After(*since)
}

// mustBeSeen returns an error if a call would destroy text that its author has not seen. Next is
// the version that takes the place of the file, if that is known.
func (w *workspace) mustBeSeen(ctx context.Context, call *tool.Invocation, p keys.Path, next string) error {
	if !w.isProtected(p.Rel) {
		return nil
	}
	version, err := w.currentVersion(ctx, p.Rel)
	if err != nil || version == next {
		return err
	}
	if !w.received.mayDestroy(p.Key, version, originOf(ctx, call)) {
		return errUnseen
	}
	if w.confirmSeen == nil || w.received.isOwn(p.Key) {
		return nil
	}
	data, err := w.load(ctx, p.Rel)
	switch {
	case errors.Is(err, errTooLarge), charset.Binary(data):
		return nil
	case err != nil:
		return err
	}
	if err := w.confirmSeen(call, shown(data, nil)); err != nil {
		return err
	}
	return w.mustHave(ctx, p.Rel, version) // an editor can have saved the file meanwhile
}

// treeMustBeSeen is mustBeSeen for all files below a directory.
func (w *workspace) treeMustBeSeen(ctx context.Context, call *tool.Invocation, dir string) error {
	if w.protectedSince.Load() == nil {
		return nil
	}
	return w.walk(ctx, dir, func(rel string, _ fs.FileMode) error {
		p, err := w.root.NoFollow("./" + rel)
		if err == nil {
			err = w.mustBeSeen(ctx, call, p, absent)
		}
		if err == errUnseen {
			return fmt.Errorf("it has files that have changed during this session and that you have not read, "+
				"such as %s: read them first, or if a command has generated them, remove them with a command",
				printable(rel))
		}
		if err != nil {
			return fail(rel, err)
		}
		return nil
	})
}
