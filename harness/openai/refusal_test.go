package openai

import (
	"errors"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/internal/toolong"
)

func idsIn(request string) (ids []string) {
	for _, found := range regexp.MustCompile(`id":"(.*?)"`).FindAllStringSubmatch(request, -1) {
		ids = append(ids, found[1])
	}
	return ids
}

func TestRefusedIDsAreSentInAFormThatAllAccept(t *testing.T) {
	for _, status := range []int{400, 404, 422, 500} {
		synctest.Test(t, func(t *testing.T) {
			var s *script
			lastIDs := func() []string { return idsIn(s.sent[len(s.sent)-1]) }
			strict := func(w http.ResponseWriter, r *http.Request) {
				if slices.ContainsFunc(lastIDs(), func(id string) bool { return len(id) != 9 }) {
					http.Error(w, "No.", status)
					return
				}
				events(saysHi, stop)(w, r)
			}
			twoCalls := events(pieceEvent(0, "abcDEF123", "f", "{}"), pieceEvent(1, "abcDEF123_1_1_2", "f", "{}"), stop)
			s = newScript(t, Config{API: Chat}, twoCalls, strict)
			first := s.step()
			assert.Equal(t, "Hi", s.step().Text())
			ids := lastIDs()
			require.Len(t, ids, 4)
			assert.Equal(t, "abcDEF123", ids[0])
			assert.NotEqual(t, ids[0], ids[1])
			assert.Regexp(t, "^[[:alnum:]]+$", ids[1])
			assert.Equal(t, ids[:2], ids[2:], "the results have the ids of their calls")
			assert.Equal(t, "abcDEF123_1_1_2", first.Calls[1].ID, "the conversation is unchanged")

			requests := len(s.sent)
			s.step()
			assert.Len(t, s.sent, requests+1, "the form is remembered")
			assert.Equal(t, ids, lastIDs())
		})
	}
}

func TestIDsStayIfChangingThemDoesNotHelp(t *testing.T) {
	good, refusal := events(pieceEvent(0, "a", "f", "{}"), stop), whole(400, "No.")
	s := newScript(t, Config{API: Chat}, good, refusal, refusal, good)
	s.step()
	_, err := s.model(t.Context(), s.Request)
	require.ErrorIs(t, err, toolong.ErrUnexplained)
	s.step()
	assert.Equal(t, []string{"a", "a"}, idsIn(s.sent[3]))
}

func TestWhichRefusalsAreFinalOrUnexplained(t *testing.T) {
	failed := func(code string) http.HandlerFunc {
		return events(`{"type":"response.failed","response":{"error":{"code":"` + code + `","message":"No."}}}`)
	}
	for name, c := range map[string]struct {
		server      http.HandlerFunc
		requests    int
		unexplained bool
	}{
		"any words":    {whole(400, "No."), 1, true},
		"in a stream":  {events(`{"error":{"code":400,"message":"No."}}`), 1, true},
		"key":          {whole(401, "No."), 1, false},
		"schema":       {whole(400, "Invalid schema"), 1, false},
		"outage":       {whole(503, "No."), 4, false},
		"policy":       {failed("bio_policy"), 1, false},
		"residency":    {failed("data_residency_mismatch"), 1, false},
		"a new code":   {failed("wrong_moon"), 1, true},
		"server error": {failed("server_error"), 4, false},
		"timeout":      {failed("vector_store_timeout"), 4, false},
		"no code":      {failed(""), 4, false},
		"rate limit":   {failed("rate_limit_exceeded"), 8, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScript(t, Config{}, c.server)
			_, err := s.model(t.Context(), s.Request)
			require.Error(t, err, name)
			assert.Len(t, s.sent, c.requests, name)
			assert.Equal(t, c.unexplained, errors.Is(err, toolong.ErrUnexplained), name)
		})
	}
}

func TestAgentsDoNotRetryInStep(t *testing.T) {
	var pauses []time.Duration
	for range 100 {
		pause, _ := pauseAfter(&serverError{status: 429, retryAfter: "10"}, 3)
		pauses = append(pauses, pause)
	}
	assert.GreaterOrEqual(t, slices.Min(pauses), 10*time.Second)
	assert.Greater(t, slices.Max(pauses)-slices.Min(pauses), time.Second)
}

func TestAConnectionThatWindowsRefusesIsNotRetried(t *testing.T) {
	_, again := pauseAfter(&net.OpError{Op: "dial", Err: os.NewSyscallError("connectex", syscall.Errno(10061))}, 1)
	assert.False(t, again)
}

func TestASessionGoesOnWhereEachMessageNeedsReasoning(t *testing.T) {
	const refusal = "The `reasoning_content` in the thinking mode must be passed back to the API."
	withoutReasoning := events(pieceEvent(0, "a", "f", "{}"), stop)
	s := newScript(t, Config{API: Chat}, withoutReasoning, whole(400, refusal), events(saysHi, stop))
	s.step()
	assert.Equal(t, "Hi", s.step().Text())
	assert.NotContains(t, s.sent[1], "reasoning_content")
	assert.Contains(t, s.sent[2], `"reasoning_content":" "`)

	s.step()
	require.Len(t, s.sent, 4, "the form is remembered")
	assert.Contains(t, s.sent[3], `"reasoning_content":" "`)
}

func TestAPlaceholderReplacesEmptyReasoningButNoOther(t *testing.T) {
	answer := func(reasoning string) http.HandlerFunc {
		return events(deltaEvent(`"reasoning_content":"`+reasoning+`"`), pieceEvent(0, "a", "f", "{}"), stop)
	}
	refusal := whole(400, "reasoning_content is missing")
	s := newScript(t, Config{API: Chat}, answer("Hm."), answer(""), refusal, events(saysHi, stop))
	for range 3 {
		s.step()
	}
	require.Len(t, s.sent, 4)
	assert.Regexp(t, `"reasoning_content":"Hm\.".*"reasoning_content":""`, s.sent[2])
	assert.Regexp(t, `"reasoning_content":"Hm\.".*"reasoning_content":" "`, s.sent[3])
}

func TestTheAnswerBetweenResultsAndAMessageGetsAPlaceholderToo(t *testing.T) {
	s := newScript(t, Config{API: Chat}, events(pieceEvent(0, "a", "f", "{}"), stop),
		whole(400, "roles must alternate"), whole(400, "reasoning_content is missing"), events(saysHi, stop))
	s.step()
	s.Messages = append(s.Messages, hello...)
	s.step()
	require.Len(t, s.sent, 4)
	assert.Contains(t, s.sent[3], `{"content":"I have the results.","reasoning_content":" ","role":"assistant"}`)
}

func TestANestedErrorIsReadLikeAPlainOne(t *testing.T) {
	for failure, want := range map[string]struct {
		text     string
		requests int
	}{
		`"type":"insufficient_quota"`:                       {"no credit", 1},
		`"code":"credit_balance_exhausted"`:                 {"no credit", 1},
		`"code":"project_spend_limit_exceeded"`:             {"no credit", 1},
		`"code":"organization_usage_limit_exceeded"`:        {"no credit", 1},
		`"type":"rate_limit_error","code":"slow_down"`:      {"no more requests", 8},
		`"type":"invalid_request_error"`:                    {"has refused", 1},
		`"type":"server_error","code":"new"`:                {"has failed", 4},
		`"type":"request_too_large"`:                        {"too long", 1},
		`"message":"Invalid model name passed in model=m."`: {"does not know the model", 1},
	} {
		for _, before := range []string{"", `data: {"type":"response.created"}` + "\n\n"} {
			plain := `{` + failure + `,"message":"No."}`
			for _, data := range []string{plain, `{"type":"error","error":` + plain + `}`} {
				synctest.Test(t, func(t *testing.T) {
					s := newScript(t, Config{}, whole(200, before+"event: error\ndata: "+data))
					_, err := s.model(t.Context(), s.Request)
					assert.ErrorContains(t, err, want.text, data)
					assert.Len(t, s.sent, want.requests, data)
					assert.Equal(t, want.text == "has refused", errors.Is(err, toolong.ErrUnexplained), data)
				})
			}
		}
	}
}

func TestWhatStandsBesideANestedErrorStillCounts(t *testing.T) {
	const event = "event: error\n" + `data: {"type":"error","status":401,"message":"Who?","error":{"type":"odd"}}`
	s := newScript(t, Config{}, whole(200, event))
	_, err := s.model(t.Context(), s.Request)
	assert.ErrorContains(t, err, "does not accept the key (401): Who?")
}
