package files

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unicode/utf8"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

// These bounds keep a result from flooding the model's context. What is left out is marked.
const (
	maxLines   = 2000      // that read returns by default
	maxText    = 128 << 10 // bytes that read returns
	maxLine    = 4 << 10   // bytes of a line in the result of read
	maxRest    = 24 << 10  // bytes of a line that is read from a column
	maxMatch   = 400       // bytes of a line in the result of grep
	maxMatches = 200       // lines that grep returns
	maxNotes   = 3         // files that grep names because it can have missed matches
	maxEntries = 1000      // names that list and glob return
)

// These limits bound the memory and the time of a call.
const (
	maxFile    = 64 << 20 // bytes of a file that is written or edited, and of a line that is searched
	maxStream  = 16 << 30 // bytes of a file that is read or searched
	maxProgram = 8 << 20  // bytes that read returns to a program
	maxPattern = 1 << 20  // bytes of a regular expression
	maxIgnore  = 1 << 20  // bytes of an ignore file
	maxRule    = 4 << 10  // bytes of a line in it

	maxGlob         = 1000 // bytes of a glob
	maxAlternatives = 1024 // patterns that its braces stand for
)

// An Option is an option of [New].
type Option func(*workspace)

// AllowGit lets the tools change git repositories, see the package documentation.
func AllowGit() Option { return func(w *workspace) { w.allowGit = true } }

// A workspace is a directory and what is known of it.
type workspace struct {
	root     *keys.Root
	allowGit bool
	seen     sync.Map // from the key of a file to the version that was last read or written here
	excludes sync.Map // from the top of a repository to the paths of its exclude files
	edits    ownEdits

	protectedSince atomic.Pointer[time.Time] // see [Workspace.ProtectUnseen]; nil: it is off
	received       receipts
	confirmSeen    func(call *tool.Invocation, text string) error // can be nil
}

// New returns the tools for a directory. They need the root until their last call has ended. Give each agent tools of its
// own, because they remember which version of a file it has seen.
func New(root *keys.Root, opts ...Option) ([]*tool.Tool, error) {
	return NewWorkspace(root, opts...).Tools()
}

// A Workspace has the tools of one agent. It is for hosts that resume sessions or show changes
// before they are made; others need only [New]. It is safe for concurrent use.
type Workspace struct{ w workspace }

// NewWorkspace returns a workspace in which the agent has seen no file yet.
func NewWorkspace(root *keys.Root, opts ...Option) *Workspace {
	ws := &Workspace{workspace{root: root}}
	for _, opt := range opts {
		opt(&ws.w)
	}
	return ws
}

// Tools returns the tools, as [New] does.
func (ws *Workspace) Tools() ([]*tool.Tool, error) {
	w := &ws.w
	if base, err := w.root.Follow("."); err == nil && base.Rel != "." {
		return nil, errors.New("the file tools need a root from keys.OpenRoot, not one from Root.At")
	}
	var tools []*tool.Tool
	var errs error
	add := func(t *tool.Tool, err error) { tools, errs = append(tools, t), errors.Join(errs, err) }
	add(define("read", "Read a text file, or some of its lines. The result has the version of the file. Long files and long lines are cut, except in a program.",
		func(in *readArgs) (plan.Call, error) { return w.find(&in.at, in.Path, plan.Read) }, w.read))
	add(define("write", "Create a file, with any missing directories, or replace all of its content.",
		func(in *writeArgs) (plan.Call, error) { return w.find(&in.at, in.Path, plan.Write) }, w.write))
	add(define("edit", "Replace an exact piece of text in a file. The text must be there exactly once, unless replace_all is set.",
		func(in *editArgs) (plan.Call, error) { return w.find(&in.at, in.Path, plan.Write) }, w.edit))
	add(define("list", "List a directory: names, sizes of files, a slash after directories.",
		func(in *listArgs) (plan.Call, error) { return w.find(&in.at, orRoot(in.Path), plan.Read) }, w.list))
	add(define("grep", "Search a file, or all text files below a directory, line by line for a regular expression (RE2). Skips what .gitignore ignores.",
		w.greps, w.grep))
	add(define("glob", "Find files and directories below a directory by a pattern: * and ? within a name, ** across directories, {a,b}. Skips what .gitignore ignores.",
		w.globs, w.glob))
	add(define("move", "Move or rename a file or directory. Missing directories on the way to its new place are created.", w.moves, w.move))
	add(define("remove", "Remove a file, a symbolic link itself, or a directory.", w.removes, w.remove))
	add(define("make_directory", "Make a directory, and those missing above it, unless it is there.",
		func(in *makeArgs) (plan.Call, error) { return w.find(&in.at, in.Path, plan.Write) }, w.makeDirectory))
	return tools, errs
}

// define returns a tool whose results have a text for the model and a value for programs.
func define[In any, Out interface{ text() string }](
	name, description string, classify func(*In) (plan.Call, error), run func(context.Context, *In) (Out, error),
) (*tool.Tool, error) {
	spec := tool.Spec[*In, Out]{
		Name: name, Description: description, Classify: classify, Run: run,
		ReadOnly: slices.Contains([]string{"read", "list", "grep", "glob"}, name),
		Render:   func(_ *In, out Out) []tool.Block { return []tool.Block{{Text: out.text()}} },
	}
	if read, ok := any(&spec).(*tool.Spec[*readArgs, readValue]); ok {
		read.Shorten = shortenRead
	}
	return tool.New(spec)
}

// A place is the file or directory that a path of a call leads to. It is found when the call is classified, so that the body uses
// what the call has claimed.
type place struct {
	keys.Path
	given string // the path as the call spells it
	err   error
}

// find classifies a call that uses a path.
func (w *workspace) find(at *place, path string, access plan.Access) (plan.Call, error) {
	at.given = path
	at.Path, at.err = w.root.Follow(path)
	if access == plan.Write {
		if at.err == nil {
			return w.changes(at.Path)
		}
		if c, outside := w.changesOutside(*at); outside {
			return c, nil
		}
	}
	if at.err != nil && w.staysOutside(*at) {
		return plan.Free(), nil // the body only returns at.err, so it need not run alone
	}
	return plan.Call{ConcurrencySafe: true, Claims: at.Claims(access)}, at.err
}

// findName returns the place of a path without following a link at its end.
func (w *workspace) findName(path string) place {
	p, err := w.root.NoFollow(path)
	return place{Path: p, given: path, err: err}
}

// changesOutside classifies a change that will fail because one of its paths stays outside of the
// root, and reports whether that is so. If such a call ran alone, its failure would skip all later
// changes of the message. It claims its paths inside, so that a later removal of those is skipped.
func (w *workspace) changesOutside(places ...place) (c plan.Call, outside bool) {
	c.ConcurrencySafe = true
	for _, at := range places {
		switch {
		case at.err == nil:
			c.Claims = append(c.Claims, at.Claims(plan.Write)...)
		case w.staysOutside(at):
			// No file has this key. It makes the call a change, whose failure skips a later command.
			key := "outside/" + strings.TrimLeft(at.given, "/")
			c.Claims = append(c.Claims, plan.Claim{Key: key, Access: plan.Write})
			outside = true
		default:
			return plan.Call{}, false
		}
	}
	return c, outside
}

// staysOutside reports whether a path has failed because it is spelled as one outside of the root.
// Unlike with a link that leads out, no safe call can change that.
func (w *workspace) staysOutside(at place) bool {
	path := at.given
	if first, _, _ := strings.Cut(filepath.ToSlash(path), "/"); first == "~" {
		return true
	}
	if filepath.IsAbs(path) {
		path, _ = filepath.Rel(w.root.Name(), path) // empty for another drive
	}
	return errors.Is(at.err, keys.ErrOutside) && !filepath.IsLocal(path)
}

// changes classifies a call that creates, replaces or moves what is at the paths. With a file that
// has several hard links it runs alone: a result says how many there are, and their paths are not
// known.
func (w *workspace) changes(paths ...keys.Path) (plan.Call, error) {
	c := plan.Call{ConcurrencySafe: true}
	for _, p := range paths {
		if info, err := w.root.Lstat(p.Rel); err == nil && otherLinks(info) > 0 {
			return plan.Call{}, nil
		}
		guarded, err := w.guardClaims(p.Rel)
		if err != nil {
			return plan.Call{}, err
		}
		c.Claims = slices.Concat(c.Claims, p.Claims(plan.Write), guarded)
	}
	return c, nil
}

// claimed returns the place that a call has claimed, for its body.
func (w *workspace) claimed(at place) (keys.Path, error) {
	if at.err != nil {
		return at.Path, at.err
	}
	if err := w.mustHaveNoLinks(at.Rel); err != nil {
		return at.Path, fail(at.Rel, err)
	}
	return at.Path, nil
}

// mustHaveNoLinks returns an error if there is a link at a path or on the way. There was none when the call was classified, so
// the path now leads to something that the call has not claimed.
func (w *workspace) mustHaveNoLinks(rel string) error {
	for ; rel != "."; rel = path.Dir(rel) {
		if info, err := w.root.Lstat(rel); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return errLink
		}
	}
	return nil
}

func orRoot(path string) string {
	if path == "" {
		return "."
	}
	return path
}

// fail returns the error of a call, without the paths that the system names.
func fail(rel string, err error) error {
	var inPath *fs.PathError
	var inLink *os.LinkError
	switch {
	case errors.As(err, &inPath):
		err = inPath.Err
	case errors.As(err, &inLink):
		err = inLink.Err
	}
	return fmt.Errorf("%s: %w", printable(rel), explainMount(err))
}

// explainMount adds a way out to the errors that mounts cause, which are common in containers. The
// advice names cat, because sed -i and mv replace a file, and fail as the tools do.
func explainMount(err error) error {
	switch {
	case errors.Is(err, syscall.EBUSY):
		return fmt.Errorf("%w: the call affects a mount point, which cannot be moved, removed or "+
			"replaced; to change a mounted file in place, unless it is read-only, "+
			"write its new text to another file, and run cat OTHER > FILE", err)
	case errors.Is(err, syscall.EXDEV):
		return fmt.Errorf("%w: this tool cannot move to another file system or mount, "+
			"but the command mv can", err)
	}
	return err
}

var (
	errDirectory = errors.New("it is a directory")
	errNotFile   = errors.New("it is not a regular file")
	errNotText   = errors.New("it is not text")
	errTooLarge  = errors.New("it is too large")
	errNoBOM     = errors.New("it looks like UTF-16 without a BOM: convert it to UTF-8 first")
	errReadOnly  = errors.New("it is read-only")
	errExists    = errors.New("it exists already")
	errLink      = errors.New("it, or a directory above it, was replaced by a link: call the tool again")
)

// printable quotes a name that would spoil a line. Spaces and joiners belong to ordinary names.
func printable(name string) string {
	if !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !strconv.IsGraphic(r) && r != '\u200c' && r != '\u200d' }) {
		return strconv.Quote(name)
	}
	return name
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// remarks returns notes as the end of the first line of a result.
func remarks(notes []string) string { return strings.Join(append([]string{""}, notes...), "; ") }

// open opens what is at a path. It does not wait for the other end of a pipe, which can take the place of a file at any time.
func (w *workspace) open(rel string) (*os.File, error) {
	return w.root.OpenFile(rel, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// openFile opens a regular file of at most limit bytes.
func (w *workspace) openFile(rel string, limit int64) (file *os.File, size int64, err error) {
	info, err := w.root.Lstat(rel)
	if err == nil {
		err = mustBeFile(info)
	}
	if err == nil {
		file, err = w.open(rel)
	}
	if err != nil {
		return nil, 0, err
	}
	if info, err = file.Stat(); err == nil {
		err = cmp.Or(mustBeFile(info), mustFit(info.Size(), limit))
	}
	if err != nil {
		file.Close()
		return nil, 0, err
	}
	return file, info.Size(), nil
}

// load reads a regular file.
func (w *workspace) load(ctx context.Context, rel string) ([]byte, error) {
	file, size, err := w.openFile(rel, maxFile)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	size, err = data.ReadFrom(io.LimitReader(&reader{ctx, file}, maxFile+1))
	return data.Bytes(), cmp.Or(err, mustFit(size, maxFile))
}

func mustFit(size, limit int64) error {
	if size > limit {
		return fmt.Errorf("%w: the limit is %d MiB", errTooLarge, limit>>20)
	}
	return nil
}

func mustBeFile(info fs.FileInfo) error {
	switch {
	case info.IsDir():
		return errDirectory
	case !info.Mode().IsRegular():
		return errNotFile
	}
	return nil
}

// A reader stops when its context is done.
type reader struct {
	ctx context.Context
	r   io.Reader
}

func (r *reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.r.Read(p)
}

// readDir returns the entries of a directory, sorted by name. The [fs.FS] of a root refuses names that are not UTF-8.
func (w *workspace) readDir(rel string) ([]fs.DirEntry, error) {
	dir, err := w.open(rel)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	slices.SortFunc(entries, byName)
	return entries, err
}

func byName(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) }
