package oddtools

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// A Script is a mock whose model sends some messages with calls, and after those only answers. It
// refuses the same histories as the mock for mishaps.
type Script struct {
	server mishapServer
	start  time.Time

	// FinalResults has the text of each result that has ended a call, after the time at which the
	// model first read it: "1m0s done".
	FinalResults []string
}

// Script returns a mock that sends these messages. Each lists its calls, as in "id:tool id:tool".
// Arguments without spaces can follow a second colon.
func (p Provider) Script(t *testing.T, messages ...string) *Script {
	s := &Script{server: mishapServer{Provider: p, t: t}, start: time.Now()}
	for _, m := range messages {
		s.server.script = append(s.server.script, mishap{calls: strings.Fields(m)})
	}
	return s
}

func (s *Script) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.server.ServeHTTP(w, r)
	final := slices.DeleteFunc(s.server.history.results(), func(r result) bool { return r.running })
	for _, r := range final[len(s.FinalResults):] {
		s.FinalResults = append(s.FinalResults, fmt.Sprint(time.Since(s.start), " ", r.text))
	}
}

// Text returns all texts of the last request that was accepted.
func (s *Script) Text() string { return s.server.history.parts().text() }
