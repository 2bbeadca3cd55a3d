package files

import (
	"fmt"
	"strings"
)

// unsearched is where a search has not looked, to explain an empty result.
type unsearched struct{ ignored, links pathSample }

func (u *unsearched) notes() (notes []string) {
	if u.ignored.total > 0 {
		const format = "skipped %s that git ignores (%s): set ignored to search there too"
		notes = append(notes, fmt.Sprintf(format, count(u.ignored.total, "path"), u.ignored.names()))
	}
	if u.links.total > 0 {
		const format = "did not follow %s (%s): pass a link as path to search there"
		notes = append(notes, fmt.Sprintf(format, count(u.links.total, "link"), u.links.names()))
	}
	return notes
}

// A pathSample counts paths, and keeps the first few.
type pathSample struct {
	total int
	first []string
}

func (p *pathSample) add(n node) {
	p.total++
	if n.mode.IsDir() {
		n.rel += "/"
	}
	if len(p.first) < maxNotes {
		p.first = append(p.first, printable(n.rel))
	}
}

func (p *pathSample) names() string {
	names := strings.Join(p.first, ", ")
	if p.total > len(p.first) {
		names += ", …"
	}
	return names
}
