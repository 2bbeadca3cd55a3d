package transcript

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/keywave-go/keywave/tool"
)

// A Log has the messages of a file that ask for tool calls.
type Log struct {
	Messages []*Message

	// Unread counts the records from which no call was read although they seem to have some, and those that are damaged.
	Unread int

	// Problems say why Unread is not 0.
	Problems []string
}

// A Message is one answer of a model, with its calls in their order.
type Message struct {
	Agent string // which has written the log, as in the package doc
	File  string
	Line  int    // 0 if the file is one JSON document
	Dir   string // the working directory; empty if the log does not say
	Calls []*Call

	// Step is the number that the command keywave log shows for the message. It is 0 in the logs of
	// other agents.
	Step int

	// InPrograms are the MCP calls that the message's programs have made, if it is one of Codex. The
	// log does not say which program made a call, or in which order. So a call belongs to the last
	// message with a program that came before the call's end.
	InPrograms []*Call

	// NoClock says that the log has no times. Those of the calls then only tell their order.
	NoClock bool
}

// A Call is a recorded call. A time that the log does not have is zero.
//
// In keywave's own logs, any question of a message can have held up a call. So Arrived is the end
// of the last question that was over when the call started, if there was one.
type Call struct {
	tool.Call
	Arrived time.Time // the agent had the call, and a person had allowed it if one was asked
	Started time.Time // its body began
	Ended   time.Time // its result was there

	// Waited is the time from Started until an MCP call of Codex went to its server. Codex logs the
	// start before it asks for an approval.
	Waited time.Duration

	// Refused says that such a call never went to its server.
	Refused bool

	// Made are the tools that the call has called itself, if it is a program of Codex.
	Made []string
}

// Read reads the log in a file, in UTF-8 or UTF-16. It skips what is damaged, and lines or
// documents of more than 256 MiB, and counts these in [Log].Unread. For that limit, documents of
// several lines that follow each other count as one.
func Read(file string) (*Log, error) {
	r := &reader{file: file, messages: map[string]*Message{}, calls: map[string]*Call{}}
	s := &saved{file: file}
	hasForeignCalls := false
	damaged, err := records(file, func(line int, value []byte) {
		r.line = line
		for _, record := range elements(value) {
			if !r.isKeywave {
				r.read(record)
			}
		}
		if !r.isOfAgent() {
			s.read(line, value)
			hasForeignCalls = hasForeignCalls || !s.hasCalls && foreignCall.Match(value)
		}
	})
	if err != nil {
		return nil, err
	}
	if r.isKeywave {
		return readKeywave(file, damaged)
	}
	if !r.isOfAgent() {
		log, err := s.log(damaged)
		if err != nil || len(log.Messages) > 0 || s.found && s.unread > 0 {
			return log, err
		}
		if hasForeignCalls && !describesSubAgent(file) {
			r.log.Unread = max(r.log.Unread, 1)
		}
	}
	if n := r.log.Unread; n > 0 {
		r.log.Problems = []string{fmt.Sprint("records in an unknown form that can have calls: ", n)}
	}
	r.log.skipped(damaged)
	if r.known == 0 && r.log.Unread == 0 {
		return nil, fmt.Errorf("%s: %w, and no provider's message in it has calls", file, ErrUnknown)
	}
	return &r.log, nil
}

// describesSubAgent reports whether a file is the one in which Claude Code notes the type of a
// sub-agent, and the ID of the call that started it. The calls are in the logs beside it.
func describesSubAgent(file string) bool {
	name := filepath.Base(file)
	return strings.HasPrefix(name, "agent-") && strings.HasSuffix(name, ".meta.json")
}

// ErrUnknown is wrapped by the error for a file that is not the log of an agent that this package knows.
var ErrUnknown = errors.New("not the log of a known agent")

// A reader collects the messages of a file.
type reader struct {
	file      string
	line      int
	log       Log
	known     int                 // records of a known agent
	messages  map[string]*Message // by the id that the agent gives them
	calls     map[string]*Call    // the last one with each id
	isKeywave bool                // package session must read the file
	hasUUIDs  bool                // of Claude Code and its kin
	records   int                 // how many have been read
	programs  *Message            // the last one with a program of Codex

	hasProjectHash bool // as the logs of Gemini CLI and its forks have before their messages

	// These belong to the record that is read.
	agent string
	dir   string
	now   time.Time
	found bool // it has a call or a result
	round int  // see nextRound
}

func (r *reader) isOfAgent() bool { return r.isKeywave || r.hasUUIDs || len(r.log.Messages) > 0 }

// A record is a line of a log, or a part of a document. Letter case does not count in the names of its members.
type record struct {
	Type        string
	Role        string
	ID          string
	UUID        string
	SessionID   string
	AgentID     string
	CWD         string
	Timestamp   string
	Seq, Writer int // keywave
	Format      string

	Message     json.RawMessage // Claude Code, Qwen Code, Cursor, Pi
	Payload     json.RawMessage // Codex
	Item        json.RawMessage // codex exec --json
	Data        json.RawMessage // Copilot, and sub-agents of Claude Code
	Parts       json.RawMessage // OpenCode
	Info        openCodeInfo
	ToolCalls   json.RawMessage // Gemini, and the own types of hosts
	ProjectHash string

	Messages []json.RawMessage // of a document
}

// hasAgentsMessage reports whether the record is one of an agent, and not a host's own record around
// the message of a provider.
func (e *record) hasAgentsMessage() bool {
	return bytes.HasPrefix(e.Message, []byte("{")) && e.Type+e.Role+e.UUID != ""
}

// callLike finds what looks like a call, whoever has written the log: {"type": "tool-use"}, {"tool_calls": …}.
// A number under such a name is only a count or a score.
var callLike = regexp.MustCompile(`"type"\s*:\s*"(tool|function)[-_/]?([uU]se|[cC]alls?)"|` +
	`"(tool|function)[-_]?([uU]se|[cC]alls?|Request)"\s*:\s*[^\s\d-]`)

// foreignCall also finds the calls of frameworks and traces, whose JSON can be within a string. It is
// only for files from which nothing was read: in an agent's log, results and prompts would match too.
var foreignCall = regexp.MustCompile(strings.NewReplacer(
	"CALL", `(tool|function)[-_/]?(use|call|request|invocation)s?`,
	"QUOTE", `\\*"`,
).Replace(`(?i)"CALL(_?ids?)?QUOTE\s*:\s*(\[\s*)?(\{|QUOTE\w|QUOTE\[\{)|` + // a member that is not empty
	`(type|kind)QUOTE\s*:\s*QUOTE(custom_)?CALL|` +
	`\.tool_calls\.\d|[".]tool\.name"|"run_type"\s*:\s*"tool"`)) // the attributes of spans

// read reads a record. It ignores members of a type that it does not expect.
func (r *reader) read(data []byte) {
	r.found = false
	r.records++
	var e record
	if !decode(data, &e) {
		r.log.Unread++
		return
	}
	r.dispatch(&e)
	if r.found {
		return
	}
	hasOwnCalls := e.ToolCalls != nil && !roleWithoutCalls.MatchString(e.Role) && ownCalls.Match(data)
	if hasOwnCalls || callLike.Match(data) {
		r.log.Unread++
	}
}

func (r *reader) dispatch(e *record) {
	r.now = parseTime(e.Timestamp)
	r.dir = first(e.CWD, e.Info.Directory, e.Info.Path.CWD, r.dir)
	r.hasProjectHash = r.hasProjectHash || e.ProjectHash != ""
	r.known++
	switch {
	case e.ofKeywave():
		r.isKeywave = true
	case len(e.Messages) > 0 && e.Info.Directory+e.ProjectHash != "":
		for _, m := range e.Messages {
			r.read(m)
		}
		r.found = true // what is not read is counted for each message
	case e.Parts != nil:
		r.openCode(e)
	case r.isOfGemini(e):
		r.gemini(e)
	case e.ToolCalls != nil: // a host's own record, which the cases below could take for an agent's
		r.known--
	case e.Payload != nil:
		r.codex(e)
	case e.Item != nil:
		r.codexExec(e)
	case e.hasAgentsMessage():
		r.hasUUIDs = r.hasUUIDs || e.UUID != ""
		r.chat(e)
	case e.Data != nil:
		r.event(e)
	default:
		r.known--
	}
}

// call adds a call to the message with an id. Some agents repeat a call when they know more about it.
func (r *reader) call(message, id, name string, arguments json.RawMessage) *Call {
	r.found = true
	m := r.messages[message]
	if m == nil {
		m = &Message{Agent: r.agent, File: r.file, Line: r.line, Dir: r.dir}
		r.messages[message] = m
		r.log.Messages = append(r.log.Messages, m)
	}
	call := tool.Call{ID: id, Name: name, Arguments: text(arguments)}
	if i := slices.IndexFunc(m.Calls, func(c *Call) bool { return id != "" && c.Call == call }); i >= 0 {
		return m.Calls[i]
	}
	c := &Call{Call: call, Arrived: r.now}
	m.Calls = append(m.Calls, c)
	r.calls[id] = c
	return c
}

// result records when a call has ended, and returns it.
func (r *reader) result(id string) *Call {
	r.found = true
	c := r.calls[id]
	if c == nil {
		return new(Call) // it is in another file
	}
	if c.Ended.IsZero() {
		c.Ended = r.now
	}
	return c
}

// nextRound returns an id for the message of a call, for agents whose messages have none. A message goes on until all of
// its calls have results, because the model does not answer before.
func (r *reader) nextRound() string {
	id := strconv.Itoa(r.round)
	if m := r.messages[id]; m != nil && !slices.ContainsFunc(m.Calls, func(c *Call) bool { return c.Ended.IsZero() }) {
		r.round++
		id = strconv.Itoa(r.round)
	}
	return id
}

// decode reports whether the data is JSON. Members of another type than v has are left out.
func decode(data []byte, v any) bool {
	err := json.Unmarshal(data, v)
	var wrongType *json.UnmarshalTypeError
	return err == nil || errors.As(err, &wrongType)
}

// parseTime also accepts the spellings of programs that convert logs. Others give the zero time.
func parseTime(s string) time.Time {
	s = strings.Replace(s, " ", "T", 1)
	t, err := time.Parse(time.RFC3339, s)
	if err != nil {
		t, _ = time.Parse("2006-01-02T15:04:05Z0700", s)
	}
	return t
}

// millis is a Unix time in milliseconds, in any spelling of a number.
type millis int64

func (m *millis) UnmarshalJSON(data []byte) error {
	n, _ := strconv.ParseFloat(strings.Trim(string(data), `"`), 64)
	*m = millis(n)
	return nil
}

func (m millis) time() time.Time { return time.UnixMilli(int64(m)) }

// text returns the arguments of a call, which some agents encode twice.
func text(arguments json.RawMessage) string {
	var s string
	if json.Unmarshal(arguments, &s) == nil && json.Valid([]byte(s)) {
		return s
	}
	return string(arguments)
}

func first(texts ...string) string {
	for _, s := range texts {
		if s != "" {
			return s
		}
	}
	return ""
}
