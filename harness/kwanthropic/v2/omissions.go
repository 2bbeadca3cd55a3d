package kwanthropic

import (
	"regexp"
	"slices"

	"github.com/keywave-go/keywave/harness/internal/omit"
	"github.com/keywave-go/keywave/harness/internal/toolong"
)

// Only some of these errors have a code, and the API does not always say which block it means.
var (
	aboutThinking  = regexp.MustCompile(`(?i)thinking.? block|bound to a different conversation`)
	aboutFiles     = regexp.MustCompile(`(?i)image|pdf|document|media`)
	aboutFileCount = regexp.MustCompile(`(?i)many-image|too many|too much`)
	aboutPages     = regexp.MustCompile(`(?i)PDF pages`)
)

// addRejected adds to o what the API may have rejected in a prompt. It reports whether another
// request is worth a try.
func addRejected(o *omit.Parts, err error, sent *prompt) bool {
	reason, rejected := rejectionIn(err)
	switch {
	case !rejected:
		return false
	case toolong.Match(reason): // the agent has a better remedy for that
		return false
	case aboutThinking.MatchString(reason) && sent.hasThinking:
		// The digests cannot see every cause, such as a proxy that changes requests.
		o.Thinking = true
		return true
	case !aboutFiles.MatchString(reason):
		return false
	}
	older, newer := sent.olderFiles, sent.newFiles
	if aboutPages.MatchString(reason) {
		older, newer = sent.pdfsAmong(older), sent.pdfsAmong(newer)
	}
	repeats := o.RepeatFirst(older, newer)
	switch {
	case repeats:
		return true
	case aboutPages.MatchString(reason), aboutFileCount.MatchString(reason):
		return o.MakeRoom(older, newer)
	}
	// The API has accepted the older files before, so a new one is the likely cause. Unlike with
	// Suspect, the new ones do not come back, which saves a request if both kinds are rejected.
	suspects := newer
	if len(suspects) == 0 {
		suspects = older
	}
	o.Files = append(o.Files, suspects...)
	return len(suspects) > 0
}

func (p *prompt) pdfsAmong(files []string) []string {
	return slices.DeleteFunc(slices.Clone(files), func(key string) bool { return !p.isPDF[key] })
}
