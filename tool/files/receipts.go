package files

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/asynccall"
)

// receipts records what the model has received of each file, for [Workspace.ProtectUnseen]. That
// is less than the tools have read: a result can still be on its way, or have only some lines.
type receipts struct {
	mu    sync.Mutex
	byKey map[string]*receipt
}

// A receipt has the parts of one version of a file that were sent to the model.
type receipt struct {
	version string
	lines   int
	parts   []sentText // sorted by their starts

	own     bool // in this session, only these tools have changed the file
	shifted bool // more parts were sent, but an edit may have moved their text since
}

// unknownLines stands for the number of a file's lines until the next read counts them. No parts can
// cover that many, so the file does not count as read.
const unknownLines = math.MaxInt

// sentText is a part of a file without gaps. It ends before to.
type sentText struct {
	from, to textPosition
	read     origin // empty: it has arrived
}

// cutsLine reports whether the part begins or ends within a line.
func (t sentText) cutsLine() bool { return t.from.column > 1 || t.to.column > 1 }

type textPosition struct{ line, column int }

func startOfLine(line int) textPosition { return textPosition{line, 1} }

func (p textPosition) compare(other textPosition) int {
	return cmp.Or(p.line-other.line, p.column-other.column)
}

// partsOf returns the text that a read shows, which has a gap after each line that is cut.
func partsOf(v readValue, read origin) (parts []sentText) {
	from := textPosition{v.From, max(v.Column, 1)}
	for _, cut := range v.Long {
		if cut.Line <= v.To {
			parts = append(parts, sentText{from, textPosition{cut.Line, cut.Column}, read})
			from = startOfLine(cut.Line + 1)
		}
	}
	return append(parts, sentText{from, startOfLine(v.To + 1), read})
}

// An origin identifies a call. It is no [tool.Invocation], which would keep the arguments alive.
type origin struct {
	path  []callPosition  // first a call of the model, then the call that this one has made, and so on
	async *asynccall.Call // nil unless it belongs to a [tool.Async]
}

type callPosition struct {
	submission uint64
	index      int
}

func originOf(ctx context.Context, call *tool.Invocation) origin {
	return origin{pathTo(call), asynccall.Of(ctx)}
}

func pathTo(call *tool.Invocation) []callPosition {
	if call == nil {
		return nil
	}
	return append(pathTo(call.Parent), callPosition{call.Submission, call.Index})
}

// unknownTo reports whether another call was made before the result of o had arrived.
func (o origin) unknownTo(other origin) bool {
	return o.madeWith(other) || o.async.UnreadBy(other.async)
}

// madeWith reports whether two calls, or the programs that have made them, were submitted together.
// The author of one cannot have known the result of the other.
func (o origin) madeWith(other origin) bool {
	for i := range min(len(o.path), len(other.path)) {
		if o.path[i] != other.path[i] {
			return o.path[i].submission == other.path[i].submission
		}
	}
	return false
}

// isWholeFor reports whether all lines had arrived when a call was made.
func (r *receipt) isWholeFor(call origin) bool { return r.firstGapFor(call).line > r.lines }

// firstGapFor returns the start of the first text that had not arrived when a call was made.
func (r *receipt) firstGapFor(call origin) textPosition {
	end := startOfLine(1)
	for _, part := range r.parts {
		continues := part.from.compare(end) <= 0 && part.to.compare(end) > 0
		if continues && !part.read.unknownTo(call) {
			end = part.to
		}
	}
	return end
}

func (r *receipt) add(v readValue, read origin) {
	r.parts = append(r.parts, partsOf(v, read)...)
	slices.SortFunc(r.parts, func(a, b sentText) int { return a.from.compare(b.from) })
}

// mayDestroy reports whether a call may destroy a version of a file. It may if only these tools have
// changed the file, or if all of it had arrived when the call was made.
func (s *receipts) mayDestroy(key, version string, call origin) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	return r != nil && r.version == version && (r.own || r.isWholeFor(call))
}

// gapIn returns the first gap in a version of which only a part had arrived when a call was made,
// and the number of lines for which that place is valid.
func (s *receipts) gapIn(key, version string, call origin) (gap textPosition, lines int, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	if r == nil || r.version != version || r.isWholeFor(call) {
		return textPosition{}, 0, false
	}
	hasArrived := func(part sentText) bool { return !part.read.unknownTo(call) }
	return r.firstGapFor(call), r.lines, r.shifted || slices.ContainsFunc(r.parts, hasArrived)
}

// add notes that some of the lines of a file were read.
func (s *receipts) add(key, version string, v readValue, read origin) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	sameVersion := r != nil && r.version == version
	if sameVersion && r.isWholeFor(read) {
		return
	}
	switch {
	case !sameVersion:
		r = &receipt{version: version, lines: v.Lines}
		s.put(key, r)
	case r.lines != v.Lines: // an edit has shifted the lines
		r.shifted = len(r.parts) > 0
		r.lines, r.parts = v.Lines, nil
	}
	r.add(v, read)
}

// addWhole notes the read of a version that has no lines to show.
func (s *receipts) addWhole(key, version string, read origin) {
	s.add(key, version, readValue{From: 1, To: 1, Lines: 1}, read)
}

// addWritten notes a version that the tools have written. untouched says that the file was missing
// or older than the session.
func (s *receipts) addWritten(key, version string, untouched bool) {
	own := untouched || s.isOwn(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.put(key, &receipt{version: version, own: own}) // no lines are left to be read
}

// isOwn reports whether the last known version of a file has no changes by others.
func (s *receipts) isOwn(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	return r != nil && r.own
}

// shorten notes that the result of a read was cut.
func (s *receipts) shorten(key string, shown readValue, read origin) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	if r == nil {
		return
	}
	isOfRead := func(part sentText) bool { return len(read.path) > 0 && slices.Equal(part.read.path, read.path) }
	if slices.ContainsFunc(r.parts, isOfRead) {
		r.parts = slices.DeleteFunc(r.parts, isOfRead)
		r.add(shown, read)
		// An edit can run before the read is committed, so shift has not known of this cut.
		if len(shown.Long) > 0 && shown.Version != r.version {
			r.lines = unknownLines
		}
	}
}

// edit notes that the model knows as much of a file after its edit as it did before.
func (s *receipts) edit(key, before, after string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.byKey[key]; r != nil && r.version == before {
		r.version = after
	}
}

// editUntouched is edit for a file that is older than the session, which needs no read for it.
func (s *receipts) editUntouched(key, before, after string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	if r == nil || r.version != before {
		r = &receipt{lines: unknownLines}
		s.put(key, r)
	}
	r.version, r.own = after, true
}

// shift makes the next read discard the pages of a partly read file, if an edit may have moved
// unseen text into them. If a page cuts a line, every edit counts, because Restore does not know its
// place. The read could not tell by itself that lines have moved: a second edit can restore their number.
func (s *receipts) shift(key string, movesLines bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	if r == nil || r.isWholeFor(origin{}) {
		return
	}
	if movesLines || slices.ContainsFunc(r.parts, sentText.cutsLine) {
		r.lines = unknownLines
	}
}

// put is called with the lock held.
func (s *receipts) put(key string, r *receipt) {
	if s.byKey == nil {
		s.byKey = map[string]*receipt{}
	}
	s.byKey[key] = r
}

// move keeps the receipts of files that have moved. If to is empty, the files were removed.
func (s *receipts) move(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	moved := map[string]*receipt{}
	for key, r := range s.byKey {
		if rest, ok := cutTree(key, from); ok {
			moved[to+rest] = r
			delete(s.byKey, key)
		}
	}
	if to != "" {
		maps.Copy(s.byKey, moved)
	}
}
