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
	aboutMissingVision = regexp.MustCompile(
		`(?i)(^images|image inputs?|image_url|vision( add-on)?) (is|are) (not|only) (supported|enabled|loaded)|` +
			`(support|required for) image input|not support (images\s*([.,]|$)|vision|multimodal)|` +
			`not a (multimodal|vision)|unknown variant .image_url|at most 0 image`)
)

var badRequestStatuses = []int{
	http.StatusBadRequest, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity,
}

// leaveOutImages changes refused or w if err may be about the images that were sent, and reports
// whether it has done so.
func (m *model) leaveOutImages(err error, sent *prompt, refused *omit.Parts, w *workarounds) bool {
	s, isRefusal := refusalIn(err)
	if !isRefusal || w.has(noImages) || !mayBeAboutImages.Match(s.body) {
		return false
	}
	found := addRefusedImages(refused, s, sent)
	if found {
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

// addRefusedImages adds the images that must stay out for good, and reports whether there were any.
func addRefusedImages(refused *omit.Parts, s *serverError, sent *prompt) bool {
	// Other statuses, such as those for credit and timeouts, have causes that pass. So can 500, but
	// local servers also use it for a damaged image.
	isBadRequest := slices.Contains(badRequestStatuses, s.status)
	if !isBadRequest && s.status != http.StatusInternalServerError {
		return false
	}
	blamesRequest := isBadRequest || aboutImageFault.MatchString(s.cause())
	switch {
	case aboutMissingVision.MatchString(s.cause()):
		return false
	case s.says(aboutImageCount):
		return refused.MakeRoom(sent.olderImages, sent.newImages)
	case s.says(aboutImages) && blamesRequest:
		return refused.Suspect(sent.olderImages, sent.newImages)
	}
	return false
}
