package files

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path"
	"syscall"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/charset"
)

// A Change is what a call would do to a file.
type Change struct {
	Path             string // relative to the root, without links
	Created, Removed bool

	// Before and After are the whole text, decoded as read shows it. For a file that is binary, too
	// large or unreadable, they are one line in brackets that says so.
	Before, After string
}

// Preview returns what a call would change if it ran now: a write, an edit, the removal of a file,
// or a move that replaces a file. For other calls, it returns nil. An error is one that the call
// would fail with; of a reading call, only the paths are checked. Preview changes nothing,
// and does not count as reading the file.
//
// If a message pauses between two edits that name one version, the second fails after its approval,
// although it has had a preview. To avoid that, use [tool.AskFirst], and give all answers together.
//
// In a [tool.Async], pass the context that Policy or Approve was given. With any other, Preview
// cannot tell that the model has not got the result of a read yet, or which edits belong to one
// message, although the call itself can.
func (ws *Workspace) Preview(ctx context.Context, call *tool.Invocation) (*Change, error) {
	switch call.Call.Name {
	case "write":
		return preview(call, func(in *writeArgs) (*Change, error) { return ws.w.previewDraft(ctx, call, in.Path, in) })
	case "edit":
		return preview(call, func(in *editArgs) (*Change, error) { return ws.w.previewDraft(ctx, call, in.Path, in) })
	case "remove":
		return preview(call, func(in *removeArgs) (*Change, error) { return ws.w.previewRemove(ctx, call, in) })
	case "move":
		return preview(call, func(in *moveArgs) (*Change, error) { return ws.w.previewMove(ctx, call, in) })
	case "make_directory":
		return preview(call, func(in *makeArgs) (*Change, error) { return nil, ws.w.checkDirectory(in.Path) })
	case "read":
		return previewPaths(call, func(in *readArgs) (plan.Call, error) { return ws.w.root.Reads(in.Path) })
	case "list":
		return previewPaths(call, func(in *listArgs) (plan.Call, error) { return ws.w.root.Reads(orRoot(in.Path)) })
	case "grep":
		return preview(call, func(in *grepArgs) (*Change, error) {
			_, err := ws.w.greps(in)
			return nil, cmp.Or(in.at.err, in.selection.base.err, err)
		})
	case "glob":
		return preview(call, func(in *globArgs) (*Change, error) {
			_, err := ws.w.globs(in)
			return nil, cmp.Or(in.at.err, in.selection.base.err, err)
		})
	}
	return nil, nil
}

func preview[In any](call *tool.Invocation, of func(*In) (*Change, error)) (*Change, error) {
	var in In
	if err := json.Unmarshal(call.Arguments, &in); err != nil {
		return nil, err
	}
	return of(&in)
}

// previewPaths returns the error of a reading call whose paths cannot be followed.
func previewPaths[In any](call *tool.Invocation, classify func(*In) (plan.Call, error)) (*Change, error) {
	return preview(call, func(in *In) (*Change, error) {
		_, err := classify(in)
		return nil, err
	})
}

// checkDirectory returns why a directory cannot be made.
func (w *workspace) checkDirectory(dir string) error {
	p, err := w.root.Follow(dir)
	if err != nil {
		return err
	}
	if err := w.guard(p.Rel); err != nil {
		return fail(p.Rel, err)
	}
	if info, err := w.root.Lstat(p.Rel); err == nil && !info.IsDir() {
		return fail(p.Rel, syscall.EEXIST)
	}
	for above := path.Dir(p.Rel); above != "."; above = path.Dir(above) {
		if info, err := w.root.Lstat(above); err == nil && !info.IsDir() {
			return fail(p.Rel, syscall.ENOTDIR)
		}
	}
	return nil
}

func (w *workspace) previewDraft(ctx context.Context, call *tool.Invocation, path string, in drafter) (*Change, error) {
	p, err := w.root.Follow(path)
	if err != nil {
		return nil, err
	}
	if err := w.mustNameFile(path, p.Rel); err != nil {
		return nil, err
	}
	d, err := in.draft(ctx, w, p, editorOf(ctx, call))
	if err != nil {
		return nil, fail(p.Rel, err)
	}
	old, err := w.replaceable(p.Rel)
	if err == nil {
		err = w.mustApply(ctx, call, p, d)
	}
	if err != nil {
		return nil, fail(p.Rel, err)
	}
	c := &Change{Path: p.Rel, Created: old == nil, Before: shown(d.before, nil), After: shown(d.after, nil)}
	if old != nil && d.before == nil { // it could not be loaded
		c.Before = shown(w.load(ctx, p.Rel))
	}
	return c, nil
}

func (w *workspace) previewRemove(ctx context.Context, call *tool.Invocation, in *removeArgs) (*Change, error) {
	p, err := w.root.NoFollow(in.Path)
	if err != nil {
		return nil, err
	}
	if err := w.mustFitSpelling(in.Path, p.Rel); err != nil {
		return nil, err
	}
	info, err := w.removable(ctx, call, p, in.Recursive)
	if err != nil {
		return nil, fail(p.Rel, err)
	}
	if !info.Mode().IsRegular() {
		return nil, nil
	}
	return &Change{Path: p.Rel, Removed: true, Before: shown(w.load(ctx, p.Rel))}, ctx.Err()
}

func (w *workspace) previewMove(ctx context.Context, call *tool.Invocation, in *moveArgs) (*Change, error) {
	if _, err := w.moves(in); err != nil {
		return nil, err
	}
	info, err := w.movable(ctx, in.from, in.to)
	if err != nil {
		return nil, err
	}
	to := in.to.Rel
	err = w.guard(to)
	if err == nil {
		err = w.mustHaveRoom(ctx, call, in, info)
	}
	if err != nil {
		return nil, fail(to, err)
	}
	there, err := w.root.Lstat(to)
	if err != nil || !in.Overwrite || !there.Mode().IsRegular() { // no file is replaced
		return nil, nil
	}
	change := &Change{Path: to, Before: shown(w.load(ctx, to)), Removed: !info.Mode().IsRegular()}
	if !change.Removed { // otherwise, a link takes the place of the file
		change.After = shown(w.load(ctx, in.from.Rel))
	}
	return change, ctx.Err()
}

// shown returns the text of a file that was loaded.
func shown(data []byte, err error) string {
	switch {
	case err != nil:
		return fmt.Sprintf("[%v]\n", fail("not shown", err))
	case charset.Binary(data):
		return fmt.Sprintf("[not text: %s, version %s]\n", count(len(data), "byte"), versionOf(data))
	}
	text, _ := charset.Detect(data).Decode(data)
	return charset.Mark(text)
}
