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
)

type replayCommand struct {
	Paths []string `arg:"" name:"path" help:"Log of Claude Code, Codex, Copilot, Cursor, Gemini, OpenCode, Pi, Qwen Code or keywave, or a directory with logs."`
	HTML  string   `name:"html" placeholder:"FILE" help:"Write an HTML page with the messages that went wrong or could be faster."`
	Limit limit    `default:"8" help:"How many calls of a message run at the same time in the comparison."`
	JSON  bool     `name:"json" help:"Print JSON, with the place of every message in a finding."`
}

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
	keep := 1000
	if c.JSON {
		keep = 0 // it lists the place of every message
	}
	logs := recordedLogs{paths: c.Paths}
	report := bench.ReplaySeq(logs.messages, int(c.Limit), keep)
	report.Unread = logs.unread
	if report.Messages == 0 {
		if len(logs.unread) > 0 {
			return fmt.Errorf("no tool calls could be read: %s", strings.Join(logs.unread, "; "))
		}
		return fmt.Errorf("there are no logs with tool calls in %s", strings.Join(c.Paths, ", "))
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
	return nil
}

// recordedLogs reads the logs at and below some paths, with one file in memory at a time.
type recordedLogs struct {
	paths  []string
	unread []string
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
		ext := strings.ToLower(filepath.Ext(name))
		if packed := strings.TrimSuffix(name, ext); filepath.Ext(packed) == ".jsonl" && (ext == ".zst" || ext == ".gz") {
			l.unread = append(l.unread, name+": it is compressed; unpack it first")
		} else if (e.IsDir() || hasLogName(name) && isFile(name)) && !l.visit(name, yield) {
			return false
		}
	}
	return true
}

func (l *recordedLogs) read(file string) []*transcript.Message {
	log, err := transcript.Read(file)
	switch {
	case errors.Is(err, transcript.ErrUnknown) && !slices.Contains(l.paths, file):
		return nil // directories also have other files
	case err != nil:
		l.unread = append(l.unread, err.Error())
		return nil
	case log.Unread > 0:
		l.unread = append(l.unread, file+": "+strings.Join(log.Problems, "; "))
	}
	return log.Messages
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
		fmt.Fprintln(out, sentence)
	}
	for _, findings := range []struct {
		title string
		all   []bench.Finding
	}{{"What went wrong", r.Overlaps}, {"What keywave would have made faster", r.Faster}} {
		for i, f := range findings.all {
			if i == 0 {
				fmt.Fprintf(out, "\n%s:\n", findings.title)
			}
			fmt.Fprintf(out, "%4d × %s, such as %s\n", f.Count(), command.Printable(f.Text), command.Printable(f.Places[0]))
		}
	}
	if len(r.Unread) > 0 {
		fmt.Fprintf(out, "\nNot everything could be read:\n  %s\n", command.Printable(strings.Join(r.Unread, "\n  ")))
	}
}
