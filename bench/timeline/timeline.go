// Package timeline draws tool calls in time: as a part of a web page, or as an SVG file. An arrow leads to each call that has
// started too early.
//
// The drawings need no script and load nothing. A page needs [Head] once.
package timeline

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strings"
	"time"
)

// A Timeline shows calls in their order, each in its own row. Without calls, it shows only its title.
type Timeline struct {
	Title  string
	Color  string        // keyed, rolling or recorded; early is that of a mistake
	Length time.Duration // of the time axis. Timelines that are compared have the same. 0: until the last call has ended
	Calls  []Call
}

// A Call is a row of a [Timeline].
type Call struct {
	Name    string
	Detail  string // such as the name of the file
	Arrived time.Duration
	Start   time.Duration
	End     time.Duration
	After   []int // the indexes of the earlier calls that it must wait for
}

var (
	//go:embed timeline.css
	style string
	//go:embed defs.svg
	defs string
	//go:embed timeline.html
	source string
)

// Head is what a page has once, however many timelines it has: their style sheet, whose colors the page can use, and patterns.
var Head = template.HTML("<style>\n" + style + "</style>\n" + defs)

var templates = template.Must(template.New("").Parse(source))

// HTML returns the timeline as an element for a page.
func (t Timeline) HTML() (template.HTML, error) {
	var b strings.Builder
	err := templates.ExecuteTemplate(&b, "html", newDrawing(t, 0))
	return template.HTML(b.String()), err
}

// WriteSVG writes a file that shows the timelines below one another.
func WriteSVG(w io.Writer, timelines ...Timeline) error {
	data := struct {
		Head     template.HTML
		Height   int
		Drawings []drawing
	}{Head: Head}
	for _, t := range timelines {
		d := newDrawing(t, data.Height)
		data.Drawings = append(data.Drawings, d)
		data.Height = d.Y + d.Height + 18
	}
	return templates.ExecuteTemplate(w, "svg", data)
}

const rowHeight = 24

// A drawing has the coordinates of a timeline. Those along the time are in percent, so that they fit any width.
type drawing struct {
	Timeline
	Took      string
	Warning   string // how many calls were too early
	Y, Height int    // in an SVG file
	Rows      []row
	Ticks     []tick
}

type row struct {
	Call
	Number      int // from 1
	Y           int
	X, Width    float64
	Waits       float64 // where it begins to wait
	WaitWidth   float64
	Early       bool
	Took        string
	Arrows      []line // from the calls that it waits for
	Wrong       []line // from those that it should have waited for
	Description string
}

type line struct {
	X1, X2 float64
	Y1, Y2 int
	Tip    bool
}

type tick struct {
	X    float64
	Text string
}

func newDrawing(t Timeline, y int) drawing {
	d := drawing{Timeline: t, Y: y + 24, Height: rowHeight * len(t.Calls)}
	if len(t.Calls) == 0 { // "0s" would read as a measured time
		return d
	}
	early := 0
	var end time.Duration
	for _, c := range t.Calls {
		end = max(end, c.End)
	}
	d.Took = Short(end)
	length := max(t.Length, end, 1)
	percent := func(at time.Duration) float64 { return float64(10000*at/length) / 100 }
	for i, c := range t.Calls {
		r := row{Call: c, Number: i + 1, Y: i * rowHeight, X: percent(c.Start), Width: max(percent(c.End-c.Start), 0.2), Took: Short(c.End - c.Start)}
		r.Waits, r.WaitWidth = percent(c.Arrived), percent(max(0, c.Start-c.Arrived))
		r.Description = fmt.Sprintf("%d %s %s: %s to %s", r.Number, c.Name, c.Detail, Short(c.Start), Short(c.End))
		for _, before := range c.After {
			end := t.Calls[before].End
			if c.Start < end {
				r.Early = true
				r.Wrong = append(r.Wrong, arrow(before, i, percent(end), r.X, true)...)
				r.Description += fmt.Sprintf("; did not wait for %d", before+1)
			} else {
				r.Arrows = append(r.Arrows, arrow(before, i, percent(end), r.X, false)...)
			}
		}
		if r.Early {
			early++
		}
		d.Rows = append(d.Rows, r)
	}
	switch early {
	case 0:
	case 1:
		d.Warning = "1 call too early"
	default:
		d.Warning = fmt.Sprint(early, " calls too early")
	}
	for at := time.Duration(0); at <= length; at += tickStep(length) {
		d.Ticks = append(d.Ticks, tick{percent(at), Short(at)})
	}
	return d
}

// arrow leads from the end of one call to the start of a later one: along the row of the first, or back below it.
func arrow(from, to int, end, start float64, back bool) (lines []line) {
	y := from*rowHeight + rowHeight/2
	if back {
		y = (from + 1) * rowHeight
		lines = append(lines, line{X1: end, X2: end, Y1: y - 3, Y2: y})
	}
	return append(lines, line{X1: end, X2: start, Y1: y, Y2: y}, line{X1: start, X2: start, Y1: y, Y2: to*rowHeight + 5, Tip: true})
}

// tickStep returns the time between two ticks: 1, 2 or 5 of something, and at most 5 times in the length.
func tickStep(length time.Duration) time.Duration {
	for unit := time.Microsecond; ; unit *= 10 {
		for _, step := range []time.Duration{unit, 2 * unit, 5 * unit} {
			if length <= 5*step {
				return step
			}
		}
	}
}

// Short returns a duration with about three digits.
func Short(d time.Duration) string {
	unit := time.Microsecond
	for d >= 1000*unit {
		unit *= 10
	}
	return d.Round(unit).String()
}
