package openai

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/harness/session"
)

func TestUsageShowsTheCacheEvenIfTheAnswerFails(t *testing.T) {
	const (
		details  = `{"cached_tokens":70,"cache_write_tokens":20}`
		chat     = `"usage":{"prompt_tokens":100,"completion_tokens":5,"prompt_tokens_details":` + details + `}`
		response = `"usage":{"input_tokens":100,"output_tokens":5,"input_tokens_details":` + details + `}`
	)
	cached := session.Usage{Input: 100, Output: 5, CacheRead: 70, CacheWrite: 20}
	for event, want := range map[string]session.Usage{
		`{"choices":[],` + chat + `}`:                                                     cached,
		`{"error":{"message":"gone"},` + chat + `}`:                                       cached,
		`{"type":"response.completed","response":{` + response + `}}`:                     cached,
		`{"type":"response.failed","response":{"status":"failed",` + response + `}}`:      cached,
		`{"choices":[],` + strings.Replace(chat, details, "null", 1) + `}`:                {Input: 100, Output: 5},
		`{"choices":[],` + strings.Replace(chat, details, `["of another form"]`, 1) + `}`: {Input: 100, Output: 5},
	} {
		a := answer{stream: func(string) {}}
		_ = a.add([]byte(event)) // some of them are errors
		assert.Equal(t, want, a.usage, event)
	}
}

func TestOutputIncludesThinking(t *testing.T) {
	for counts, want := range map[string]int{
		`"prompt_tokens":40,"total_tokens":120`:  80,
		`"prompt_tokens":40,"total_tokens":50`:   10,
		`"prompt_tokens":40,"total_tokens":0`:    10,
		`"prompt_tokens":40,"total_tokens":"50"`: 10,
		`"total_tokens":50`:                      10,
	} {
		var a answer
		assert.NoError(t, a.add([]byte(`{"usage":{"completion_tokens":10,`+counts+`}}`)))
		assert.Equal(t, want, a.usage.Output, counts)
	}
}
