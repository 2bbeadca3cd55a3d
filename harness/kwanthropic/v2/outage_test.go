package kwanthropic_test

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anthropics/anthropic-sdk-go/v2"
	"github.com/anthropics/anthropic-sdk-go/v2/option"
	"github.com/stretchr/testify/assert"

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
