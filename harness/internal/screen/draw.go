package screen

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// An Output is where a command writes.
type Output struct {
	io.Writer
	Width int // of the terminal
}

// Stdout returns standard output, with a width of 100 if it is no terminal.
func Stdout() Output {
	width, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil || width == 0 {
		width = 100
	}
	return Output{os.Stdout, width}
}

// Legend explains the bars of the calls.
const Legend = "░ waits   █ runs   · done, but waits for earlier calls"

// Draw writes a session: what was said, the calls of each step in time, and what came of them.
func Draw(out Output, v *session.View) {
	for _, t := range v.Turns {
		for _, s := range t.Steps {
			for _, m := range s.Told {
				if !stopnote.Is(m.Content) {
					fmt.Fprintln(out, "user: ", text(m.Content))
				}
			}
			fmt.Fprint(out, strings.Join(notices(v, s.At), ""))
			if s.Message != nil && s.Message.Text() != "" {
				fmt.Fprintln(out, "model:", text(s.Message.Content))
			}
			fmt.Fprint(out, heading(v, s))
			drawRows(out, v.Dir, logArguments, s, time.Time{}, details)
		}
		switch {
		case !t.Paused.IsZero() && t.Ended.IsZero():
			fmt.Fprint(out, openQuestions(v))
		case t.Ended.IsZero():
			fmt.Fprintln(out, "not finished")
		case t.Reason != session.EndDone:
			fmt.Fprintln(out, command.Printable(turnEnded(t.Reason, t.Text)))
		}
	}
	fmt.Fprint(out, strings.Join(notices(v, ""), ""))
	if used := Tokens(v); used != "" {
		fmt.Fprintln(out, used)
	}
}

// turnEnded returns the line for the end of a turn. The text can be empty.
func turnEnded(reason session.EndReason, text string) string {
	return strings.TrimSuffix("turn ended: "+string(reason)+": "+text, ": ")
}

// heading returns the line above the calls of a step, or "" if it has none. The number is that of
// [session.Cut], by which notices name steps.
func heading(v *session.View, step *session.Step) string {
	number := 0
	for _, t := range v.Turns {
		for _, s := range t.Steps {
			if s.Message != nil {
				number++
			}
			if s == step && len(s.Calls) > 0 {
				return fmt.Sprintf("step %d\n", number)
			}
		}
	}
	return ""
}

// DrawResults writes the calls of a step, each with its whole result.
func DrawResults(out Output, s *session.Step) {
	drawCalls(out, "", s, time.Time{}, func(c *session.Call) string {
		switch {
		case c.Result == nil:
			return ""
		case c.Result.IsError:
			return indent("error: " + c.Result.Text())
		}
		return indent(c.Result.Text())
	})
}

func text(blocks []tool.Block) string {
	return command.Printable(tool.Result{Content: blocks}.Text())
}

// A row is a call in the drawing of a step.
type row struct {
	number string // with its indentation
	call   *session.Call
}

func (r row) name(dir string) string { return r.number + " " + labelIn(dir, r.call.Call) }

func rows(calls []*session.Call, indent string) (all []row) {
	for i, c := range calls {
		all = append(all, row{fmt.Sprint(indent, i+1), c})
		all = append(all, rows(c.Calls, indent+"  ")...)
	}
	return all
}

const minName, minBar = 24, 10 // columns

// drawCalls draws the calls of a step until now, or until the last event if now is zero.
// Under each call stand the lines that below returns. Paths below dir are shown as relative.
func drawCalls(out Output, dir string, s *session.Step, now time.Time, below func(*session.Call) string) {
	noArguments := func(tool.Call) string { return "" }
	drawRows(out, dir, noArguments, s, now, below)
}

// drawRows is like [drawCalls], with a function that returns what follows the name of each call.
func drawRows(out Output, dir string, argumentsOf func(tool.Call) string,
	s *session.Step, now time.Time, below func(*session.Call) string) {
	all := rows(s.Calls, "  ")
	if len(all) == 0 {
		return
	}
	end := now
	names, statuses, notes := 0, 0, 0
	for _, r := range all {
		names = max(names, widthOf(r.name(dir)+argumentsOf(r.call.Call)))
		statuses = max(statuses, widthOf(status(r.call)))
		notes = max(notes, widthOf(status(r.call)+waited(r.call)))
		for _, at := range []time.Time{r.call.Started, r.call.Settled, r.call.Committed} {
			if at.After(end) {
				end = at
			}
		}
	}
	statuses = min(statuses, max(out.Width/2, minName)) // a report of progress can be long
	besideBar := out.Width - statuses - minBar - 2      // what ran matters more than a long bar
	names = min(names, max(besideBar, min(minName, out.Width-statuses), 1))
	narrow := names+minBar+notes+2 > out.Width // then a wait gets a line of its own
	if narrow {
		notes = statuses
	}
	scale := timeScale{from: s.Responded, length: max(end.Sub(s.Responded), 1), width: out.Width - names - notes - 2}
	for _, r := range all {
		wait := waited(r.call)
		if narrow && wait != "" {
			wait = "\n   " + strings.TrimPrefix(wait, ",")
		}
		name := r.name(dir)
		line := withArguments(name, argumentsOf(r.call.Call), names)
		under := below(r.call)
		if widthOf(name) > names && now.IsZero() { // while calls run, a long script would hide the other rows
			under = wholeCommand(r.call.Call, out.Width) + under
		}
		line += strings.Repeat(" ", names-widthOf(line))
		if scale.width >= minBar { // else name and outcome matter more
			line += " " + scale.bar(r.call)
		}
		fmt.Fprint(out, line+status(r.call)+wait+"\n"+under)
	}
}

// A timeScale maps times to columns.
type timeScale struct {
	from   time.Time
	length time.Duration
	width  int
}

func (s timeScale) column(t time.Time) int {
	if t.IsZero() {
		return s.width
	}
	return min(max(int(int64(s.width)*int64(t.Sub(s.from))/int64(s.length)), 0), s.width)
}

func (s timeScale) bar(c *session.Call) string {
	started, settled, committed := s.column(c.Started), s.column(c.Settled), s.column(c.Committed)
	if c.Started.IsZero() {
		started = settled
	} else if settled <= started { // a call that has run is always visible, also if the clock was set back
		started = min(started, s.width-1)
		settled = started + 1
	}
	committed = max(committed, settled)
	if !c.Committed.IsZero() && c.Committed.Sub(c.Settled) < time.Millisecond { // it has waited for the log only
		committed = settled
	}
	return strings.Repeat("░", started) + strings.Repeat("█", settled-started) + strings.Repeat("·", committed-settled) +
		strings.Repeat(" ", s.width-committed)
}

// waited names what the call waits for, or has waited for longest.
func waited(c *session.Call) string {
	if n := len(c.Waits); n > 0 && c.Waits[n-1].To.IsZero() {
		return " for " + command.Line(shortKeys(c.Waits[n-1].Text))
	}
	var longest session.WaitSpan
	for _, w := range c.Waits {
		if w.To.Sub(w.From) > longest.To.Sub(longest.From) {
			longest = w
		}
	}
	if d := longest.To.Sub(longest.From); d >= 100*time.Millisecond {
		return fmt.Sprintf(", after waiting %s for %s", short(d), command.Printable(shortKeys(longest.Text)))
	}
	return ""
}

// short rounds a duration to about three digits.
func short(d time.Duration) string {
	for unit := 1000 * time.Second; unit >= time.Microsecond; unit /= 10 {
		if d >= unit {
			return d.Round(unit / 100).String()
		}
	}
	return d.String()
}

// fileKey is the key of a file in a text about claims.
var fileKey = regexp.MustCompile(`(\((?:read|write) )file/\S*?([^/\s]+)(/\.\.\.)?([\s)]|$)`)

// shortKeys leaves only the name of each file in a text about claims.
func shortKeys(text string) string { return fileKey.ReplaceAllString(text, "$1$2$4") }
