package files

import (
	"maps"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/tool"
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
	parts   []sentLines // sorted by their first lines
}

type sentLines struct {
	from, to int
	read     origin // empty: they have arrived
}

// An origin identifies a call: first a call of the model, then the call that this one has made, and
// so on. It is no [tool.Invocation], which would keep the arguments alive.
type origin []callPosition

type callPosition struct {
	submission uint64
	index      int
}

func originOf(call *tool.Invocation) origin {
	if call == nil {
		return nil
	}
	return append(originOf(call.Parent), callPosition{call.Submission, call.Index})
}

// madeWith reports whether two calls, or the programs that have made them, were submitted together.
// The author of one cannot have known the result of the other.
func (o origin) madeWith(other origin) bool {
	for i := range min(len(o), len(other)) {
		if o[i] != other[i] {
			return o[i].submission == other[i].submission
		}
	}
	return false
}

// isWholeFor reports whether all lines had arrived when a call was made.
func (r *receipt) isWholeFor(call origin) bool {
	last := 0
	for _, part := range r.parts {
		if part.from <= last+1 && !part.read.madeWith(call) {
			last = max(last, part.to)
		}
	}
	return last >= r.lines
}

// has reports whether a version of a file had arrived when a call was made.
func (s *receipts) has(key, version string, call origin) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	return r != nil && r.version == version && r.isWholeFor(call)
}

// add notes that some of the lines of a file were read.
func (s *receipts) add(key, version string, lines int, part sentLines) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey == nil {
		s.byKey = map[string]*receipt{}
	}
	r := s.byKey[key]
	sameVersion := r != nil && r.version == version
	if sameVersion && r.isWholeFor(part.read) {
		return
	}
	if !sameVersion || r.lines != lines { // an edit has shifted the lines
		r = &receipt{version: version, lines: lines}
		s.byKey[key] = r
	}
	r.parts = append(r.parts, part)
	slices.SortFunc(r.parts, func(a, b sentLines) int { return a.from - b.from })
}

// addWhole notes a version that the model has written, or one that has no lines to show.
func (s *receipts) addWhole(key, version string, read origin) {
	s.add(key, version, 1, sentLines{from: 1, to: 1, read: read})
}

// shorten notes that the result of a read was cut after a line.
func (s *receipts) shorten(key string, read origin, last int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byKey[key]
	if r == nil {
		return
	}
	for i, part := range r.parts {
		if len(read) > 0 && slices.Equal(part.read, read) {
			r.parts[i].to = last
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
