package service

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/keywave-go/keywave/harness/internal/hooks"
	"github.com/keywave-go/keywave/tool"
)

const format = "keywave-conversation/1"

// A state is the stored form of a conversation. Unless a request holds the lease, its message is in
// one of three conditions:
//
//	finished    every entry is final
//	paused      some entries are pending, and the others are final
//	abandoned   a request has ended without storing its results
type state struct {
	Format      string        `json:"format"`
	Writer      string        `json:"writer"` // the request that has written this
	LeasedUntil time.Time     `json:"leasedUntil,omitzero"`
	Always      []hooks.Grant `json:"always,omitempty"`
	Entries     []entry       `json:"entries,omitempty"` // of the last message

	// Unread says that the client of the last request had gone when that ended.
	Unread bool `json:"unread,omitempty"`
}

// An entry is a call with its result. One that is neither final nor pending has the result that
// counts if its request dies, in the form that [tool.Pipeline.Finish] takes.
type entry struct {
	Call   tool.Call   `json:"call"`
	Result tool.Result `json:"result"`
	Final  bool        `json:"final,omitempty"`

	// HandedOut is the ID of the question with which an external call was handed out. It lets a
	// result find its call after a crash. Earlier releases have not stored it.
	HandedOut string `json:"handedOut,omitempty"`
}

func isPending(r tool.Result) bool { return r.Code == tool.Pending && r.Pending != nil }

func isOut(r tool.Result) bool { return isPending(r) && r.Pending.External }

func grantOf(t *tool.Tool, scope string) hooks.Grant {
	return hooks.Grant{Fingerprint: hooks.Fingerprint("", t), Scope: scope}
}

func (s *state) encode() ([]byte, error) { return json.Marshal(s) }

func decode(data []byte) (state, error) {
	var s state
	err := json.Unmarshal(data, &s)
	if s.Format != format && (err == nil || s.Format != "") { // a later format can have other types
		return state{}, fmt.Errorf("it has the format %.40q, and this release reads %q", s.Format, format)
	}
	return s, err
}

func (s *state) finished() bool { return len(s.unfinished()) == 0 }

// delivered reports whether a host has got the results, so that the next message may replace them.
func (s *state) delivered() bool { return s.finished() && !s.Unread }

func (s *state) paused() bool { return slices.ContainsFunc(s.results(), isPending) }

func (s *state) abandoned() bool { return !s.finished() && !s.paused() }

// unfinished returns the indexes of the entries that are not final.
func (s *state) unfinished() (indexes []int) {
	for i, e := range s.Entries {
		if !e.Final {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func (s *state) calls() []tool.Call {
	calls := make([]tool.Call, len(s.Entries))
	for i, e := range s.Entries {
		calls[i] = e.Call
	}
	return calls
}

func (s *state) results() []tool.Result {
	results := make([]tool.Result, len(s.Entries))
	for i, e := range s.Entries {
		results[i] = e.Result
	}
	return results
}

func (s *state) message() Message {
	if !s.finished() {
		return Message{Calls: s.calls()}
	}
	return Message{Calls: s.calls(), Results: s.results()}
}

func (s *state) questions() (open []Question) {
	for _, e := range s.Entries {
		p := e.Result.Pending
		if isPending(e.Result) && p.Question != "" {
			open = append(open, Question{
				ID: p.Question, Call: e.Call, Reason: p.Reason, Scope: p.Scope, External: p.External,
			})
		}
	}
	return open
}

// begin replaces the message with one that has not started.
func (s *state) begin(calls []tool.Call) {
	s.Entries = make([]entry, len(calls))
	for i, c := range calls {
		s.Entries[i] = entry{Call: c, Result: tool.Result{Code: tool.NotRun}}
	}
}

// resume takes the pending calls. Of the results for [tool.Resumption.Take] it needs only the
// rejections, because each start is recorded. external has the results that the answers have
// brought, by question. They are stored at once, so that no crash loses them.
func (s *state) resume(interrupted []tool.Result, external map[string]tool.Result) {
	for _, i := range s.unfinished() {
		e := &s.Entries[i]
		if isOut(e.Result) {
			e.HandedOut = e.Result.Pending.Question
		}
		result, hasCome := external[e.HandedOut]
		switch {
		case interrupted[i].Code == tool.ApprovalRejected:
			e.Result, e.Final = interrupted[i], true
		case hasCome:
			e.Result = result
		case isOut(e.Result):
			e.Result = tool.Result{Code: tool.Interrupted}
		default:
			e.Result = tool.Result{Code: tool.NotRun}
		}
	}
}

// handedOutWith returns the entry of the external call that a question has handed out, or nil.
func (s *state) handedOutWith(question string) *entry {
	i := slices.IndexFunc(s.Entries, func(e entry) bool { return e.HandedOut == question })
	if question == "" || i < 0 {
		return nil
	}
	return &s.Entries[i]
}

// receive gives an abandoned message the result of an external call. It reports whether the call
// has a result now, which can also be from an earlier attempt to answer the question.
func (s *state) receive(question string, result tool.Result) bool {
	e := s.handedOutWith(question)
	if e == nil {
		return false
	}
	if !e.Final && e.Result.Code == tool.Interrupted {
		e.Result = result
	}
	return e.Result.Code == "" || e.Result.Code == tool.Withheld
}

// closeQuestions decides that the pending calls never run, or get no result.
func (s *state) closeQuestions() {
	for i := range s.Entries {
		result := &s.Entries[i].Result
		switch {
		case !isPending(*result):
		case isOut(*result):
			*result = tool.Result{Code: tool.Interrupted}
		case result.Pending.Question != "":
			*result = tool.Result{Code: tool.ApprovalUnavailable}
		default:
			*result = tool.Result{Code: tool.NotRun}
		}
	}
}

func (s *state) setResults(results []tool.Result) {
	for i, result := range results {
		s.Entries[i].Result, s.Entries[i].Final = result, !isPending(result)
	}
}

func (s *state) allow(grant hooks.Grant) {
	if !slices.Contains(s.Always, grant) {
		s.Always = append(s.Always, grant)
	}
}
