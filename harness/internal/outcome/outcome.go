// Package outcome says what came of a call, for the terminal and the web page alike: the exit code
// and last lines of a command, and the change to a file. Its texts are those of models and tools,
// so each view must escape them.
package outcome

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/text"
)

// An Outcome is what people want to know of a call besides its times.
type Outcome struct {
	// Exit is "exit code 1" or "timed out" for a command that has failed. Such a result is no
	// error, because the call has done what it should.
	Exit   string
	Lines  []string // the last ones of a command that runs, has failed or was cancelled
	Change *Change  // that the call has made to a file, or nil
}

const (
	maxLines = 5
	maxLine  = 300 // characters
)

// Of returns the outcome of a call, as far as it has got.
func Of(c *session.Call) Outcome {
	switch {
	case c.Name == "shell":
		return ofCommand(c)
	case c.Result == nil || c.Result.IsError:
		return Outcome{}
	}
	return Outcome{Change: changeOf(c)}
}

func ofCommand(c *session.Call) Outcome {
	if c.Result == nil {
		return Outcome{Lines: lastLines(c.Progress)}
	}
	var value struct {
		Output   string
		ExitCode int
		TimedOut bool
	}
	_ = json.Unmarshal(c.Result.Value, &value) // a call that did not run has no value
	switch {
	case c.Result.Code == tool.Interrupted:
		return Outcome{Lines: lastLines(c.Progress)}
	case c.Result.IsError && c.Result.Code.MayHaveRun(): // the output so far follows the error
		_, output, _ := strings.Cut(c.Result.Text(), "\n")
		return Outcome{Lines: lastLines(output)}
	case value.TimedOut:
		return Outcome{Exit: "timed out", Lines: lastLines(value.Output)}
	case value.ExitCode != 0:
		return Outcome{Exit: fmt.Sprint("exit code ", value.ExitCode), Lines: lastLines(value.Output)}
	}
	return Outcome{}
}

// LastLines is like the Lines of [Of], but also has those of a command that has succeeded. Its
// exit code says little if it ends with a pipe.
func LastLines(c *session.Call) []string {
	if c.Name != "shell" {
		return nil
	}
	if c.Result == nil || c.Result.IsError {
		return ofCommand(c).Lines
	}
	var value struct{ Output string }
	_ = json.Unmarshal(c.Result.Value, &value) // the log leaves out very large values
	return lastLines(value.Output)
}

// lastLines returns the last lines of an output that are not empty, as a terminal leaves them.
func lastLines(output string) []string {
	lines := text.LastLines(output, maxLines)
	for i, line := range lines {
		lines[i] = fmt.Sprintf("%.*s", maxLine, line)
	}
	return lines
}

// Tokens returns what the provider has counted for all requests of some turns, and for the last
// one, which tells how full the model's context is.
func Tokens(turns ...*session.Turn) (all, last session.Usage) {
	for _, t := range turns {
		for _, s := range t.Steps {
			if s.Message != nil && s.Message.Usage != (session.Usage{}) {
				last = s.Message.Usage
				all.Input += last.Input
				all.Output += last.Output
				all.CacheRead += last.CacheRead
				all.CacheWrite += last.CacheWrite
			}
		}
	}
	return all, last
}
