package kwanthropic

import (
	"errors"
	"net/http"
	"strings"

	"github.com/anthropics/anthropic-sdk-go/v2"
)

// rejectionIn returns what the API has said if it has rejected the content of a request, so that
// the same request would fail again. Bedrock can do so within a stream, under a name of its own.
func rejectionIn(err error) (reason string, rejected bool) {
	apiErr, isFromAPI := errors.AsType[*anthropic.Error](err)
	if !isFromAPI {
		return "", false
	}
	inStream := apiErr.StatusCode == http.StatusOK
	isInvalid := apiErr.Type() == anthropic.ErrorTypeInvalidRequestError || apiErr.Type() == "validationException"
	return apiErr.RawJSON(), apiErr.StatusCode == http.StatusBadRequest || inStream && isInvalid
}

func hasStatus(err error, status int) bool {
	apiErr, isFromAPI := errors.AsType[*anthropic.Error](err)
	return isFromAPI && apiErr.StatusCode == status
}

// isAboutContainer reports whether the API refuses, or cannot find, the container of a request.
func isAboutContainer(err error) bool {
	reason, rejected := rejectionIn(err)
	lasts := rejected || hasStatus(err, http.StatusNotFound)
	return lasts && strings.Contains(strings.ToLower(reason), "container")
}
