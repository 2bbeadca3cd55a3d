package files

import (
	"bytes"
	"context"
	"fmt"

	"github.com/keywave-go/keywave/tool/keys"
)

// mustNotBePartlyRead returns an error if a write may take a page for the whole file. The size of
// the new text cannot tell, because the model may have added more than it has missed.
func (w *workspace) mustNotBePartlyRead(ctx context.Context, write origin, p keys.Path, version, next string) error {
	if w.protectedSince.Load() == nil || version == next {
		return nil
	}
	gap, expectedLines, isPartlyRead := w.received.gapIn(p.Key, version, write)
	if !isPartlyRead {
		return nil
	}

	// An edit since the last read can have moved the gap, so the advice must fit the present text.
	var now ruler
	_, _, _ = w.scan(ctx, p, &now) // if this fails, the advised read will tell the model why
	from := fmt.Sprintf("offset %d", gap.line)
	switch {
	case now.lines != expectedLines: // the next read will discard the earlier pages
		from = "offset 1"
	case gap.column > 1:
		from += fmt.Sprintf(", column %d", gap.column)
	}
	removal := ""
	if now.size > maxText { // a shorter file is not worth that price
		removal = "; only if you mean to discard the rest, remove the file before you write, " +
			"which also loses its permissions, encoding and line ends"
	}
	return fmt.Errorf("you have read only a part of it as it is now, and a write would lose the rest: "+
		"use edit, or first read on from %s; write again when you have seen all of it%s", from, removal)
}

// A ruler is an io.Writer that measures a text without keeping it.
type ruler struct {
	size   int64
	lines  int
	inLine bool // the last line has not ended
}

func (r *ruler) Write(data []byte) (int, error) {
	for part := range bytes.Lines(data) {
		if !r.inLine {
			r.lines++
		}
		r.inLine = part[len(part)-1] != '\n'
	}
	r.size += int64(len(data))
	return len(data), nil
}
