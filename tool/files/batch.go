package files

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/keywave-go/keywave/tool/internal/charset"
	"github.com/keywave-go/keywave/tool/internal/search"
)

// findings is the result of searching some files.
type findings struct {
	matches        []match
	files, skipped int
	notes          []string
	unsearched     unsearched // by the walk, so only in the findings of all files
}

func (f *findings) full() bool { return len(f.matches) > maxMatches }

func (f *findings) add(next findings) {
	f.matches = append(f.matches, next.matches...)
	f.files, f.skipped = f.files+next.files, f.skipped+next.skipped
	f.notes = append(f.notes, next.notes...)
	f.notes = f.notes[:min(len(f.notes), maxNotes)]
}

func (f *findings) skip(rel string, err error) {
	if f.skipped++; err != errNotText { // nobody misses those
		f.notes = append(f.notes, fail(rel, err).Error())
	}
}

// A batch has files of one directory for a worker. Handing them over one by one would take longer
// than searching them.
type batch struct {
	dir   directory // is closed by the worker
	paths []string
	findings
	done chan struct{}
}

const (
	batchSize  = 32
	maxBatches = 32 // that are not merged yet; each can have a directory open
	maxWorkers = 16
)

// A dealer deals the files of a walk out in batches, and merges their findings in the order of the
// walk. So the result does not depend on timing, nor on the number of workers.
type dealer struct {
	work    chan *batch
	next    *batch    // is being filled
	from    directory // of the walk, that has the files of next
	pending []*batch
	all     findings
}

// searchFiles searches on all cores, until the result is full.
func (w *workspace) searchFiles(ctx context.Context, in *grepArgs, p *search.Pattern) (findings, error) {
	d := dealer{work: make(chan *batch, maxBatches)}
	beyondASCII := strings.ContainsFunc(in.Pattern, func(r rune) bool { return r >= utf8.RuneSelf && r != utf8.RuneError })
	var workers sync.WaitGroup
	defer workers.Wait()
	defer close(d.work)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for range min(runtime.GOMAXPROCS(0), maxWorkers) {
		workers.Go(func() { (&worker{pattern: p, beyondASCII: beyondASCII}).run(ctx, d.work) })
	}
	left := &d.all.unsearched
	err := in.selection.walk(ctx, in.at, walker{
		workspace: w, all: in.Ignored, visit: d.visit, unread: d.unread,
		ignored: left.ignored.add, link: left.links.add,
	})
	d.deal()
	if err != nil && !errors.Is(err, errEnough) {
		return findings{}, err
	}
	d.merge(0)
	return d.all, ctx.Err()
}

func (d *dealer) visit(n node) error {
	if !n.mode.IsRegular() {
		return nil
	}
	if d.next == nil || n.in != d.from || len(d.next.paths) == batchSize {
		if d.deal(); len(d.pending) >= maxBatches {
			d.merge(maxBatches / 2)
		}
		if d.all.full() {
			return errEnough
		}
		dir, err := n.in.sub(".")
		if err != nil {
			d.unread(n.rel, err)
			return nil
		}
		d.next, d.from = &batch{dir: dir, done: make(chan struct{})}, n.in
	}
	d.next.paths = append(d.next.paths, n.rel)
	return nil
}

func (d *dealer) unread(rel string, err error) {
	var f findings
	f.skip(rel, err)
	d.all.add(f)
}

func (d *dealer) deal() {
	if d.next != nil {
		d.work <- d.next
		d.pending, d.next = append(d.pending, d.next), nil
	}
}

// merge waits for the oldest batches, until only some are left or the result is full.
func (d *dealer) merge(left int) {
	for len(d.pending) > left && !d.all.full() {
		<-d.pending[0].done
		d.all.add(d.pending[0].findings)
		d.pending = slices.Delete(d.pending, 0, 1)
	}
}

type worker struct {
	pattern     *search.Pattern
	beyondASCII bool // the pattern has characters that a legacy encoding stores as other bytes
	searcher    *search.Searcher
	raw         *bufio.Reader
}

func (w *worker) run(ctx context.Context, work <-chan *batch) {
	for b := range work {
		if w.searcher == nil { // a small search does not reach all workers
			w.searcher, w.raw = search.NewSearcher(w.pattern, maxFile), bufio.NewReaderSize(nil, charset.Sample)
		}
		for _, rel := range b.paths {
			if b.full() || ctx.Err() != nil {
				break
			}
			b.files++
			if err := w.search(ctx, b, rel); err != nil && err != errEnough {
				b.skip(rel, err)
			}
		}
		b.dir.close()
		close(b.done)
	}
}

func (w *worker) search(ctx context.Context, b *batch, rel string) error {
	file, size, err := b.dir.open(path.Base(rel))
	if err != nil {
		return err
	}
	defer file.Close()
	if err := mustFit(size, maxStream); err != nil {
		return err
	}
	// The size saves the read that finds the end. Files of virtual file systems report none.
	w.raw.Reset(io.LimitReader(file, cmp.Or(size, maxFile)))
	text, err := decode(w.raw)
	if err != nil {
		return err
	}
	if why := w.caveat(); why != "" && text == io.Reader(w.raw) { // the bytes are not decoded
		b.notes = append(b.notes, printable(rel)+": "+why)
	}
	return w.searcher.Search(ctx, text, func(m search.Match) error {
		if b.matches = append(b.matches, match{rel, m.Line, excerpt(m)}); b.full() {
			return errEnough
		}
		return nil
	})
}

// caveat says why matches can be missed in a file, as far as its start shows.
func (w *worker) caveat() string {
	start, _ := w.raw.Peek(w.raw.Buffered())
	// The sample lacks the BOM, and can end within a character.
	start = start[:boundary(start, charset.Sample-charset.MaxBOM-utf8.UTFMax)]
	switch {
	case w.beyondASCII && !utf8.Valid(start):
		return "it is not UTF-8, so write . for characters outside of ASCII"
	case bytes.IndexByte(start, '\n') < 0 && charset.OnlyCR(string(start)):
		return onlyCR
	}
	return ""
}
