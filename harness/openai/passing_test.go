package openai

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
)

// failNext makes the next n requests fail, whatever they contain.
func (s *pickyServer) failNext(n, status int, wording string) {
	s.config.Client = &http.Client{Transport: transport(func(w http.ResponseWriter, r *http.Request) {
		if n == 0 {
			s.serve(w, r)
			return
		}
		n--
		s.requests++
		http.Error(w, fmt.Sprintf(`{"error":{"message":%q}}`, wording), status)
	})}
}

func TestAcceptedImagesSurviveOneError(t *testing.T) {
	for _, tt := range []struct {
		status               int
		wording, turns, want string
	}{
		{400, "Unable to process input image. Please retry", " ", "a:2 a:1"},
		{500, "failed to decode image", " ", "a:2 a:1"},
		{400, "Too many images", " ", "a:2 a:1"},
		{500, "Timed out while processing 2 images", "b ", "ab:2 ab:1"},
		{500, "Time limit exceeded with 2 images: only 20 MiB free", "b ", "ab:2 ab:1"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newPickyServer(t, "", "")
			s.turns("a")
			var notices strings.Builder
			s.config.Notices = &notices
			s.failNext(1, tt.status, tt.wording)
			assert.Equal(t, tt.want, s.turns(tt.turns), tt.wording)
			assert.Contains(t, notices.String(), map[int]string{400: "again at once", 500: "again in 1s"}[tt.status])
		})
	}
}

func TestAnAcceptedImageIsLeftOutAfterTwoErrors(t *testing.T) {
	s := newPickyServer(t, "", damaged)
	s.turns("X")
	s.refuses = "X"
	assert.Equal(t, ":3 a:1", s.turns(" a"))
}

func TestAnErrorThatQuotesACallChangesNoRequest(t *testing.T) {
	const call = `<img src="images/logo.png" loading="lazy"> encrypted_content is not supported: prompt is too long`
	for _, wording := range []string{
		"Failed to parse input at pos 90: ", "error parsing tool call: raw=", "tool call parsing failed: ",
		"Failed to parse tool call arguments as JSON: ", "tool_use_failed: ",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newPickyServer(t, "", "")
			s.turns("a")
			s.failNext(3, 500, wording+call)
			assert.Equal(t, "ab:4 ab:1", s.turns("b "), wording)
			assert.Contains(t, s.accepted, "sealed-1")
		})
	}
}

func TestReasoningSurvivesAServerErrorThatPasses(t *testing.T) {
	for status, outlasted := range map[int]int{500: 1, 503: 3} {
		for failures, survives := range map[int]bool{1: true, outlasted: true, outlasted + 1: false} {
			synctest.Test(t, func(t *testing.T) {
				s := newPickyServer(t, "", "")
				s.turns("")
				s.failNext(failures, status, "The encrypted content could not be verified.")
				assert.Equal(t, fmt.Sprintf(":%d :1", failures+1), s.turns(" "))
				assert.Equal(t, survives, strings.Contains(s.accepted, "sealed-1"))
			})
		}
	}
}

func TestAWorkaroundThatLosesNothingWaitsForNoRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newPickyServer(t, "", "")
		s.turns("")
		s.failNext(1, 500, "Encrypted content is not supported.")
		start := time.Now()
		assert.Equal(t, ":2", s.turns(""))
		assert.Zero(t, time.Since(start))
	})
}

func TestADeadlineNamesTheLastFailure(t *testing.T) {
	const named = "^context deadline exceeded; the last failure was: openai: m at .*"
	hang := func(w http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
		w.WriteHeader(http.StatusGatewayTimeout)
	}
	for want, answers := range map[string][]http.HandlerFunc{
		named + `limit of \[key\]`:    {whole(503, "down"), whole(429, "spend limit of sk-1")},
		named + "down":                {whole(503, "down"), hang},
		"^context deadline exceeded$": {hang},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScript(t, Config{APIKey: "sk-1"}, answers...)
			agent, err := harness.New(t.Context(), session.OpenMemory(), harness.Config{Model: s.model})
			require.NoError(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_, err = agent.Ask(ctx, "Hello.")
			require.ErrorIs(t, err, context.DeadlineExceeded)
			assert.Regexp(t, want, err.Error())
		})
	}
}

func TestACancelNamesNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScript(t, Config{}, whole(503, "down"))
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(2*time.Second, cancel)
		_, err := s.model(ctx, s.Request)
		assert.Same(t, context.Canceled, err)
	})
}
