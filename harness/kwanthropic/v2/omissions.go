package kwanthropic

import (
	"regexp"
	"slices"

	"github.com/keywave-go/keywave/harness/internal/toolong"
)

// omissions are parts of a conversation that the API has rejected. They are stored with the next
// answer, so that later requests leave out the same parts. Otherwise each request would fail once,
// and the cache and the thinking would be lost each time.
type omissions struct {
	Files    []string `json:"files,omitempty"`    // see [prompt.fileKey]
	Thinking bool     `json:"thinking,omitempty"` // all thinking before that answer

	displaced []string // the older ones among Files that only had to make room
}

// Only some of these errors have a code, and the API does not always say which block it means.
var (
	aboutThinking  = regexp.MustCompile(`(?i)thinking.? block|bound to a different conversation`)
	aboutFiles     = regexp.MustCompile(`(?i)image|pdf|document|media`)
	aboutFileCount = regexp.MustCompile(`(?i)many-image|too many|too much`)
	aboutPages     = regexp.MustCompile(`(?i)PDF pages`)
)

// extend adds what the API may have rejected in a prompt. It reports whether there was anything
// to add, so that the next request will differ.
func (o *omissions) extend(err error, sent *prompt) bool {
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
	case aboutPages.MatchString(reason):
		return o.makeRoom(sent.pdfsAmong(sent.olderFiles), sent.pdfsAmong(sent.newFiles))
	case aboutFileCount.MatchString(reason):
		return o.makeRoom(sent.olderFiles, sent.newFiles)
	}
	// The API has accepted the older files before, so a new one is the likely cause.
	suspects := sent.newFiles
	if len(suspects) == 0 {
		suspects = sent.olderFiles
	}
	o.Files = append(o.Files, suspects...)
	return len(suspects) > 0
}

// makeRoom leaves out some of the files that were too many for a request. The older ones go first,
// or Claude would never see a file again.
func (o *omissions) makeRoom(older, newer []string) bool {
	switch {
	case len(older) > 0:
		o.Files = append(o.Files, older...)
		o.displaced = append(o.displaced, older...)
	case len(newer) > 0:
		// They are too many by themselves, so the older ones can come back. A new file never comes
		// back, or two different errors could take turns for ever.
		o.Files = slices.DeleteFunc(o.Files, func(key string) bool { return slices.Contains(o.displaced, key) })
		o.Files, o.displaced = append(o.Files, newer...), nil
	default:
		return false
	}
	return true
}

func (p *prompt) pdfsAmong(files []string) []string {
	return slices.DeleteFunc(slices.Clone(files), func(key string) bool { return !p.isPDF[key] })
}
