package openai

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
)

const (
	signedBlock = `{"signature":"S","thinking":"ab","type":"thinking"}`
	hiddenBlock = `{"data":"D","type":"redacted_thinking"}`
	signedItems = `"reasoning_items":[{"type":"reasoning","id":"rs_1"}]`
	callFields  = `"provider_specific_fields":{"thought_signature":"G"}`
	signedCall  = `{"index":0,"id":"a","function":{"name":"f","arguments":"{}"},` + callFields + `}`
	allSigned   = `"reasoning_content":"ab","thinking_blocks":[` + signedBlock + `],` + signedItems +
		`,"tool_calls":[` + signedCall + `,{"index":1,"id":"b","function":{"name":"f","arguments":"{}"}}]`
)

var signedMember = regexp.MustCompile(`thinking_blocks|reasoning_items|provider_specific_fields`)

func deltaEvent(members string) string   { return `{"choices":[{"delta":{` + members + `}}]}` }
func messageEvent(members string) string { return `{"choices":[{"message":{` + members + `}}]}` }

func assertAllSigned(t *testing.T, request string) {
	t.Helper()
	assert.Contains(t, request, `"thinking_blocks":[`+signedBlock+`]`)
	assert.Contains(t, request, signedItems)
	assert.Contains(t, request, `"id":"a",`+callFields)
	assert.Contains(t, request, `"id":"b","type"`)
}

func TestLiteLLMGetsBackItsSignedReasoning(t *testing.T) {
	for _, server := range []http.HandlerFunc{
		events(deltaEvent(allSigned), stop),
		whole(200, messageEvent(allSigned)),
		events(deltaEvent(allSigned), messageEvent(allSigned), stop),
		events(deltaEvent(`"reasoning_content":"ab"`), messageEvent(allSigned), stop),
	} {
		s := newScript(t, Config{API: Chat}, server)
		s.step()
		s.step()
		assertAllSigned(t, s.sent[1])

		other := newScript(t, Config{BaseURL: "http://other.invalid"}, server)
		other.Messages = s.Messages
		other.step()
		assert.NotRegexp(t, signedMember, other.sent[0])
	}
}

func TestThinkingBlocksAreJoined(t *testing.T) {
	block := func(text, signature string) string {
		return deltaEvent(fmt.Sprintf(`"thinking_blocks":[{"type":"thinking","thinking":%q,"signature":%q,"index":0}]`, text, signature))
	}
	a, b, end, hidden := block("a", ""), block("b", ""), block("", "S"), deltaEvent(`"thinking_blocks":[`+hiddenBlock+`]`)
	for name, c := range map[string]struct {
		events []string
		want   string
	}{
		"several":       {[]string{a, b, end, a, block("b", "S"), a, hidden}, signedBlock + "," + signedBlock + "," + hiddenBlock},
		"repeated text": {[]string{a, b, block("ab", "S")}, signedBlock},
		"no text":       {[]string{end}, strings.Replace(signedBlock, "ab", "", 1)},
		"cut off":       {[]string{a}, ""},
		"whole":         {[]string{messageEvent(`"thinking_blocks":[{"type":"thinking","thinking":"x"},` + signedBlock + `]`)}, signedBlock},
		"other shapes":  {[]string{deltaEvent(`"thinking_blocks":"a","reasoning_items":{}`), deltaEvent(`"thinking_blocks":[null]`)}, ""},
	} {
		m := newScript(t, Config{API: Chat}, events(append(c.events, saysHi, stop)...)).step()
		if c.want == "" {
			assert.Empty(t, m.Native, name)
			continue
		}
		var n map[string]json.RawMessage
		require.NoError(t, json.Unmarshal(m.Native, &n))
		assert.Equal(t, "["+c.want+"]", string(n["thinking_blocks"]), name)
	}
}

func TestTheFieldsOfACallCanComeWithAnyPiece(t *testing.T) {
	signed := deltaEvent(`"tool_calls":[` + signedCall + `]`)
	for name, pieces := range map[string][]string{
		"first":    {signed, deltaEvent(`"tool_calls":[{"index":0,"provider_specific_fields":{}}]`)},
		"echo":     {pieceEvent(0, "a", "f", "{"), pieceEvent(0, "", "", "}"), signed},
		"fragment": {pieceEvent(0, "z", "f", "{"), strings.Replace(signed, "{}", "}", 1)},
	} {
		s := newScript(t, Config{API: Chat}, events(append(pieces, stop)...))
		assert.Len(t, s.step().Calls, 1, name)
		s.step()
		assert.Contains(t, s.sent[1], callFields, name)
	}
}

func TestAProviderCanRefuseSignedReasoningInAnyWords(t *testing.T) {
	for _, c := range []struct {
		status        int
		words         string
		first, second int // requests for a step
	}{
		{400, "messages.1.thinking_blocks: Extra inputs are not permitted", 2, 1},
		{400, "thinking_blocks: input is too long", 2, 1},
		{500, "KeyError: 'reasoning_items'", 2, 1},
		{400, "thought_signature is not allowed", 2, 1},
		{400, "No.", 3, 1},
		{403, "No.", 2, 2},
		{400, "Invalid schema", 2, 2},
		{400, "no provider_specific_fields", 2, 1},
		{422, `{"loc":["reasoning_items"],"msg":"No.","input":{"encrypted_content":""}}`, 2, 1},
		{200, "data: [DONE]", 5, 5},
		{422, "want text or image_url", 6, 1},
		{500, "No.", 6, 6},
		{502, "No.", 5, 5},
	} {
		synctest.Test(t, func(t *testing.T) {
			var s *script
			s = newScript(t, Config{API: Chat}, func(w http.ResponseWriter, r *http.Request) {
				if signedMember.MatchString(s.sent[len(s.sent)-1]) {
					http.Error(w, c.words, c.status)
					return
				}
				events(deltaEvent(allSigned), stop)(w, r)
			})
			s.Messages = []session.Message{{Role: session.RoleUser, Content: imagesOf("a")}}
			s.step()
			for _, requests := range []int{c.first, c.second, 1} {
				s.sent = nil
				s.step()
				assert.Equal(t, requests, len(s.sent), c)
				assert.Regexp(t, `base64.*"reasoning_content":"ab".*"id":"a"`, s.sent[len(s.sent)-1], "all else stays")
			}
		})
	}
}

func TestOtherFailuresCostNoSignedReasoning(t *testing.T) {
	good, refusal := events(deltaEvent(allSigned), stop), whole(400, "No.")
	times := func(n int, first http.HandlerFunc, rest ...http.HandlerFunc) []http.HandlerFunc {
		return append(slices.Repeat([]http.HandlerFunc{first}, n), rest...)
	}
	for name, c := range map[string]struct {
		answers []http.HandlerFunc
		failure string
	}{
		"key":           {times(1, whole(401, "No.")), "key"},
		"payment":       {times(1, whole(402, "No.")), "credit"},
		"credit":        {times(1, whole(400, "insufficient_quota")), "credit"},
		"model":         {times(1, whole(400, `{"message":"Invalid model name","provider_specific_fields":{}}`)), "know the model"},
		"length":        {times(1, whole(413, "No.")), "too long"},
		"rate limit":    {times(8, whole(429, "No.")), "no more requests"},
		"no help":       {times(4, refusal), "refused"},
		"ids":           {times(1, refusal, good), ""},
		"a quoted call": {times(1, whole(500, "error parsing tool call: thinking_blocks"), good), ""},
		"outage":        {times(5, whole(503, "No.")), "has failed"},
		"outage ends":   {times(4, whole(503, "No."), good), ""},
		"two causes":    {times(1, whole(500, "thinking_blocks"), refusal, refusal), "refused"},
		"it is needed":  {times(4, whole(503, "No."), refusal, refusal), "has failed"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScript(t, Config{API: Chat}, append(times(1, good, c.answers...), good)...)
			s.step()
			_, err := s.model(t.Context(), s.Request)
			if c.failure == "" {
				assert.NoError(t, err, name)
			} else {
				assert.ErrorContains(t, err, c.failure, name)
			}
			s.step()
			require.Equal(t, len(c.answers)+2, len(s.sent), name)
			assert.Contains(t, s.sent[len(s.sent)-1], signedBlock, name)
		})
	}
}

func TestErrorsThatPassDoNotAddUp(t *testing.T) {
	good, forbidden := events(deltaEvent(allSigned), stop), whole(403, "No.")
	s := newScript(t, Config{API: Chat}, good, forbidden, good, good, forbidden, good)
	for range 5 {
		s.step()
	}
	assertAllSigned(t, s.sent[6])
}

func TestSignedReasoningDoesNotFillTheWindow(t *testing.T) {
	for member, isCut := range map[string]bool{`"S"`: false, `"G"`: false, `"rs_1"`: false, `"ab"`: true} {
		long := strings.Replace(allSigned, member, `"`+strings.Repeat("x", 20_000)+`"`, 1)
		s := newScript(t, Config{API: Chat}, events(deltaEvent(long), stop), events(saysHi, stop))
		agent, err := harness.New(t.Context(), session.OpenMemory(), harness.Config{Model: s.model, Window: 2000})
		require.NoError(t, err)
		for range 2 {
			_, err = agent.Ask(t.Context(), "Work.")
			require.NoError(t, err)
		}
		assert.Equal(t, isCut, strings.Contains(s.sent[2], "left out"), member)
	}
}

func TestStoredSignedReasoningIsSentBack(t *testing.T) {
	stored, err := os.ReadFile("testdata/litellm.jsonl")
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "log")
	require.NoError(t, os.WriteFile(path, stored, 0o600))
	log, err := session.Open(path)
	require.NoError(t, err)
	defer log.Close()
	s := newScript(t, Config{BaseURL: "http://first.invalid"}, events(saysHi, stop))
	agent, err := harness.New(t.Context(), log, harness.Config{Model: s.model})
	require.NoError(t, err)
	_, err = agent.Ask(t.Context(), "Again.")
	require.NoError(t, err)
	assertAllSigned(t, s.sent[0])
}

func TestThePartsOfASummaryAreOneChoice(t *testing.T) {
	part := func(index int, text string) string {
		return fmt.Sprintf(`{"choices":[{"index":%d,"delta":{"content":"","reasoning_content":%q}}]}`, index, text)
	}
	s := newScript(t, Config{API: Chat}, events(part(0, "a"), part(1, "b"), part(0, "c"), part(2, "d"), saysHi, stop))
	assert.Equal(t, "Hi", s.step().Text())
	s.step()
	assert.Contains(t, s.sent[1], `"reasoning_content":"abcd"`)

	for _, second := range []string{
		`"delta":{"reasoning_content":"b","content":"Ho"}`,
		`"delta":{"reasoning_content":"b",` + readCall + `}`,
		`"delta":{"reasoning_content":"b"},"finish_reason":"length"`,
		`"delta":{"reasoning_content":"b"},"message":{}`,
		`"delta":{"reasoning_content":"b","content":[{"type":"tool_use","name":"f","input":{}}]}`,
		`"delta":{"reasoning_content":"b","function_call":{"name":"f"}}`,
		`"delta":{"role":"assistant"}`,
		`"logprobs":null`,
	} {
		s := newScript(t, Config{API: Chat}, events(part(0, "a"), `{"choices":[{"index":1,`+second+`}]}`, saysHi, stop))
		_, err := s.model(t.Context(), s.Request)
		assert.ErrorContains(t, err, "more than one choice", second)
	}
}
