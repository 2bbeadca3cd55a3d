package shell

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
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
	LeftOut          string `json:"leftOut,omitempty" jsonschema:"set if the command times out, crashes, leaves background jobs, or prints more than 32 KiB: you may get only a part"`

	condensed string // what the model reads in place of Output, if that differs
}

const outputLeftOut = "An output was longer than 32 KiB, so a part is missing. If you need all of it, " +
	clip.WholeOutput + "."

const jobsLeftOut = "A command has ended, and the jobs that it left in the background were killed. " +
	"That is fine for a server that the command has already used. If a job must finish, wait for it in the same command."

// missing returns the text of LeftOut. Most programs read only Output, so the model would not learn
// of a kill otherwise. codemode shows 300 bytes of the text, so a second cause gets few words, and
// the command comes last.
func (out output) missing(command string, timeout time.Duration, isTooLong bool) string {
	switch {
	case out.TimedOut:
		text := fmt.Sprintf("A command was ended after %v s, before it had finished. "+
			"If it is safe to repeat, a larger timeout can help.", timeout.Seconds())
		return out.unfinished(text, command, isTooLong)
	case out.diedOfSignal():
		const text = "A command was killed by a signal, as in a crash, so it may not have finished."
		return out.unfinished(text, command, isTooLong)
	case isTooLong && out.KilledBackground:
		return outputLeftOut + " Background jobs were killed."
	case isTooLong:
		return outputLeftOut
	case out.KilledBackground:
		return jobsLeftOut
	}
	return ""
}

// unfinished completes a text that says why a command has not finished.
func (out output) unfinished(text, command string, isTooLong bool) string {
	if isTooLong {
		text += " Its output was also cut to 32 KiB."
	}
	if out.KilledBackground {
		text += " Background jobs were killed."
	}
	return fmt.Sprintf("%s The command begins with %q.", text, clip.Shorten(command, 100))
}

// diedOfSignal reports whether a signal has ended the last program of the command.
func (out output) diedOfSignal() bool {
	if out.ExitCode < 0 {
		return true
	}
	// If bash outlives the program, as with 2>&1, it exits with 128 plus the signal's number. A
	// program can choose such a code too, so the output must also have bash's name for the signal.
	signal := syscall.Signal(out.ExitCode - 128)
	bashIsSilent := signal == syscall.SIGINT || signal == syscall.SIGPIPE
	if signal <= 0 || bashIsSilent {
		return false
	}
	name := signal.String()
	capitalized := strings.ToUpper(name[:1]) + name[1:]
	// The name need not begin a word, because the program can die in the middle of a line.
	return strings.Contains(out.Output, capitalized)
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
	mu   sync.Mutex
	kept ends
}

func (c *capture) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.kept.Write(p)
}

func (c *capture) excerpt() excerpt {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.kept.excerpt()
}

// maxEnd is how many bytes a result has of each end of the output.
const maxEnd = 16 << 10

// isTooLong reports whether a result cannot hold all that was printed.
func (c *capture) isTooLong() bool { return c.excerpt().size() > 2*maxEnd }

// maxHidden is how many bytes of colour codes and frames can stay in the model's text. A few cost
// little, and can be what the model is looking for.
const maxHidden = 1 << 10

// result returns the output for programs, and a condensed one for the model if that is much
// shorter. Programs get that too if the whole output is too long.
func (c *capture) result() (value, condensed string) {
	printed := c.excerpt()
	short := printed.edit(condense)
	if short.size() > 2*maxEnd {
		short = short.edit(withoutErased)
	}
	if short.size() > 2*maxEnd {
		short = short.edit(clipFrames)
	}
	hidden := printed.size() - short.size()
	if hidden <= maxHidden {
		return printed.within(maxEnd), ""
	}
	const note = "[%d bytes of colour codes, and of lines that are redrawn or have many CRs, are left out; " +
		"cat -v shows them.]\n"
	condensed = fmt.Sprintf(note, hidden) + short.within(maxEnd)
	if printed.size() > 2*maxEnd {
		return condensed, condensed
	}
	return printed.within(maxEnd), condensed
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
			lines := lastLines(condense(c.excerpt().within(maxEnd)))
			if lines != last {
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
