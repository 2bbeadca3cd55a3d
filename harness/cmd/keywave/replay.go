package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/bench"
	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/tool/rules"
)

type replayCommand struct {
	Paths []string `arg:"" name:"path" help:"Log of Claude Code, Codex, Copilot, Cursor, Gemini, OpenCode, Pi, Qwen Code or keywave; saved responses, conversations or requests of OpenAI, Anthropic, Gemini or Bedrock; or a directory with such files."`
	HTML  string   `name:"html" placeholder:"FILE" help:"Write an HTML page with the messages that went wrong or could be faster."`
	Rules string   `placeholder:"FILE" help:"Rules that say what your other tools read and write, as for keywave mcp."`
	Limit limit    `default:"8" help:"How many calls of a message run at the same time in the comparison."`
	JSON  bool     `name:"json" help:"Print JSON, with the place of every message in a finding, and every log that could not be read."`
}

const howToConvert = "If a file has calls in a form that keywave cannot read, such as that of a framework, " +
	"convert each message with calls to one line like this:\n" +
	`{"role":"assistant","tool_calls":[{"function":{"name":"get_order","arguments":{"id":"7"}}}]}`

func (c *replayCommand) Run(out output) error {
	for _, path := range c.Paths {
		if _, err := os.Stat(path); err != nil {
			return err
		}
	}
	// With --html *.jsonl, the page would replace the first log.
	if isFile(c.HTML) && (hasLogName(c.HTML) || slices.Contains(c.Paths, c.HTML)) {
		return fmt.Errorf("--html would overwrite the log %s; name a file such as page.html", c.HTML)
	}
	declared, err := c.readRules()
	if err != nil {
		return err
	}
	keep := 1000
	if c.JSON {
		keep = 0 // it lists the place of every message
	}
	logs := recordedLogs{paths: c.Paths}
	report := bench.ReplayWith(logs.messages, int(c.Limit), keep, declared)
	report.Unread = logs.unread
	if report.Messages == 0 {
		return logs.noCalls()
	}
	if c.HTML != "" {
		page, err := report.Page()
		if err == nil {
			err = os.WriteFile(c.HTML, page, 0o600)
		}
		if err != nil {
			return err
		}
	}
	if c.JSON {
		return writeJSON(out, report)
	}
	printReport(out, report)
	if logs.mayNeedConverting {
		fmt.Fprintln(out, howToConvert)
	}
	return nil
}

func (c *replayCommand) readRules() (rules.Rules, error) {
	if c.Rules == "" {
		return nil, nil
	}
	return rules.ReadFile(c.Rules)
}

// firstOf returns the first n items of a list, and then how many it has left out.
func firstOf(list []string, n int) []string {
	if len(list) <= n {
		return list
	}
	return append(slices.Clone(list[:n]), fmt.Sprintf("and %d more", len(list)-n))
}

// recordedLogs reads the logs at and below some paths, with one file in memory at a time.
type recordedLogs struct {
	paths  []string
	unread []string

	mayNeedConverting bool // an unread file can have calls in an unknown form
}

// noCalls returns the error for logs from which no call was read.
func (l *recordedLogs) noCalls() error {
	if len(l.unread) == 0 {
		var quoted []string
		for _, path := range l.paths {
			quoted = append(quoted, `"`+path+`"`) // not with %q, which doubles the backslashes of Windows
		}
		return fmt.Errorf("there are no logs with tool calls in %s. %s", strings.Join(firstOf(quoted, 3), ", "), howToConvert)
	}
	err := fmt.Errorf("no tool calls could be read: %s", strings.Join(firstOf(l.unread, 3), "; "))
	if l.mayNeedConverting {
		return fmt.Errorf("%w. %s", err, howToConvert)
	}
	return err
}

func (l *recordedLogs) messages(yield func(*transcript.Message) bool) {
	for _, path := range l.paths {
		if !l.visit(path, yield) {
			return
		}
	}
}

func (l *recordedLogs) visit(path string, yield func(*transcript.Message) bool) bool {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		for _, m := range l.read(path) {
			if !yield(m) {
				return false
			}
		}
		return true
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		l.unread = append(l.unread, err.Error())
	}
	for _, e := range entries { // links to directories are followed only where they are named
		name := filepath.Join(path, e.Name())
		unpacked, _ := cutCompression(name)
		isLog := hasLogName(unpacked) && isFile(name)
		if !e.IsDir() && !isLog {
			continue
		}
		if !l.visit(name, yield) {
			return false
		}
	}
	return true
}

func (l *recordedLogs) read(file string) []*transcript.Message {
	if _, compressed := cutCompression(file); compressed {
		l.unread = append(l.unread, file+": it is compressed; unpack it first")
		return nil
	}
	log, err := transcript.Read(file)
	switch {
	case errors.Is(err, transcript.ErrUnknown) && !slices.Contains(l.paths, file):
		return nil // directories also have other files
	case err != nil:
		l.unread = append(l.unread, err.Error())
		l.mayNeedConverting = l.mayNeedConverting || errors.Is(err, transcript.ErrUnknown)
		return nil
	case log.Unread > 0 && len(log.Messages) == 0:
		l.unread = append(l.unread, file+": "+strings.Join(log.Problems, "; ")+"; the file is left out")
		l.mayNeedConverting = true
	case log.Unread > 0:
		l.unread = append(l.unread, file+": "+strings.Join(log.Problems, "; "))
		l.mayNeedConverting = l.mayNeedConverting || log.Messages[0].Agent == "provider"
	}
	return log.Messages
}

// cutCompression returns a path without an extension such as .gz, and whether it had one.
func cutCompression(path string) (unpacked string, compressed bool) {
	ext := filepath.Ext(path)
	switch strings.ToLower(ext) {
	case ".zst", ".gz", ".tgz", ".xz", ".bz2", ".zip", ".7z":
		return strings.TrimSuffix(path, ext), true
	}
	return path, false
}

func hasLogName(path string) bool {
	ext := strings.ToLower(filepath.Ext(path))
	return ext == ".jsonl" || ext == ".json"
}

// isFile reports whether a path is that of a regular file. Reading a pipe could block forever.
func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func printReport(out output, r *bench.Report) {
	for _, sentence := range r.Summary() {
		fmt.Fprintln(out, command.Printable(sentence))
	}
	// A host's own records around Anthropic's messages look like the log of a coding agent.
	if r.NoStart > 0 && !r.EquallyLong && r.Waits.Recorded == 0 {
		fmt.Fprintln(out, "The files were read as an agent's logs. Without the times of their calls, they cannot be compared "+
			"with the rolling pool. If they are your host's own records, save only the messages in them, one on each line.")
	}
	for _, findings := range []struct {
		title string
		all   []bench.Finding
	}{{"What went wrong", r.Overlaps}, {"What keywave's keyed scheduler would have made faster", r.Faster}} {
		for i, f := range findings.all {
			if i == 0 {
				fmt.Fprintf(out, "\n%s:\n", findings.title)
			}
			fmt.Fprintf(out, "%4d × %s (see %s)\n", f.Count(), command.Printable(f.Text), command.Printable(f.ExamplePlace()))
		}
	}
	if len(r.Unread) > 0 {
		fmt.Fprintf(out, "\nNot everything could be read:\n  %s\n", command.Printable(strings.Join(firstOf(r.Unread, 10), "\n  ")))
	}
}
