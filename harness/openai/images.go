package openai

import (
	"net/http"
	"regexp"
	"slices"

	"github.com/keywave-go/keywave/harness/internal/omit"
)

// Servers share no codes for their refusals of images.
var (
	mayBeAboutImages = regexp.MustCompile(`(?i)image|data-uri|\bvision|multimodal`)
	aboutImages      = regexp.MustCompile(`(?i)image|data-uri`)
	aboutImageFault  = regexp.MustCompile(`(?i)\bload|decod|identify|format|valid|corrupt|truncated|too large`)
	aboutImageCount  = regexp.MustCompile(`(?i)(many|multiple|number of)[ -](\w+ )?image|\d images|image count|` +
		`data-uri per request|(at most|more than|up to|only|only supports?) (\d+|one|a single) image`)
	aboutLimit         = regexp.MustCompile(`(?i)many|\bmax|at most|more than|up to|only (supports? )?(\d+|one|a single) image`)
	aboutMissingVision = regexp.MustCompile(
		`(?i)(^images|image inputs?|image_url|vision( add-on)?) (is|are) (not|only) (supported|enabled|loaded)|` +
			`(support|required for) image input|not support (images\s*([.,]|$)|vision|multimodal)|` +
			`not a (multimodal|vision)|unknown variant .image_url|at most 0 image`)
)

var badRequestStatuses = []int{
	http.StatusBadRequest, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity,
}

// leaveOutImages changes refused or w if err may be about the images that were sent. It reports
// whether the next request should go out at once. again says that it would otherwise follow a pause.
func (m *model) leaveOutImages(err error, sent *prompt, refused *omit.Parts, w *workarounds, again bool) bool {
	s, isRefusal := refusalIn(err)
	if !isRefusal || w.has(noImages) || !mayBeAboutImages.Match(s.body) {
		return false
	}
	found := addRefusedImages(refused, s, sent)
	repeats := found && len(refused.Files) == 0
	switch {
	case repeats && again:
		return false
	case repeats:
		m.notify(err, "at once")
		return true
	case found:
		m.notify(err, "without some images")
		return true
	}
	if len(sent.olderImages)+len(sent.newImages)+len(refused.Files) == 0 {
		return false
	}
	// No particular image is to blame, so nothing is recorded. An outage passes, and a local
	// server can gain vision under the same name.
	*refused = omit.Parts{}
	*w |= noImages
	m.notify(err, "without images")
	return true
}

// addRefusedImages adds the images that must stay out for good. It reports whether there were any,
// or whether the same request must fail once more to show that.
func addRefusedImages(refused *omit.Parts, s *serverError, sent *prompt) bool {
	// Other statuses, such as those for credit and timeouts, have causes that pass. So can 500, but
	// local servers also use it for a damaged image.
	isBadRequest := slices.Contains(badRequestStatuses, s.status)
	if !isBadRequest && s.status != http.StatusInternalServerError {
		return false
	}
	blamesRequest := isBadRequest || aboutImageFault.MatchString(s.cause())
	var leaveOut func(older, newer []string) bool
	explaining := sent.newImages
	switch {
	case aboutMissingVision.MatchString(s.cause()):
		return false
	case s.says(aboutImageCount) && s.says(aboutLimit):
		leaveOut = refused.MakeRoom
	case s.says(aboutImageCount):
		// An error such as a timeout can mention the number too, so new images do not explain it.
		leaveOut, explaining = refused.MakeRoom, nil
	case s.says(aboutImages) && blamesRequest:
		leaveOut = refused.Suspect
	default:
		return false
	}
	repeats := refused.RepeatFirst(sent.olderImages, explaining)
	if repeats {
		return true
	}
	return leaveOut(sent.olderImages, sent.newImages)
}
