package bench

import (
	"bytes"
	_ "embed"
	"html/template"
	"slices"
	"time"

	"github.com/keywave-go/keywave/bench/timeline"
)

// Timelines returns three drawings of the example: as recorded, in the rolling pool, and keyed. It
// returns none if the log has no times, or if the calls took more than a day.
//
// For the calls of a program, and for times that would be guesses (see [Waits]), the last two
// drawings have no calls, and their titles end in "not simulated".
func (f Finding) Timelines() []timeline.Timeline {
	all := []timeline.Timeline{{Title: "As recorded", Color: "recorded"}, {Title: "Rolling pool", Color: "rolling"}, {Title: "keywave, keyed", Color: "keyed"}}
	withCalls := len(all)
	if f.isInProgram() || hasGuess(f.Example) {
		withCalls = 1
	}
	for i := withCalls; i < len(all); i++ {
		all[i].Title += ": not simulated"
	}
	if f.isInProgram() { // without an order, no arrow marks the mistake
		all[0].Color = "early"
	}
	var length time.Duration
	for _, c := range f.Example {
		spans := []Span{c.Recorded, c.Rolling, c.Keyed}
		for i, s := range spans[:withCalls] {
			length = max(length, s.End)
			all[i].Calls = append(all[i].Calls, timeline.Call{Name: c.Name, Detail: c.Detail, Arrived: c.Arrived, Start: s.Start, End: s.End, After: c.After})
		}
	}
	for i := range all {
		all[i].Length = length
	}
	const tooLong = 24 * time.Hour // a damaged time would overflow in the drawing
	if length == 0 || length > tooLong {
		return nil
	}
	return all
}

func (f Finding) isInProgram() bool {
	return slices.ContainsFunc(f.Example, func(c Call) bool { return c.isInProgram })
}

//go:embed page.html
var source string

var page = template.Must(template.New("").Funcs(template.FuncMap{"isInProgram": Finding.isInProgram}).Parse(source))

// Page returns a page for a browser: the summary, and drawings of the messages that went wrong or could be faster. It has no
// script and loads nothing.
func (r *Report) Page() ([]byte, error) {
	const most = 10
	summary, table := r.Summary(), ""
	if r.EquallyLong {
		summary, table = summary[:len(summary)-1], summary[len(summary)-1]
	}
	var b bytes.Buffer
	err := page.Execute(&b, map[string]any{
		"Head": timeline.Head, "Headline": summary[0], "Summary": summary[1:], "Table": table, "Unread": r.Unread,
		"Overlaps": r.Overlaps[:min(most, len(r.Overlaps))], "Faster": r.Faster[:min(most, len(r.Faster))],
	})
	return b.Bytes(), err
}
