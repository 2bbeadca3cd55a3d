package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/effect"
	"github.com/keywave-go/keywave/tool/keys"
)

type moveArgs struct {
	From      string `json:"from" jsonschema:"the file or directory, relative to the root"`
	To        string `json:"to" jsonschema:"its new path, not the directory to put it into"`
	Overwrite bool   `json:"overwrite,omitempty" jsonschema:"replace a file that is there"`

	from, to place
}

type removeArgs struct {
	Path      string `json:"path" jsonschema:"the file or directory, relative to the root"`
	Recursive bool   `json:"recursive,omitempty" jsonschema:"remove a directory with everything in it"`

	at place
}

type makeArgs struct {
	Path string `json:"path" jsonschema:"the directory, relative to the root"`

	at place
}

type treeValue struct {
	Path string `json:"path"`
	From string `json:"from,omitempty"` // of move
	done string
}

func (v treeValue) text() string { return printable(v.Path) + ": " + v.done }

// moves classifies a move. A link changes what other paths mean when it moves, and a directory can contain one: such a
// call is exclusive.
func (w *workspace) moves(in *moveArgs) (plan.Call, error) {
	in.from, in.to = w.findName(in.From), w.findName(in.To)
	if c, outside := w.changesOutside(in.from, in.to); outside {
		return c, nil
	}
	if info, err := w.root.Lstat(in.from.Rel); err == nil && !info.Mode().IsRegular() {
		return plan.Call{}, nil
	}
	if err := cmp.Or(in.from.err, in.to.err); err != nil {
		return plan.Call{}, err
	}
	return w.changes(in.from.Path, in.to.Path)
}

// movable returns what a call moves, or why it cannot be moved.
func (w *workspace) movable(ctx context.Context, from, to place) (fs.FileInfo, error) {
	if err := cmp.Or(from.err, to.err); err != nil {
		return nil, err
	}
	info, err := w.root.Lstat(from.Rel)
	switch {
	case err != nil:
	case from.Rel == "." || strings.HasPrefix(to.Rel, from.Rel+"/"):
		err = errors.New("it cannot be moved into itself")
	default:
		err = w.guardTree(ctx, from.Rel)
	}
	if err != nil {
		return nil, fail(from.Rel, err)
	}
	if info.IsDir() {
		return info, nil
	}
	if err := w.mustFitSpelling(from.given, from.Rel); err != nil {
		return nil, err
	}
	if err := w.mustNameMovedFile(from, to); err != nil {
		return nil, err
	}
	return info, nil
}

// mustHaveRoom returns an error if a move of the file with the info must not replace what is at its
// new path.
func (w *workspace) mustHaveRoom(ctx context.Context, call *tool.Invocation, in *moveArgs, info fs.FileInfo) error {
	from, to := in.from, in.to
	there, err := w.root.Lstat(to.Rel)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case from.Key == to.Key && os.SameFile(info, there): // another spelling of its name
		return nil
	case there.IsDir():
		return errDirectory
	case !in.Overwrite:
		return errExists
	case info.IsDir(): // Windows would replace the file
		return errors.New("it is not a directory, so a directory cannot replace it")
	case os.SameFile(info, there):
		return nil
	case !there.Mode().IsRegular():
		return nil
	case there.Mode().Perm()&0o222 == 0:
		return errReadOnly
	}
	if err := w.mustHave(ctx, to.Rel, w.known("", to.Path)); err != nil {
		return err
	}
	return w.mustBeSeen(ctx, call, to.Path, "")
}

func (w *workspace) move(ctx context.Context, in *moveArgs) (v treeValue, err error) {
	from, to := in.from, in.to
	info, err := w.movable(ctx, from, to)
	if err != nil {
		return v, err
	}
	err = w.rename(ctx, from.Rel, to.Rel, func() error {
		if err := w.mustHaveRoom(ctx, tool.InvocationOf(ctx), in, info); err != nil {
			return err
		}
		there, err := w.root.Lstat(to.Rel)
		if err == nil && from.Key != to.Key && os.SameFile(info, there) {
			return w.root.Remove(to.Rel) // of two hard links of a file, a rename would leave both
		}
		return nil
	})
	if err != nil {
		return v, fail(to.Rel, err)
	}
	w.moveVersions(from.Key, to.Key)
	return treeValue{Path: to.Rel, From: from.Rel, done: "moved from " + printable(from.Rel)}, nil
}

func (w *workspace) removes(in *removeArgs) (plan.Call, error) {
	in.at = w.findName(in.Path)
	if c, outside := w.changesOutside(in.at); outside {
		return c, nil
	}
	return plan.Call{ConcurrencySafe: true, Claims: in.at.Claims(plan.Write)}, in.at.err
}

// removable returns what is at a path, or why a call cannot remove it.
func (w *workspace) removable(ctx context.Context, call *tool.Invocation, p keys.Path, recursive bool) (fs.FileInfo, error) {
	if p.Rel == "." {
		return nil, errors.New("the root itself cannot be removed")
	}
	info, err := w.root.Lstat(p.Rel)
	if err == nil {
		err = w.guardTree(ctx, p.Rel)
	}
	switch {
	case err != nil:
		return nil, err
	case !info.IsDir():
		return info, w.mustBeSeen(ctx, call, p, absent)
	case recursive:
		return info, w.treeMustBeSeen(ctx, call, p.Rel)
	}
	if entries, _ := w.readDir(p.Rel); len(entries) > 0 {
		return nil, syscall.ENOTEMPTY
	}
	return info, nil
}

func (w *workspace) remove(ctx context.Context, in *removeArgs) (v treeValue, err error) {
	p, err := in.at.Path, in.at.err
	if err != nil {
		return v, err
	}
	if err := w.mustFitSpelling(in.Path, p.Rel); err != nil {
		return v, err
	}
	call := tool.InvocationOf(ctx)
	info, err := w.removable(ctx, call, p, in.Recursive)
	recursive := err == nil && in.Recursive && info.IsDir()
	removed := 0
	if recursive { // RemoveAll does not stop when ctx is done or the lease is lost
		removed, err = w.removeFiles(ctx, p.Rel)
	}
	remove := func() error {
		if err := w.mustBeSeen(ctx, call, p, absent); err != nil { // again, now with the lock
			return err
		}
		if err := exec.LeaseError(ctx); err != nil {
			return err
		}
		if recursive {
			return w.root.RemoveAll(p.Rel)
		}
		return w.root.Remove(p.Rel)
	}
	if err == nil { // without the lock, an edit that has checked the file would bring it back
		err = outlastReaders(ctx, func() error { return w.locked(ctx, remove, path.Dir(p.Rel)) })
	}
	if err != nil && removed > 0 {
		effect.Report(ctx) // so that the model reads the error even if a program catches it
		return v, failHalfway(p.Rel, removed, err)
	}
	if err != nil {
		return v, fail(p.Rel, err)
	}
	w.moveVersions(p.Key, "")
	return treeValue{Path: p.Rel, done: "removed"}, nil
}

// removeFiles removes all but the directories below dir. It stops at the first error.
func (w *workspace) removeFiles(ctx context.Context, dir string) (removed int, err error) {
	err = w.walk(ctx, dir, func(rel string, mode fs.FileMode) error {
		err := exec.LeaseError(ctx)
		if err != nil || mode.IsDir() {
			return err
		}
		err = w.root.Remove(rel)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			removed++
		}
		return err
	})
	return removed, err
}

// failHalfway is like [fail], for a call that has already removed files. Their number comes first,
// because the screen and codemode cut the end off a long error.
func failHalfway(rel string, removed int, err error) error {
	if errors.Is(err, errLocked) { // its text says that nothing was changed
		err = errors.New(lockedReason)
	}
	return fmt.Errorf("removed %s, and then failed: %w", count(removed, "file"), fail(rel, err))
}

func (w *workspace) makeDirectory(ctx context.Context, in *makeArgs) (v treeValue, err error) {
	p, err := w.claimed(in.at)
	if err != nil {
		return v, err
	}
	if err := placing.Acquire(ctx, 1); err != nil {
		return v, err
	}
	defer placing.Release(1)
	if err = w.guard(p.Rel); err == nil {
		err = w.root.MkdirAll(p.Rel, 0o777)
	}
	if err != nil {
		return v, fail(p.Rel, err)
	}
	return treeValue{Path: p.Rel, done: "it is a directory now"}, nil
}
