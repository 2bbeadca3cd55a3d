package kwanthropic

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/anthropics/anthropic-sdk-go/v2/option"
)

// maxFailure is how many bytes of an error response are kept.
const maxFailure = 1000

// noteFailures returns an option that passes each failed attempt to note, until ctx is done. If a
// deadline comes between two attempts, the SDK returns only the error of the context.
func noteFailures(ctx context.Context, note func(error)) option.RequestOption {
	return option.WithMiddleware(func(r *http.Request, next option.MiddlewareNext) (*http.Response, error) {
		response, err := next(r)
		switch {
		case ctx.Err() != nil: // this attempt has not failed by itself
		case err != nil:
			note(withoutURL(err))
		case response.StatusCode >= http.StatusBadRequest:
			note(fmt.Errorf("status %d: %s", response.StatusCode, peek(response)))
		}
		return response, err
	})
}

// withoutURL removes the URL from an error, because it can contain a key.
func withoutURL(err error) error {
	if withURL, ok := err.(*url.Error); ok { // an error around it would have more to say
		return withURL.Err
	}
	return err
}

// peek returns the start of a response's body, and leaves the whole body for the SDK. It reads only
// once, because a body that stalls halfway must not hold up a retry.
func peek(response *http.Response) string {
	body := response.Body
	if body == nil { // a middleware has made the response
		return ""
	}
	start := make([]byte, maxFailure)
	n, _ := body.Read(start) // the SDK meets an error again
	start = start[:n]
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), body), body}
	return strings.ToValidUTF8(string(bytes.TrimSpace(start)), "")
}
