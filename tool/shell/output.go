package shell

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/clip"
	"github.com/keywave-go/keywave/tool/text"
)

// output is the value of a result.
type output struct {
	Output           string `json:"output"` // standard output and standard error
	ExitCode         int    `json:"exitCode"`
	TimedOut         bool   `json:"timedOut,omitempty"`
	KilledBackground bool   `json:"killedBackground,omitempty"`

	condensed string // what the model reads in place of Output, if that differs
}

// add adds text to the end of the output.
func (out *output) add(text string) {
	out.Output += text
	if out.condensed != "" {
		out.condensed += text
	}
}

// killed reports whether the command, or a part of it, was ended before it had done its work.
func (out output) killed() bool { return out.TimedOut || out.KilledBackground || out.ExitCode < 0 }

// text returns what the model reads.
func (out output) text() string {
	text := cmp.Or(out.condensed, out.Output)
	if out.KilledBackground {
		text += "\n[What the command left running in the background was killed. " +
			"Start a server in the same command that uses it.]"
	}
	switch {
	case out.TimedOut:
		text += "\n[The command was ended because it took too long.]"
	case out.ExitCode != 0:
		text += fmt.Sprintf("\n[exit code %d]", out.ExitCode)
	}
	return strings.TrimPrefix(cmp.Or(text, "[no output]"), "\n")
}

// A capture takes the output of a command. It is safe for concurrent use.
type capture struct {
	mu       sync.Mutex
	raw      ends
	terminal *terminal
	crlfs    int // the terminal drops their CR, but they are ordinary text
}

func newCapture() *capture { return &capture{terminal: newTerminal()} }

func (c *capture) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.terminal.write(p)
	c.crlfs += bytes.Count(p, []byte("\r\n"))
	return c.raw.Write(p)
}

func (c *capture) shown() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.terminal.text().String()
}

// maxHidden is how many bytes that a terminal would not show can stay in the model's text. A few
// cost little, and can be what the model is looking for.
const maxHidden = 1 << 10

// result returns the output for programs, and a condensed one for the model if much of it is
// hidden. Programs get that too if the whole output is too long.
func (c *capture) result() (value, condensed string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	shown := c.terminal.text()
	hidden := c.raw.size() - c.crlfs - shown.size()
	if hidden <= maxHidden {
		return c.raw.String(), ""
	}
	const note = "[%d bytes that a terminal would not show are left out; cat -v shows them.]\n"
	condensed = fmt.Sprintf(note, hidden) + shown.String()
	if c.raw.size() > 2*maxEnd {
		return condensed, condensed
	}
	return c.raw.String(), condensed
}

// ends keeps the beginning and the end of what is written to it.
type ends struct {
	head, tail []byte
	left       int // bytes between them that are gone
}

const maxEnd = 16 << 10 // bytes that are kept of each end

func (e *ends) Write(p []byte) (int, error) {
	n := min(len(p), maxEnd-len(e.head))
	e.head = append(e.head, p[:n]...)
	e.tail = append(e.tail, p[n:]...)
	if gone := len(e.tail) - maxEnd; gone > maxEnd { // not at each write
		e.tail = slices.Delete(e.tail, 0, gone)
		e.left += gone
	}
	return len(p), nil
}

// size returns how many bytes were written.
func (e *ends) size() int { return len(e.head) + e.left + len(e.tail) }

func (e *ends) clone() *ends { return &ends{slices.Clone(e.head), slices.Clone(e.tail), e.left} }

func (e *ends) String() string {
	tail, left := e.tail, e.left
	if gone := len(tail) - maxEnd; gone > 0 {
		tail, left = tail[gone:], left+gone
	}
	kept := string(e.head) + string(tail)
	if left > 0 {
		kept, _ = clip.Join(string(e.head), left, string(tail))
	}
	return strings.ToValidUTF8(kept, "\uFFFD")
}

// report reports the last lines whenever they have changed, until stop is called. Each report is
// an event in the log, so quick commands make none, and long ones fewer and fewer.
func (c *capture) report(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for start, last := time.Now(), ""; ; {
			select {
			case <-ctx.Done():
				return
			case <-time.After(min(time.Second/2+time.Since(start)/60, 5*time.Second)):
			}
			if lines := lastLines(c.shown()); lines != last {
				tool.Report(ctx, lines)
				last = lines
			}
		}
	})
	return func() { cancel(); reporter.Wait() }
}

const (
	reportLines = 5
	reportWidth = 160 // bytes of a line
	reportSize  = 400 // bytes that tool.Report keeps
)

// lastLines returns as many of the last lines as fit into a report.
func lastLines(output string) string {
	var lines []string
	size := 0
	for _, line := range slices.Backward(text.LastLines(output, reportLines)) {
		if len(line) > reportWidth {
			line = strings.ToValidUTF8(line[:reportWidth], "") + "…"
		}
		size += len(line) + 1
		if size > reportSize {
			break
		}
		lines = append(lines, line)
	}
	slices.Reverse(lines)
	return strings.Join(lines, "\n")
}
