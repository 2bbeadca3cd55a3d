// Package omit decides which parts of a conversation a model leaves out after its server has
// rejected them. Servers seldom say which file they mean, so it tries the likely ones first.
package omit

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool"
)

// Parts are what a server has rejected in the requests for one answer. They are stored with that
// answer, so that later requests leave out the same parts. Otherwise each request would fail once,
// and the cache and the thinking would be lost each time.
//
// The methods take the files of the rejected request: the older ones, which come before the model's
// last answer, and the newer ones. They report whether another request is worth a try.
type Parts struct {
	Files    []string `json:"files,omitempty"`    // see [Keys]
	Thinking bool     `json:"thinking,omitempty"` // all thinking before that answer

	// These are the Files that come back if leaving them out does not help. They do so only when
	// others go for good, or two different errors could take turns for ever.
	suspected []string
	displaced []string

	repeated bool // see RepeatFirst
}

// RepeatFirst reports whether the request should be sent again as it was, before any file is left
// out. That is so once, if no newer file can explain the rejection. The server has accepted the
// older ones before, so the error may pass, and they would be left out for good.
func (p *Parts) RepeatFirst(older, newer []string) bool {
	isFirstRejection := !p.repeated && len(p.Files) == 0
	if !isFirstRejection || len(older) == 0 || len(newer) > 0 {
		return false
	}
	p.repeated = true
	return true
}

// Suspect leaves out files because one of them is damaged or too large. The older ones have usually
// been accepted before, so the newer ones go first.
func (p *Parts) Suspect(older, newer []string) bool { return p.leaveOut(newer, older, &p.suspected) }

// MakeRoom leaves out files because they are too many. The older ones go first, or the model would
// never see a file again.
func (p *Parts) MakeRoom(older, newer []string) bool { return p.leaveOut(older, newer, &p.displaced) }

// leaveOut leaves out the likely files on trial. If none is left, the others must be the cause, and
// take the place of those on trial.
func (p *Parts) leaveOut(likely, others []string, onTrial *[]string) bool {
	switch {
	case len(likely) > 0:
		p.Files = append(p.Files, likely...)
		*onTrial = append(*onTrial, likely...)
	case len(others) > 0:
		p.Files = slices.DeleteFunc(p.Files, func(key string) bool { return slices.Contains(*onTrial, key) })
		p.Files = append(p.Files, others...)
		*onTrial = nil
	default:
		return false
	}
	return true
}

// Keys names the files of one conversation. It counts how often each content has come so far.
type Keys map[string]int

// Next names the next file: by a hash of its content, and by how often that content has come. Its
// position would not do, because the agent can leave out earlier messages. Nor would the hash
// alone: a good file that was left out beside a bad one may be sent again.
//
// Logs have these keys, so their form must not change.
func (k Keys) Next(f *tool.File) string {
	sum := sha256.Sum256(f.Data)
	content := fmt.Sprintf("%x", sum[:8])
	k[content]++
	return fmt.Sprintf("%s-%d", content, k[content])
}

// SameContent reports whether two keys name copies of one file.
func SameContent(a, b string) bool {
	content, _, _ := strings.Cut(a, "-")
	return strings.HasPrefix(b, content+"-")
}

// Notice returns what the model reads in place of a file. Claude's stored thinking is bound to this
// text, so it must not change.
func Notice(file tool.Block) string {
	described := tool.Result{Content: []tool.Block{file}}.Text()
	return described + " is left out: the API has rejected it or another file of this conversation, " +
		"for example because of its size."
}
