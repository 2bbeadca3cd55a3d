package files

import (
	"context"
	"errors"
	"fmt"

	"github.com/keywave-go/keywave/plan"
)

type globArgs struct {
	Pattern string `json:"pattern" jsonschema:"such as **/*.go"`
	Path    string `json:"path,omitempty" jsonschema:"the directory to search, relative to the root; the root itself by default"`
	Ignored bool   `json:"ignored,omitempty" jsonschema:"also find what .gitignore ignores"`

	at        place
	selection selection
}

type globValue struct {
	Path    string   `json:"path"`
	Paths   []string `json:"paths"`             // relative to the root, with a slash after directories
	More    bool     `json:"more,omitempty"`    // there are more paths
	Skipped int      `json:"skipped,omitempty"` // directories that are not readable
	Notes   []string `json:"notes,omitempty"`   // why something may be missing

	LeftOut string `json:"leftOut,omitempty" jsonschema:"set if more than 1000 paths match: you get only the first 1000"`
}

const pathsLeftOut = "The paths after the first 1000 are missing. To get all, search in parts, " +
	"with a narrower path or pattern, until no result has leftOut."

func (v globValue) text() string {
	text := found(v.Path, count(len(v.Paths), "path"), v.More, v.Skipped) + remarks(v.Notes)
	for _, path := range v.Paths {
		text += "\n" + printable(path)
	}
	return text
}

func found(rel, what string, more bool, skipped int) string {
	text := printable(rel) + ": " + what
	if more {
		text += "; there are more: use a narrower pattern or path"
	}
	if skipped > 0 {
		text += fmt.Sprintf("; skipped %d that are not text, too large or not readable", skipped)
	}
	return text
}

// errEnough ends a search.
var errEnough = errors.New("the result is full")

func (w *workspace) globs(in *globArgs) (plan.Call, error) {
	in.selection = parseGlob(in.Pattern)
	return w.selects(&in.at, in.Path, &in.selection, in.Ignored)
}

func (w *workspace) glob(ctx context.Context, in *globArgs) (v globValue, err error) {
	v = globValue{Path: in.at.Rel, Paths: []string{}}
	add := func(n node) error {
		if len(v.Paths) == maxEntries {
			v.LeftOut = pathsLeftOut
			return errEnough
		}
		if n.mode.IsDir() {
			n.rel += "/"
		}
		v.Paths = append(v.Paths, n.rel)
		return nil
	}
	unread := func(string, error) { v.Skipped++ }
	var left unsearched
	err = in.selection.walk(ctx, in.at, walker{
		workspace: w, all: in.Ignored, visit: add, unread: unread,
		ignored: left.ignored.add, link: left.links.add,
	})
	if v.More = errors.Is(err, errEnough); v.More || err == nil {
		v.Notes, err = in.selection.doubts(len(v.Paths) == 0)
	}
	if len(v.Paths) == 0 {
		v.Notes = append(left.notes(), v.Notes...)
	}
	return v, err
}
