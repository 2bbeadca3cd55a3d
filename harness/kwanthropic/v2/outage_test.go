package kwanthropic_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anthropics/anthropic-sdk-go/v2"
	"github.com/anthropics/anthropic-sdk-go/v2/option"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/oddtools"
	"github.com/keywave-go/keywave/harness/kwanthropic/v2"
)

func TestATurnOutlastsAShortOutage(t *testing.T) {
	const inStream, short = http.StatusOK, 29 * time.Second
	for _, tt := range []struct {
		status         int
		outage, within time.Duration
		latency        time.Duration
		options        []option.RequestOption
		answer         string
	}{
		{status: 529, outage: short, within: 40 * time.Second, answer: "Done."},
		{status: 500, outage: short, within: 40 * time.Second, answer: "Done."},
		{status: 529, outage: time.Hour, within: 40 * time.Second},
		{status: 529, outage: short, options: []option.RequestOption{option.WithMaxRetries(0)}},
		{status: inStream, outage: short, within: 47 * time.Second, answer: "Done."},
		{status: inStream, outage: time.Hour, within: 47 * time.Second},
		{status: inStream, outage: time.Hour, latency: time.Minute, within: 5 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			server := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				time.Sleep(tt.latency)
				w.Header().Set("Content-Type", "text/event-stream")
				if time.Since(start) >= tt.outage {
					fmt.Fprint(w, done)
					return
				}
				w.WriteHeader(tt.status)
				fmt.Fprint(w, started+overloaded)
			})
			client := anthropic.NewClient(append(tt.options, option.WithoutEnvironmentDefaults(), option.WithAPIKey("key"),
				option.WithBaseURL(oddtools.URL), option.WithHTTPClient(oddtools.Client(server)))...)
			answer, err := ask(t, newLog(t), kwanthropic.New(client.Messages, plain), nil)
			assert.Equal(t, tt.answer, answer, "%+v: %v", tt, err)
			assert.LessOrEqual(t, time.Since(start), tt.within, "%+v", tt)
		})
	}
}

// askWithin is a turn with a deadline.
func askWithin(t *testing.T, limit time.Duration, client *http.Client, options ...option.RequestOption) (string, error) {
	sdk := anthropic.NewClient(append(options, option.WithoutEnvironmentDefaults(), option.WithAPIKey("key"),
		option.WithBaseURL(oddtools.URL), option.WithHTTPClient(client))...)
	agent, err := harness.New(t.Context(), newLog(t), harness.Config{Model: kwanthropic.New(sdk.Messages, plain)})
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return agent.Ask(ctx, "Go.")
}

// failingFor returns a client whose server fails for some time, and then answers.
func failingFor(outage time.Duration, status int, body string) *http.Client {
	start := time.Now()
	return oddtools.Client(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		if time.Since(start) >= outage {
			fmt.Fprint(w, done)
			return
		}
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}))
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// stalling returns a body that sends nothing more after its start.
func stalling(r *http.Request, start string) io.ReadCloser {
	body, w := io.Pipe()
	context.AfterFunc(r.Context(), func() { w.CloseWithError(r.Context().Err()) })
	go io.WriteString(w, start)
	return body
}

func TestADeadlineNamesTheLastFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		failsAndThenHangs := &http.Client{Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			attempts++
			if attempts == 1 {
				return nil, errors.New("no such host")
			}
			<-r.Context().Done()
			return nil, r.Context().Err()
		})}
		streams := 0
		failsAndThenStalls := &http.Client{Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			streams++
			start := started
			if streams == 1 {
				start += overloaded
			}
			return &http.Response{StatusCode: 200, Body: stalling(r, start), Request: r}, nil
		})}
		signing := option.WithMiddleware(func(*http.Request, option.MiddlewareNext) (*http.Response, error) {
			return nil, errors.New("the login has expired")
		})
		breaker := option.WithMiddleware(func(r *http.Request, _ option.MiddlewareNext) (*http.Response, error) {
			return &http.Response{StatusCode: 503, Request: r}, nil
		})
		for want, tt := range map[string]struct {
			client  *http.Client
			options []option.RequestOption
		}{
			"kwanthropic: no such host":      {client: failsAndThenHangs},
			"the login has expired":          {failingFor(0, 0, ""), []option.RequestOption{signing}},
			"Overloaded":                     {client: failsAndThenStalls},
			"status 503":                     {failingFor(0, 0, ""), []option.RequestOption{breaker}},
			"status 429: spend limit":        {client: failingFor(time.Hour, 429, "spend limit")},
			"status 502: <html>":             {client: failingFor(time.Hour, 502, strings.Repeat("<html>", 1e5))},
			"stream has failed: .*verloaded": {client: failingFor(time.Hour, 200, started+overloaded)},
		} {
			_, err := askWithin(t, 10*time.Second, tt.client, tt.options...)
			require.ErrorIs(t, err, context.DeadlineExceeded)
			assert.Regexp(t, "^context deadline exceeded; the last failure was: .*"+want, err.Error())
			assert.NotContains(t, err.Error(), oddtools.URL, "a URL can contain a key")
			assert.Less(t, len(err.Error()), 1200)
		}
	})
}

func TestADeadlineChangesNothingBeforeItComes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer, err := askWithin(t, 16*time.Second, failingFor(11*time.Second, 529, "Overloaded"))
		assert.NoError(t, err)
		assert.Equal(t, "Done.", answer)

		attempts, healthy := 0, failingFor(0, 0, "").Transport
		stallsOnce := &http.Client{Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			attempts++
			if attempts > 1 {
				return healthy.RoundTrip(r)
			}
			return &http.Response{StatusCode: 503, Body: stalling(r, "{"), Request: r}, nil
		})}
		_, err = askWithin(t, time.Minute, stallsOnce)
		assert.NoError(t, err)

		long := encode(object{"error": object{"message": strings.Repeat("x", 2000) + " is wrong"}})
		_, err = askWithin(t, time.Minute, failingFor(time.Hour, 400, long))
		apiErr, isFromAPI := errors.AsType[*anthropic.Error](err)
		require.True(t, isFromAPI, err)
		assert.Equal(t, long, apiErr.RawJSON())
	})
}
