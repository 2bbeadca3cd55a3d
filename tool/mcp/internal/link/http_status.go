package link

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
)

// A postFailure says why a POST has brought no response.
type postFailure struct {
	*Failure
	answer *Message // the server's own response, if one came with the status of an error
}

func (f *postFailure) lacksHeader() bool {
	return f.Outcome == NotRun && f.answer != nil && Member[int](f.answer.Error, "code") == codeHeaderMismatch
}

// WantsOtherProtocol reports whether the server has answered as one of another version does.
func (f *Failure) WantsOtherProtocol() bool {
	return f.Status == http.StatusBadRequest || f.Status == http.StatusNotFound ||
		f.Status == http.StatusMethodNotAllowed
}

// isFromProxy reports whether a status usually comes from something in front of the server, which
// has given up on it.
func isFromProxy(status int) bool {
	const clientClosed = 499 // of nginx
	return status > http.StatusNotImplemented || status == http.StatusRequestTimeout || status == clientClosed
}

// rejected reads a response with the status of an error or a redirect.
func (x *exchange) rejected(response *http.Response) *postFailure {
	defer response.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(response.Body, 1<<20))
	status := response.StatusCode
	f := &postFailure{Failure: &Failure{Outcome: NotRun, Cause: x.remote.describe(response, body), Status: status}}
	if isFromProxy(status) || status == http.StatusInternalServerError || status == http.StatusSeeOther {
		f.Outcome = Unknown
	}
	if status == http.StatusUnauthorized || isFromProxy(status) { // our own text matters more
		return f
	}
	if packet, ok := parse(body); ok && slices.Contains(x.ids, packet.Messages[0].ID) {
		f.answer = &packet.Messages[0]
	}
	return f
}

func (r *Remote) describe(response *http.Response, body []byte) string {
	status, retryAfter := response.StatusCode, response.Header.Get("Retry-After")
	location, _ := response.Location()
	switch {
	case status/100 == 3 && location != nil:
		return fmt.Sprintf("the redirect to %s/… is not followed", origin(location))
	case status == http.StatusUnauthorized && r.address.Header.Get("Authorization") != "":
		return "it does not accept the token in the header Authorization (401 Unauthorized): " + r.address.LoginAdvice
	case status == http.StatusUnauthorized:
		return "it wants a login (401 Unauthorized): " + r.address.LoginAdvice
	case status == http.StatusForbidden:
		return fmt.Sprintf("it denies access (HTTP 403): %.300q", r.quotable(body))
	case status == http.StatusTooManyRequests && retryAfter != "":
		return fmt.Sprintf("it gets too many requests (HTTP 429, Retry-After: %.40s)", retryAfter)
	}
	return fmt.Sprintf("the server answers %s: %.300s", response.Status, r.quotable(body))
}

// quotable returns a body on one line, without the path and the query of the URL. Many servers get
// their key there, error pages repeat it, and models read errors.
func (r *Remote) quotable(body []byte) string {
	text := strings.Join(strings.Fields(string(body)), " ")
	for _, secret := range append(strings.Split(r.url.RawQuery, "&"), r.url.EscapedPath()) {
		if len(secret) > len("/mcp") {
			text = strings.ReplaceAll(text, secret, "…")
		}
	}
	return text
}
