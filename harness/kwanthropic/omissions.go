package kwanthropic

import (
	"errors"
	"net/http"
	"regexp"

	"github.com/anthropics/anthropic-sdk-go"

	"github.com/keywave-go/keywave/harness/internal/toolong"
)

// omissions are parts of a conversation that the API has rejected. They are stored with the next
// answer, so that later requests leave out the same parts. Otherwise each request would fail once,
// and the cache and the thinking would be lost each time.
type omissions struct {
	Files    []string `json:"files,omitempty"`    // see [prompt.fileKey]
	Thinking bool     `json:"thinking,omitempty"` // all thinking before that answer
}

// The API has no codes for these errors, and does not always say which block it means.
var (
	aboutThinking  = regexp.MustCompile(`(?i)thinking.? block|bound to a different conversation`)
	aboutFiles     = regexp.MustCompile(`(?i)image|pdf|document|media`)
	aboutFileCount = regexp.MustCompile(`(?i)many-image|too many|too much`)
)

// extend adds what the API may have rejected in a prompt. It reports whether there was anything
// to add, so that the next request will differ.
func (o *omissions) extend(err error, sent *prompt) bool {
	apiErr, isFromAPI := errors.AsType[*anthropic.Error](err)
	if !isFromAPI || apiErr.StatusCode != http.StatusBadRequest {
		return false
	}
	reason := apiErr.RawJSON()
	switch {
	case toolong.Match(reason): // the agent has a better remedy for that
		return false
	case aboutThinking.MatchString(reason) && sent.hasThinking:
		// The digests cannot see every cause, such as a proxy that changes requests.
		o.Thinking = true
		return true
	case !aboutFiles.MatchString(reason):
		return false
	}
	// The API has accepted the older files before, so a new one is the likely cause. But if there are
	// too many, leaving out the new ones would keep Claude from ever seeing a file again.
	suspects, others := sent.newFiles, sent.olderFiles
	if aboutFileCount.MatchString(reason) {
		suspects, others = others, suspects
	}
	if len(suspects) == 0 {
		suspects = others
	}
	o.Files = append(o.Files, suspects...)
	return len(suspects) > 0
}
