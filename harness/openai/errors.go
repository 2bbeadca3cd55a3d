package openai

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/filtered"
	"github.com/keywave-go/keywave/harness/internal/quotes"
	"github.com/keywave-go/keywave/harness/internal/toolong"
)

var (
	// ErrUnavailable says that the same request can succeed later: the server is busy, has failed,
	// is silent or cannot be reached.
	ErrUnavailable = errors.New("the server is not available")

	// ErrTooManyTools says that the server takes fewer tools. Leave some out with [tool.Filter], or
	// offer them through package codemode.
	ErrTooManyTools = errors.New("the server takes fewer tools")
)

// A failure has the text of an error and its kind. The error itself can contain the key.
type failure struct {
	text        string
	kind        error
	unexplained bool // see toolong.ErrUnexplained
}

func (f *failure) Error() string { return f.text }
func (f *failure) Unwrap() error { return f.kind }

func (f *failure) Is(target error) bool { return f.unexplained && target == toolong.ErrUnexplained }

// isUnexplained reports whether the server has refused a request for a cause that is not known
// here. Such a cause can be in the conversation, so it would meet every later request too.
func isUnexplained(err error) bool {
	s, ok := errors.AsType[*serverError](err)
	if !ok || s.final || s.status == http.StatusNotFound {
		return false
	}
	meaning, _ := s.explain()
	return meaning == plainRefusal
}

// codeOf returns the code and the type of an error, which can name a content filter. Its text is
// left out, because that can mention a filter or a policy for any reason.
func codeOf(err error) string {
	s, ok := errors.AsType[*serverError](err)
	if !ok {
		return "error"
	}
	return "error " + s.codes()
}

// kindOf returns the exported error that applies, or nil.
func kindOf(err error) error {
	if s, ok := errors.AsType[*serverError](err); ok {
		_, kind := s.explain()
		return kind
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	if untrusted || err == errTooLong || errors.Is(err, http.ErrSchemeMismatch) {
		return nil
	}
	return ErrUnavailable
}

const (
	attempts     = 4               // how often a request is sent
	busyAttempts = 8               // the same at a rate limit: the pauses outlast a limit per minute
	maxPause     = 2 * time.Minute // if the server asks for a longer one, the request fails
)

// errRefusedOnWindows is WSAECONNREFUSED, which does not match [syscall.ECONNREFUSED].
const errRefusedOnWindows = syscall.Errno(10061)

// isWrongAddress reports whether the host does not exist, or no server runs there.
func isWrongAddress(err error) bool {
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
		return true
	}
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, errRefusedOnWindows)
}

// pauseAfter returns how long to wait before a request is sent again, or false if it is given up.
func pauseAfter(err error, attempt int) (pause time.Duration, again bool) {
	if isWrongAddress(err) {
		return 0, false
	}
	backoff := min(time.Second<<(attempt-1), time.Minute)
	pause, most := backoff, attempts
	if s, ok := errors.AsType[*serverError](err); ok {
		pause = max(pause, s.pause())
		if s.status == http.StatusTooManyRequests {
			most = busyAttempts
		}
	}
	again = kindOf(err) == ErrUnavailable && attempt < most && pause <= maxPause
	jitter := rand.N(backoff / 2) // or agents that were refused together would come back together
	return pause + jitter, again
}

// A serverError is an error that the server has sent.
type serverError struct {
	status     int
	body       []byte
	nested     []byte // the error within the body, if that is an event around it
	retryAfter string // the header
	final      bool   // a code of the Responses API names a rule of the provider
}

var (
	statusMember = regexp.MustCompile(`"(?:code|status|status_code)"\s*:\s*"?([45]\d\d)\b`)
	textMember   = regexp.MustCompile(`"(\w+)"\s*:\s*("(?:[^"\\]|\\.)*")`)
	tryAgainIn   = regexp.MustCompile(`(?:again|retry) in ((?:[\d.]+(?:ms|[hms]))+)`)

	rateLimit = regexp.MustCompile(`(?i)rate.?limit|too.many.requests`)
	invalid   = regexp.MustCompile(`\binvalid_|content_filter|policy_violation`)
	noCredit  = regexp.MustCompile(`(?i)insufficient.(quota|balance|credit)|` +
		`credit_balance_exhausted|(spend|organization_usage)_limit_exceeded`)
	refusedCall  = regexp.MustCompile(`tool_use_failed`)
	badSchema    = regexp.MustCompile(`(?i)invalid schema|invalid_function_parameters`)
	unknownModel = regexp.MustCompile(`model_not_found|Invalid model name`)
	wrongAPI     = regexp.MustCompile(`(?i)(use|only supported (in|by)) (the )?(/?v1/responses|responses API)|` +
		`chatCompletion operation does not work with the specified model`)
	notFound  = regexp.MustCompile(`(?i)not.?found|not exist|(invalid|unknown) .*url|cannot post|404|^\s*$`)
	manyTools = regexp.MustCompile(`(?i)tools'?\s*: (array too long|maximum number)|too many (tools|functions)|` +
		`maximum tools|(at most|more than|maximum of) \d+ (tools|function)`)
)

// errorInAnswer returns an error that came after the status 200, with the status that it stands for.
func errorInAnswer(body []byte) *serverError {
	s := &serverError{status: http.StatusInternalServerError, body: body, nested: nestedError(body)}
	switch found := statusMember.FindSubmatch(body); {
	case found != nil:
		s.status, _ = strconv.Atoi(string(found[1]))
	case s.says(rateLimit):
		s.status = http.StatusTooManyRequests
	case invalid.MatchString(s.ownWords()):
		s.status = http.StatusBadRequest
	}
	return s
}

// nestedError returns the member "error" of an event, or nil.
func nestedError(event []byte) []byte {
	var e struct{ Error json.RawMessage }
	_ = json.Unmarshal(event, &e) // an error can also be plain text
	return e.Error
}

// serverTrouble matches the codes of the Responses API that do not blame the request.
var serverTrouble = regexp.MustCompile(`(?i)server|internal|upstream|overload|unavailable|timeout|slow|^\d*$`)

// providerRule matches the codes of requests that are forbidden, and so are not sent in another form.
var providerRule = regexp.MustCompile(`policy|residency`)

// streamError returns an error that came within the answer. Responses keeps adding codes for
// refusals, so there an unknown code is taken for one. Servers for chats share no codes.
func (a *answer) streamError(body []byte) error {
	s := errorInAnswer(body)
	temporary := s.status == http.StatusTooManyRequests || serverTrouble.MatchString(s.member("code")) ||
		s.member("type") == "server_error"
	if a.responds && !temporary && !statusMember.Match(body) {
		s.status = http.StatusBadRequest
		s.final = providerRule.MatchString(s.member("code"))
	}
	return s
}

func (s *serverError) Error() string {
	text, _ := s.explain()
	if s.status == http.StatusOK {
		return text + ": " + s.cause()
	}
	return fmt.Sprintf("%s (%d): %s", text, s.status, s.cause())
}

// plainRefusal is the meaning of an error about which nothing more is known.
const plainRefusal = "the server has refused the request"

// explain says what the error means, and returns its kind.
func (s *serverError) explain() (text string, kind error) {
	switch {
	case s.status == http.StatusOK:
		return "the server has not sent a chat completion", nil
	case s.status/100 == 3:
		return "the server sends the request on to another address: if you trust that, use it as the base URL", nil
	case s.status == http.StatusUnauthorized:
		return "the server does not accept the key", nil
	case s.status == http.StatusPaymentRequired, s.saysNoCredit():
		return "the account has no credit left", nil
	case s.says(refusedCall), s.status >= 500 && s.says(unreadableCall):
		return "the server cannot read a call of the model", ErrUnavailable
	case s.says(manyTools):
		return "the server takes fewer tools: leave some out, or use code mode, which needs one", ErrTooManyTools
	case s.says(badSchema):
		return "a tool must be left out or offered in code mode, as the server has refused the request", nil
	case s.status == http.StatusRequestEntityTooLarge, toolong.Match(s.ownWords()):
		return "the conversation is too long for the model", harness.ErrTooLong
	case s.says(wrongAPI):
		return "the model needs the Responses API: set Config.API to openai.Responses, or pass --api responses", nil
	case s.namesFilter() && s.final:
		return harness.ErrFiltered.Error(), filtered.Final(harness.ErrFiltered)
	case s.namesFilter():
		return harness.ErrFiltered.Error(), harness.ErrFiltered
	case s.status == http.StatusForbidden:
		return "the server does not allow the request", nil
	case s.says(unknownModel):
		return "the server does not know the model", nil
	case s.status == http.StatusNotFound && s.says(notFound):
		return "the server does not know the model, or the base URL is wrong: most end with /v1", nil
	case s.status == http.StatusTooManyRequests:
		return "the server accepts no more requests at the moment", ErrUnavailable
	case s.status == http.StatusRequestTimeout, s.status >= 500:
		return "the server has failed", ErrUnavailable
	}
	return plainRefusal, nil
}

// member returns the first text with a name, at any depth. Servers nest their errors in many ways.
// An event has a type of its own, which must not hide that of the error in it.
func (s *serverError) member(name string) string {
	return cmp.Or(firstText(s.nested, name), firstText(s.body, name))
}

func firstText(body []byte, name string) (text string) {
	for _, found := range textMember.FindAllSubmatch(body, -1) {
		if string(found[1]) == name && json.Unmarshal(found[2], &text) == nil && text != "" {
			break
		}
	}
	return text
}

// cause returns the message in the body, or the whole body.
func (s *serverError) cause() string {
	text := cmp.Or(s.member("message"), s.member("error"), s.member("detail"), s.member("msg"))
	if raw := s.member("raw"); raw != "" { // OpenRouter passes on the error of the provider
		text += ": " + (&serverError{body: []byte(raw)}).cause()
	}
	return cmp.Or(text, strings.TrimSpace(string(s.body)))
}

func (s *serverError) codes() string { return s.member("code") + " " + s.member("type") }

// summary returns the cause and its codes. The rest of a body can quote the conversation.
func (s *serverError) summary() string { return s.cause() + " " + s.codes() }

// ownWords is summary without what the cause quotes. It does not suit every verdict: LiteLLM puts
// the provider's codes into the cause, even after a quote, and a validator may name a refused image
// only by quoting it.
func (s *serverError) ownWords() string { return quotes.OwnWords(s.cause()) + " " + s.codes() }

// These are the codes and words of known content filters. Other policies are missing on purpose,
// because they can be about the account, or tell an agent to stop.
var (
	filterCode = regexp.MustCompile(`\b(content_filter|content_policy_violation|(cyber|bio)_policy|` +
		`data_inspection_failed|1301)\b`) // the number is Zhipu's
	filterWords = regexp.MustCompile(`(?i)ContentPolicyViolationError|DataInspectionFailed|` +
		`content management policy|content exists risk|(input|prompt) was flagged|` +
		`limited access to this content for safety reasons|violated guardrail policy`)
)

// namesFilter does not look for codes in the message, where one can be the name of a tool.
func (s *serverError) namesFilter() bool {
	blamesRequest := s.status == http.StatusBadRequest || s.status == http.StatusForbidden
	codes := s.codes() + " " + s.member("error_type") // OpenRouter's code only repeats the status
	isNamed := filterCode.MatchString(codes) || filterWords.MatchString(s.ownWords())
	return blamesRequest && isNamed
}

func (s *serverError) saysNoCredit() bool { return noCredit.MatchString(s.ownWords()) }

func (s *serverError) says(wording *regexp.Regexp) bool { return wording.MatchString(s.summary()) }

// pause returns how long the server asks to wait, or 0.
func (s *serverError) pause() time.Duration {
	if at, err := http.ParseTime(s.retryAfter); err == nil {
		return time.Until(at)
	}
	text := s.member("retryDelay") // Google
	if s.retryAfter != "" {
		text = s.retryAfter + "s"
	} else if found := tryAgainIn.FindStringSubmatch(s.cause()); found != nil {
		text = found[1]
	}
	pause, _ := time.ParseDuration(text)
	return pause
}
