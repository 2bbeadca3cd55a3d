package openai

import (
	"encoding/json"

	"github.com/keywave-go/keywave/harness/session"
)

// newUsage converts the counts of a server. Both APIs give the same details about the input.
func newUsage(input, output int, inputDetails json.RawMessage) session.Usage {
	var cache struct {
		Read  int `json:"cached_tokens"`
		Write int `json:"cache_write_tokens"`
	}
	_ = json.Unmarshal(inputDetails, &cache) // details that are missing or odd must not cost the answer
	return session.Usage{Input: input, Output: output, CacheRead: cache.Read, CacheWrite: cache.Write}
}

// outputWithThinking returns the output of a chat completion. Gemini and xAI count their thinking
// only in the total.
func outputWithThinking(input, output int, rawTotal json.RawMessage) int {
	var total int
	err := json.Unmarshal(rawTotal, &total)
	if err != nil || input == 0 { // without both numbers, their difference says nothing
		return output
	}
	return max(output, total-input)
}
