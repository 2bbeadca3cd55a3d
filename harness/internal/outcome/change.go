package outcome

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/aymanbagabas/go-udiff"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// A Change is the difference between two contents of a file.
type Change struct {
	Path    string `json:"path"`
	Added   int    `json:"added"` // lines
	Removed int    `json:"removed"`

	// Diff has the hunks of a unified diff. Each line begins with "@@", "+", "-", a space, or a
	// backslash for a remark.
	Diff string `json:"diff"`
}

// Compare returns the change from one content of a file to another. If it adds or removes over
// 4,000 lines whose text occurs in both versions, all lines from the first change to the last are
// shown as replaced.
func Compare(path, before, after string) *Change {
	diff, _ := udiff.ToUnified("", "", before, lineEdits(before, after), udiff.DefaultContextLines)
	diff = strings.TrimPrefix(diff, "--- \n+++ \n")
	return &Change{
		Path: path, Diff: strings.ReplaceAll(diff, "\r\n", "\n"),
		Added: strings.Count(diff, "\n+"), Removed: strings.Count(diff, "\n-"),
	}
}

// Size returns the numbers of added and removed lines, such as "+3 -1".
func (c *Change) Size() string { return fmt.Sprintf("+%d -%d", c.Added, c.Removed) }

// maxDiff is how many bytes of a diff are kept for the views.
const maxDiff = 16 << 10

func (c Change) shortened() *Change {
	if len(c.Diff) > maxDiff {
		end := strings.LastIndexByte(c.Diff[:maxDiff], '\n') + 1
		c.Diff = fmt.Sprintf("%s\\ %d more lines\n", c.Diff[:end], strings.Count(c.Diff[end:], "\n"))
	}
	return &c
}

// cutRemark matches the last line of a shortened diff. Logs have the number nowhere else.
var cutRemark = regexp.MustCompile(`(?m)^\\ (\d+) more lines\n\z`)

// Lines returns how many lines the diff had before it was shortened.
func (c *Change) Lines() int {
	lines := strings.Count(c.Diff, "\n")
	remark := cutRemark.FindStringSubmatch(c.Diff)
	if remark == nil {
		return lines
	}
	cut, _ := strconv.Atoi(remark[1])
	return lines - 1 + cut
}

type meta struct {
	Change *Change `json:"change"`
}

// AddTo keeps the change in the Meta of a result, where [Of] finds it.
func (c *Change) AddTo(r *tool.Result) {
	members := map[string]json.RawMessage{}
	if len(r.Meta) > 0 && (json.Unmarshal(r.Meta, &members) != nil || members == nil) {
		return
	}
	members["change"], _ = json.Marshal(c.shortened())
	r.Meta, _ = json.Marshal(members)
}

var hunkHeader = regexp.MustCompile(`(?m)^@@.*`)

// changeOf returns the change in the result of a call. For a log that has none, it returns what
// the arguments of the file tools tell.
func changeOf(c *session.Call) *Change {
	var m meta
	if json.Unmarshal(c.Result.Meta, &m) == nil && m.Change != nil {
		return m.Change
	}
	var in struct{ Path, Old, New, Content string }
	if c.Name != "edit" && c.Name != "write" || json.Unmarshal([]byte(c.Arguments), &in) != nil {
		return nil
	}
	var value struct {
		Created  bool
		Replaced int
	}
	_ = json.Unmarshal(c.Result.Value, &value)
	switch {
	case value.Created:
		return Compare(in.Path, "", in.Content).shortened()
	case value.Replaced > 0:
		whole := func(text string) string {
			if text == "" || strings.HasSuffix(text, "\n") {
				return text
			}
			return text + "\n"
		}
		change := Compare(in.Path, whole(in.Old), whole(in.New))
		change.Diff = hunkHeader.ReplaceAllString(change.Diff, "@@") // the place is not known
		change.Added, change.Removed = change.Added*value.Replaced, change.Removed*value.Replaced
		return change.shortened()
	}
	return nil
}
