package openai

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/internal/halves"
)

// A piece is a part of a call, or a whole one. Servers label pieces with an index, an id, or both,
// and neither is reliable: all calls can have the same one, or each piece a new one.
type piece struct {
	Index    *int
	ID       string
	Type     string
	Function struct {
		Name      string
		Arguments argumentText
	}
	Extra  json.RawMessage `json:"extra_content"`
	Fields json.RawMessage `json:"provider_specific_fields"`
}

// An argumentText is a [text] that can begin or end in the middle of a character.
type argumentText text

func (t *argumentText) UnmarshalJSON(data []byte) error {
	withHalves, hasHalf := halves.Unquote(data)
	if !hasHalf {
		return (*text)(t).UnmarshalJSON(data)
	}
	*t = argumentText(withHalves)
	return nil
}

func (p piece) size() int {
	return len(p.ID) + len(p.Function.Name) + len(p.Function.Arguments) + len(p.Extra) + len(p.Fields)
}

// A call collects the pieces of one tool call.
type call struct {
	index          int
	id, kind, name string
	arguments      strings.Builder
	extra, fields  json.RawMessage
	cutOff         bool

	pieces       int  // how many have come under its label
	inFirstPiece int  // bytes of the arguments
	joined       bool // from several fragments
}

// hasWholeArguments reports whether no further piece can continue the arguments.
func (c *call) hasWholeArguments() bool {
	arguments := strings.TrimSpace(c.arguments.String())
	return strings.HasSuffix(arguments, "}") && json.Valid([]byte(arguments))
}

// A label finds the latest call with an index, an id, or both. An empty id stands for any.
type label struct {
	index int
	id    string
}

const anyIndex = -1

// callSize is what a call without text counts for, because it needs memory too.
const callSize = 100

func (a *answer) newCall() *call {
	c := &call{index: len(a.calls)}
	a.calls = append(a.calls, c)
	a.size += callSize
	return c
}

func (a *answer) addPiece(c *call, p piece) {
	c.id = cmp.Or(c.id, p.ID)
	c.name = cmp.Or(c.name, p.Function.Name)
	if c.kind == "" {
		c.kind = p.Type
		a.size += len(p.Type)
	}
	c.arguments.WriteString(string(p.Function.Arguments))
	if present(p.Extra) {
		c.extra = p.Extra
	}
	hasFields := present(p.Fields) && string(p.Fields) != "{}"
	if hasFields {
		c.fields = p.Fields
	}
	if c.pieces == 0 {
		c.inFirstPiece = c.arguments.Len()
	}
	c.pieces++
	a.size += p.size()
}

// call returns the call that a piece belongs to, which can be a new one.
func (a *answer) call(p piece) *call {
	index := anyIndex
	if p.Index != nil {
		index = *p.Index
	}
	c := a.labelled(index, p)
	if c == nil && a.correctsLastIndex(index, p) {
		c = a.calls[index]
		c.index = index
	}
	if c == nil || beginsAnother(c, p) {
		c = a.newCall()
		c.index = index
	}
	if a.latest == nil {
		a.latest = map[label]*call{}
	}
	id := cmp.Or(c.id, p.ID)
	for _, l := range []label{{c.index, id}, {c.index, ""}, {anyIndex, id}, {anyIndex, ""}} {
		a.latest[l] = c
	}
	return c
}

// labelled returns the call to which the index and the id of a piece point, or nil.
func (a *answer) labelled(index int, p piece) *call {
	if c := a.latest[label{index, p.ID}]; c != nil {
		return c
	}
	nameless := p.Function.Name == ""
	sameIndex := a.latest[label{index, ""}]
	if sameIndex != nil && (sameIndex.id == "" || nameless && !sameIndex.hasWholeArguments()) {
		return sameIndex
	}
	if nameless && p.ID != "" {
		return a.latest[label{anyIndex, p.ID}]
	}
	return nil
}

// correctsLastIndex reports whether a piece with a new index continues the last call, which the
// server has begun under the index of an earlier one.
//
// The conditions are narrow on purpose. Such a piece could also belong to another unfinished call,
// or to a call whose name comes late, and a wrong guess runs a tool with the arguments of another.
func (a *answer) correctsLastIndex(index int, p piece) bool {
	hasOnlyArguments := p.ID == "" && p.Function.Name == ""
	isLastPosition := index > 0 && index == len(a.calls)-1
	if !hasOnlyArguments || !isLastPosition {
		return false
	}
	last, earlier := a.calls[index], a.calls[:index]
	isUnfinished := func(c *call) bool { return !c.hasWholeArguments() }
	if !isUnfinished(last) || slices.ContainsFunc(earlier, isUnfinished) {
		return false
	}
	sharesIndex := func(c *call) bool { return c.index == last.index && c.id != last.id }
	return slices.ContainsFunc(earlier, sharesIndex)
}

// beginsAnother reports whether a piece begins a new call, although it has the label of c.
func beginsAnother(c *call, p piece) bool {
	switch {
	case p.Function.Name == "" || c.name == "":
		return false
	case p.Function.Name != c.name:
		return true
	}
	return strings.HasPrefix(string(p.Function.Arguments), "{") && c.hasWholeArguments()
}

// assembleCalls settles what only the end of a stream can tell: which calls there are, and their
// order.
func (a *answer) assembleCalls() {
	a.calls = joinFragments(a.calls)
	a.calls = withoutEchoes(a.calls)
	seen := map[int]bool{}
	for _, c := range a.calls {
		if c.index == anyIndex || seen[c.index] {
			return // the indexes do not number the calls, so the order of arrival counts
		}
		seen[c.index] = true
	}
	slices.SortFunc(a.calls, func(c, d *call) int { return cmp.Compare(c.index, d.index) })
}

// joinFragments repairs calls whose pieces each have a new id and repeat the name. While they
// arrive, such pieces look like the beginnings of calls that share an index.
func joinFragments(fragments []*call) (calls []*call) {
	latest := map[int]*call{} // by index
	for _, f := range fragments {
		c := latest[f.index]
		if c == nil || !c.continuesWith(f) {
			calls = append(calls, f)
			latest[f.index] = f
			continue
		}
		c.arguments.WriteString(f.arguments.String())
		c.joined = true
		if f.extra != nil {
			c.extra = f.extra
		}
		if f.fields != nil {
			c.fields = f.fields
		}
	}
	return calls
}

// continuesWith reports whether a later fragment with the index of c is a part of c.
func (c *call) continuesWith(fragment *call) bool {
	empty := fragment.arguments.Len() == 0
	if empty && fragment.name == "" {
		return true
	}
	if c.index == anyIndex || fragment.name != c.name || c.pieces > 1 || fragment.pieces > 1 {
		return false
	}
	return !c.hasWholeArguments() || empty && c.joined
}
