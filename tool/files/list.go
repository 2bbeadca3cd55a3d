package files

import (
	"context"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
)

type listArgs struct {
	Path string `json:"path,omitempty" jsonschema:"the directory, relative to the root; the root itself by default"`

	at place
}

type listValue struct {
	Path    string  `json:"path"`
	Entries []entry `json:"entries"`
	More    int     `json:"more,omitempty"` // entries that are left out

	LeftOut string `json:"leftOut,omitempty" jsonschema:"set if there are more than 1000 entries: you get only the first 1000"`
}

const entriesLeftOut = "The entries after the first 1000 are missing. To get all, call glob with this path, " +
	"ignored: true, and patterns that divide the names, such as [a-m]* and [!a-m]*, until no result has leftOut."

type entry struct {
	Name   string `json:"name"`
	Kind   string `json:"kind"` // file, directory, link or other
	Size   int64  `json:"size,omitempty"`
	Target string `json:"target,omitempty"` // of a link that stays in the root
}

func (v listValue) text() string {
	text := fmt.Sprintf("%s: %s", printable(v.Path), count(len(v.Entries)+v.More, "name"))
	if v.More > 0 {
		text += fmt.Sprintf(", the first %d of them", len(v.Entries))
	}
	for _, e := range v.Entries {
		text += "\n" + printable(e.Name)
		switch {
		case e.Kind == "directory":
			text += "/"
		case e.Kind == "file":
			text += "  " + count(int(e.Size), "byte")
		case e.Target != "":
			text += " -> " + printable(e.Target)
		default:
			text += " (" + e.Kind + ")"
		}
	}
	return text
}

func (w *workspace) list(ctx context.Context, in *listArgs) (v listValue, err error) {
	p, err := w.claimed(in.at)
	if err != nil {
		return v, err
	}
	entries, err := w.readDir(p.Rel)
	if err != nil {
		return v, fail(p.Rel, err)
	}
	v = listValue{Path: p.Rel, Entries: []entry{}, More: max(0, len(entries)-maxEntries)}
	if v.More > 0 {
		v.LeftOut = entriesLeftOut
	}
	for _, e := range entries[:len(entries)-v.More] {
		if err := ctx.Err(); err != nil {
			return v, err
		}
		x, name := entry{Name: e.Name(), Kind: kind(e.Type())}, path.Join(p.Rel, e.Name())
		switch x.Kind {
		case "file":
			if info, err := w.root.Lstat(name); err == nil {
				x.Size = info.Size()
			}
		case "link":
			if target, err := w.root.Readlink(name); err == nil && !filepath.IsAbs(target) && filepath.IsLocal(filepath.Join(p.Rel, target)) {
				x.Target = target
			}
		}
		v.Entries = append(v.Entries, x)
	}
	return v, nil
}

func kind(mode fs.FileMode) string {
	switch {
	case mode.IsRegular():
		return "file"
	case mode.IsDir():
		return "directory"
	case mode&fs.ModeSymlink != 0:
		return "link"
	}
	return "other"
}
