// Package screen shows sessions in a terminal, and asks the person there.
package screen

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/outcome"
	"github.com/keywave-go/keywave/harness/session"
)

// A Screen shows what an agent does, and asks a person. On a terminal, it draws the calls of a step
// while they run. Otherwise, it draws them when they have ended.
type Screen struct {
	live bool      // out is a terminal
	keys *keyboard // nil: nobody can be asked

	mu     sync.Mutex // held while a question is open
	out    Output
	height int  // of the terminal
	inLine bool // the text of the model has not ended its line
	rows   int  // of the last drawing, if the next one replaces it

	explained bool     // the legend of the bars was printed
	history   []string // the messages at the prompt

	log        *session.Log    // nil: none is followed
	turn, step int             // the indexes of the first step that needs another drawing
	noticed    int             // how many notices of that step are printed
	shown      map[string]bool // the calls of that step whose output was shown before a question
}

// New returns a screen. It reads answers from standard input if that and out are terminals, or if
// anyInput is set.
func New(out Output, anyInput bool) *Screen {
	s := &Screen{out: out, shown: map[string]bool{}}
	f, isFile := out.Writer.(*os.File)
	terminal := isFile && term.IsTerminal(int(f.Fd()))
	if terminal {
		s.live = enableEscapes(f) // an old console of Windows gets plain lines
	}
	if k := newKeyboard(os.Stdin); anyInput || terminal && k.terminal {
		s.keys = k
	}
	return s
}

// Live reports whether the output is a terminal.
func (s *Screen) Live() bool { return s.live }

// Interactive reports whether both input and output are a terminal.
func (s *Screen) Interactive() bool { return s.live && s.keys != nil && s.keys.terminal }

// Piped reports whether answers come from a pipe or a file.
func (s *Screen) Piped() bool { return s.keys != nil && !s.keys.terminal }

// Follow shows the next turns of a log until stop is called.
func (s *Screen) Follow(log *session.Log) (stop func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	log.View(func(v *session.View) { s.log, s.turn, s.step, s.noticed = log, len(v.Turns), 0, 0 })
	stopDrawing := everyFrame(log, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.draw(s.live)
	})
	return func() {
		stopDrawing()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.settle()
		s.log = nil
	}
}

// Say prints a piece of the model's text.
func (s *Screen) Say(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draw(false) // the calls before it
	if s.rows > 0 {
		fmt.Fprint(s.out, s.newLine())
	}
	fmt.Fprint(s.out, command.Printable(text))
	s.inLine = !strings.HasSuffix(text, "\n")
}

// Note prints a message on a line of its own.
func (s *Screen) Note(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	fmt.Fprintln(s.out, command.Printable(text))
}

// settle draws what has ended, and leaves the cursor on an empty line below it.
func (s *Screen) settle() {
	s.draw(false)
	fmt.Fprint(s.out, s.newLine())
}

// draw draws the steps that have ended since the last drawing, and the current one if asked to.
func (s *Screen) draw(current bool) {
	s.resize()
	if s.log == nil {
		return
	}
	var b bytes.Buffer
	s.log.View(func(v *session.View) {
		if step := s.drawEnded(&b, v); step != nil && current {
			s.drawCurrent(&b, v, step)
		}
	})
	if b.Len() > 0 {
		_, _ = s.out.Write(b.Bytes())
	}
}

// drawEnded draws the steps that have ended, and returns the current one, or nil.
func (s *Screen) drawEnded(b *bytes.Buffer, v *session.View) *session.Step {
	for ; s.turn < len(v.Turns); s.turn, s.step = s.turn+1, 0 {
		t := v.Turns[s.turn]
		for ; s.step < len(t.Steps); s.step, s.noticed = s.step+1, 0 {
			step := t.Steps[s.step]
			for _, notice := range notices(v, step.At)[s.noticed:] {
				fmt.Fprint(b, s.newLine()+notice)
				s.noticed++
			}
			if t.Ended.IsZero() && s.step == len(t.Steps)-1 {
				return step
			}
			b.WriteString(s.newLine())
			if len(step.Calls) > 0 && !s.explained {
				fmt.Fprintln(b, Legend)
				s.explained = true
			}
			b.WriteString(heading(v, step))
			drawCalls(Output{b, s.out.Width}, v.Dir, step, time.Time{}, s.details)
			clear(s.shown)
		}
	}
	return nil
}

// maxDiff is how many lines of a change are shown while the agent works. The log has more.
const maxDiff = 20

// details returns what the person has not yet seen of a call that has ended.
func (s *Screen) details(c *session.Call) string {
	switch {
	case s.shown[c.At]:
		return ""
	case c.Allowed: // the question had the diff
		return output(c)
	}
	lines := strings.SplitAfter(diff(c), "\n")
	if hidden := len(lines) - 1 - maxDiff; hidden > 1 {
		more := outcome.Of(c).Change.Lines() - maxDiff // also those that the log lacks
		lines = append(lines[:maxDiff], indent(fmt.Sprintf("… %d more lines", more)))
	}
	return output(c) + s.colour(strings.Join(lines, ""))
}

// drawCurrent draws a step so that the next drawing replaces it.
func (s *Screen) drawCurrent(b *bytes.Buffer, v *session.View, step *session.Step) {
	var text strings.Builder
	if pause := time.Since(step.Requested); step.Message != nil {
		drawCalls(Output{&text, s.out.Width}, v.Dir, step, time.Now(), output)
	} else if !s.inLine && pause > time.Second {
		fmt.Fprint(&text, "The model works: ", pause.Truncate(time.Second))
		if _, last := outcome.Tokens(v.Turns...); last.Input > 0 {
			fmt.Fprintf(&text, " (%d tokens in the last request)", last.Input)
		}
	}
	if text.Len() == 0 {
		return
	}
	b.WriteString(s.newLine())
	b.WriteString("\x1b[?7l") // no line wrapping: also a line with wide characters must take one row
	for line := range strings.Lines(text.String()) {
		if s.rows == max(s.height-1, 1) { // the terminal can only go back to a row that it still shows
			break
		}
		fmt.Fprintln(b, fitting(strings.TrimSuffix(line, "\n"), s.out.Width))
		s.rows++
	}
	b.WriteString("\x1b[?7h")
}

// newLine returns the text that moves the cursor to the beginning of a line: below the text of the
// model, or to the top of the last drawing, which it clears.
func (s *Screen) newLine() (text string) {
	typed := 0
	if s.Interactive() {
		typed = s.keys.typedLines()
	}
	if s.rows > 0 {
		text = up(s.rows+typed) + "\x1b[J" // and clear what is below
	} else if s.inLine {
		text = "\n"
	}
	s.inLine, s.rows = false, 0
	return text
}

// resize reads the size of the terminal.
func (s *Screen) resize() {
	if f, ok := s.out.Writer.(*os.File); ok {
		if width, height, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			s.out.Width, s.height = width, height
		}
	}
}

var (
	added   = regexp.MustCompile(`(?m)^    \+.*(\n  ↪ .*)*`)
	removed = regexp.MustCompile(`(?m)^    -.*(\n  ↪ .*)*`)
)

// colour colours an indented diff, on a terminal.
func (s *Screen) colour(diff string) string {
	if !s.live || os.Getenv("NO_COLOR") != "" {
		return diff
	}
	return removed.ReplaceAllString(added.ReplaceAllString(diff, "\x1b[32m$0\x1b[m"), "\x1b[31m$0\x1b[m")
}
