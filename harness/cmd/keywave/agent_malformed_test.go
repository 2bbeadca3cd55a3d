package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// malformingModel reads the files a and b, and is then done. Where fails returns a reason, it sends
// only that and the text. The function returns the last request.
func malformingModel(t *testing.T, text string, fails func(request int, body string) string) (url string, last func() string) {
	var requests atomic.Int32
	var lastBody atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		lastBody.Store(string(body))
		n := int(requests.Add(1))
		delta, reason := `{"content":"Done."}`, "stop"
		if n <= 2 {
			delta = fmt.Sprintf(`{"tool_calls":[{"index":0,"id":"c","function":{"name":"read","arguments":"{\"path\":\"%c\"}"}}]}`, "ab"[n-1])
		} else if failure := fails(n, string(body)); failure != "" {
			delta, reason = fmt.Sprintf(`{"content":%q}`, text), failure
		}
		fmt.Fprintf(w, "data: "+`{"choices":[{"delta":%s,"finish_reason":%q}]}`+"\n\ndata: [DONE]\n\n", delta, reason)
	}))
	t.Cleanup(server.Close)
	return server.URL, func() string { return lastBody.Load().(string) }
}

var fruitFiles = map[string]string{"a": strings.Repeat("an apricot for each day of the year\n", 500), "b": "banana"}

func TestTheAgentKeepsEveryResultThroughThreeMalformedAnswers(t *testing.T) {
	t.Parallel()
	url, last := malformingModel(t, "", func(request int, _ string) string {
		if request <= 5 {
			return "function_call_filter: MALFORMED_FUNCTION_CALL"
		}
		return ""
	})
	assert.Contains(t, outputOf(t, agentIn(t, dirWith(t, fruitFiles), url, "Read.")), "Done.")
	assert.Equal(t, 500, strings.Count(last(), "apricot"))
	assert.Contains(t, last(), "banana")
}

func TestTheAdviceAfterMalformedAnswersHelps(t *testing.T) {
	t.Parallel()
	for _, reason := range []string{"UNEXPECTED_TOOL_CALL", "malformed_tool_use"} {
		url, _ := malformingModel(t, "", func(_ int, body string) string {
			if strings.Contains(body, "apricot") { // the history is too long for this model
				return reason
			}
			return ""
		})
		dir, log := dirWith(t, fruitFiles), filepath.Join(t.TempDir(), "log")
		out, err := agentIn(t, dir, url, "--log", log, "Read.").CombinedOutput()
		require.Error(t, err)
		assert.Regexp(t, reason+`.*--window.*run the command again with --log`, string(out))
		assert.Contains(t, outputOf(t, agentIn(t, dir, url, "--log", log, "--window", "5000")), "Done.")
	}
}

func TestNoRepeatIsAdvisedAfterSomeTextOrWithoutALog(t *testing.T) {
	t.Parallel()
	for text, args := range map[string][]string{"Well": {"Read."}, "": {"--no-log", "Read."}} {
		url, _ := malformingModel(t, text, func(int, string) string { return "MALFORMED_RESPONSE" })
		out, err := agentIn(t, dirWith(t, fruitFiles), url, args...).CombinedOutput()
		require.Error(t, err)
		assert.Contains(t, string(out), "--window")
		assert.NotContains(t, string(out), "try again")
	}
}
