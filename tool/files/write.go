package files

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/charset"
	"github.com/keywave-go/keywave/tool/internal/clip"
	"github.com/keywave-go/keywave/tool/keys"
)

type writeArgs struct {
	Path    string `json:"path" jsonschema:"the file, relative to the root"`
	Content string `json:"content" jsonschema:"all of its new content"`
	Version string `json:"version,omitempty" jsonschema:"refuse unless the file has this version; none: refuse if the file exists"`

	at place
}

type writeValue struct {
	Path     string `json:"path"`
	Size     int    `json:"size"`
	Version  string `json:"version"`
	Created  bool   `json:"created,omitempty"`
	Replaced int    `json:"replaced,omitempty"` // how often edit has found the text
	Unseen   bool   `json:"unseen,omitempty"`   // edit has kept changes that were made since the last read

	Notes []string `json:"notes,omitempty"` // what was converted or lost
}

func (v writeValue) text() string {
	done := "replaced"
	switch {
	case v.Created:
		done = "created"
	case v.Replaced > 0:
		done = count(v.Replaced, "replacement")
	}
	if v.Unseen {
		done += " in a file that has changed since it was read"
	}
	return fmt.Sprintf("%s: %s, %s, version %s", printable(v.Path), done, count(v.Size, "byte"), v.Version) + remarks(v.Notes)
}

// A draft is the content that a call wants to give to a file.
type draft struct {
	known         string // the version that the file must have; empty: any
	before, after []byte
	replaced      int
	texts         editTexts
	movesLines    bool
	unseen        bool // before is not the version that the model has seen
	notes         []string
}

func (d draft) isEdit() bool { return d.replaced > 0 }

// mustApply returns an error if the file is no longer the one for which a draft was made.
func (w *workspace) mustApply(ctx context.Context, call *tool.Invocation, p keys.Path, d draft) error {
	err := w.mustHave(ctx, p.Rel, d.known)
	if err != nil || d.isEdit() {
		return err
	}
	next := versionOf(d.after)
	if err := w.mustBeSeen(ctx, call, p, next); err != nil {
		return err
	}
	return w.mustNotBePartlyRead(ctx, originOf(ctx, call), p, d.known, next)
}

// A drafter is the arguments of write or edit.
type drafter interface {
	draft(ctx context.Context, w *workspace, p keys.Path, by editor) (draft, error)
}

func (w *workspace) write(ctx context.Context, in *writeArgs) (writeValue, error) {
	return w.apply(ctx, in.at, in)
}

func (in *writeArgs) draft(ctx context.Context, w *workspace, p keys.Path, _ editor) (draft, error) {
	d := draft{known: w.known(in.Version, p)}
	if err := mustFit(int64(len(in.Content)), maxFile); err != nil {
		return d, err
	}
	// A file that is missing, too large or unreadable has no format to keep.
	if data, err := w.load(ctx, p.Rel); err == nil {
		d.before = data
	}
	if w.replacesWithGap(p, d.before, in.Content) {
		return d, errGap
	}
	if charset.Binary(d.before) {
		d.after = []byte(in.Content)
		return d, ctx.Err()
	}
	encoding := charset.Detect(d.before)
	old, _ := encoding.Decode(d.before)
	text := charset.EndsOf(old).Apply(in.Content)
	if text != in.Content {
		d.notes = append(d.notes, "its lines still end with CRLF")
	}
	if encoding.BOM != "" {
		text = strings.TrimPrefix(text, "\uFEFF")
	}
	if !utf8.ValidString(old) {
		switch r, foreign := charset.Foreign(text, old); {
		case !foreign:
			text = charset.Unmark(text)
		case strings.ContainsRune(text, utf8.RuneError):
			return d, wouldMix(r)
		default:
			d.notes = append(d.notes, "it was in another encoding and is UTF-8 now")
		}
	}
	d.after = encoding.Encode(text)
	return d, cmp.Or(ctx.Err(), mustFit(int64(len(d.after)), maxFile))
}

var errGap = errors.New("the content lacks its middle, where it has the mark [… N bytes …]: " +
	"write the whole text, or if you do want the mark, add it with edit; " +
	"to get the whole output of a command, " + clip.WholeOutput)

// replacesWithGap reports whether a write would put a cut output in place of a whole file. A program
// does not notice the mark. before is nil if the file cannot be loaded.
func (w *workspace) replacesWithGap(p keys.Path, before []byte, content string) bool {
	if !clip.HasGap(content) {
		return false
	}
	file, _ := w.replaceable(p.Rel) // replace reports an error
	hasData := file != nil && file.Mode().IsRegular() && file.Size() > 0
	old, _ := charset.Detect(before).Decode(before)
	return hasData && !clip.HasGap(old)
}

// apply makes the change of a write or an edit.
func (w *workspace) apply(ctx context.Context, at place, in drafter) (v writeValue, err error) {
	p, err := w.claimed(at)
	if err != nil {
		return v, err
	}
	if err := w.mustNameFile(at.given, p.Rel); err != nil {
		return v, err
	}
	by := editorOf(ctx, tool.InvocationOf(ctx))
	d, err := in.draft(ctx, w, p, by)
	wasProtected := w.isProtected(p.Rel)
	if err == nil {
		v, err = w.replace(ctx, p, d)
	}
	if err != nil {
		return v, fail(p.Rel, err)
	}
	w.seen.Store(p.Key, v.Version)
	if d.isEdit() {
		w.edits.add(p.Key, by, d.known, v.Version, d.texts)
	}
	switch {
	case !d.isEdit():
		w.received.addWritten(p.Key, v.Version, !wasProtected)
	case wasProtected:
		w.received.edit(p.Key, d.known, v.Version)
	default:
		w.received.editUntouched(p.Key, d.known, v.Version)
	}
	w.received.shift(p.Key, d.movesLines)
	return v, nil
}

// replaceable returns the file that a new one may replace at a path, or nil if there is none.
func (w *workspace) replaceable(rel string) (fs.FileInfo, error) {
	if err := w.guard(rel); err != nil {
		return nil, err
	}
	switch old, err := w.root.Lstat(rel); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case old.Mode().Perm()&0o222 == 0: // a rename would replace it all the same
		return nil, errReadOnly
	default:
		return old, mustBeFile(old)
	}
}

// replace puts a new file at a path. Readers see the old content or the new one, never a part.
func (w *workspace) replace(ctx context.Context, p keys.Path, d draft) (v writeValue, err error) {
	rel := p.Rel
	old, err := w.replaceable(rel)
	if err != nil {
		return v, err
	}
	v = writeValue{Path: rel, Size: len(d.after), Version: versionOf(d.after), Replaced: d.replaced, Unseen: d.unseen, Notes: d.notes}
	perm := fs.FileMode(0o600) // until it has the permissions of the old file, nobody else may open it
	if old == nil {
		v.Created, perm = true, 0o666
		d.known = cmp.Or(d.known, absent) // another process can create it meanwhile
	}
	temp := w.temporary(rel)
	file, err := w.root.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, perm)
	if err != nil {
		return v, err
	}
	if _, err = file.Write(d.after); err == nil && old != nil {
		var lost []string
		lost, err = w.inherit(file, rel, old)
		v.Notes = append(v.Notes, lost...)
	}
	if err == nil {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err == nil {
		err = w.rename(ctx, temp, rel, func() error { return w.mustApply(ctx, tool.InvocationOf(ctx), p, d) })
	}
	if err != nil {
		w.root.Remove(temp)
	}
	return v, err
}

// temporary returns a new name in the nearest directory above a path that exists, so that a refused
// call leaves no directories.
func (w *workspace) temporary(rel string) string {
	dir := path.Dir(rel)
	for dir != "." {
		if _, err := w.root.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		dir = path.Dir(dir)
	}
	return path.Join(dir, ".keywave-"+rand.Text()+".tmp")
}

// inherit gives a file the owner, the attributes and the permissions of the one that it replaces,
// and says what is lost. Hard links are: writing in place could leave half of a file, and would
// change paths that the call has not claimed, also outside of the root.
func (w *workspace) inherit(file *os.File, rel string, old fs.FileInfo) (notes []string, err error) {
	perm, lost := keepOwner(file, old)
	if source, err := w.open(rel); err == nil {
		defer source.Close()
		lost = append(lost, keepAttributes(file, source, perm == old.Mode().Perm())...)
	}
	if old.Mode()&(fs.ModeSetuid|fs.ModeSetgid|fs.ModeSticky) != 0 {
		lost = append(lost, "its setuid, setgid or sticky bit")
	}
	if len(lost) > 0 {
		notes = append(notes, "it has lost "+strings.Join(lost, ", "))
	}
	if n := otherLinks(old); n > 0 {
		notes = append(notes, "the old text stays in "+count(n, "other hard link"))
	}
	return notes, file.Chmod(perm)
}
