package transcript

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A block is a part of a message as providers have it: a call, a result or something else.
type block struct {
	Type      string
	ID        string
	Name      string
	Input     json.RawMessage
	Arguments json.RawMessage
	ToolUseID string `json:"tool_use_id"`

	FunctionCall *struct {
		ID, Name string
		Args     json.RawMessage
	}
	FunctionResponse *struct{ ID string }
}

// chat reads a message of the conversation. Claude Code, Qwen Code, Cursor and Pi write these.
func (r *reader) chat(e *record) {
	var m struct {
		ID         string
		Content    json.RawMessage // a text or blocks
		Parts      []block
		ToolCallID string // Pi: the message is a result
	}
	decode(e.Message, &m)
	blocks := m.Parts
	decode(m.Content, &blocks)
	switch {
	case m.Parts != nil:
		r.agent = "qwen"
	case e.Type == "message":
		r.agent = "pi"
	case e.Type == "":
		r.agent = "cursor"
	default:
		r.agent = "claude-code"
	}
	message := e.AgentID + "/" + first(m.ID, strconv.Itoa(r.records))
	for _, b := range blocks {
		switch {
		case b.Type == "tool_use":
			r.call(message, b.ID, b.Name, b.Input)
		case b.Type == "toolCall":
			r.call(message, b.ID, b.Name, b.Arguments)
		case b.FunctionCall != nil:
			r.call(message, b.FunctionCall.ID, b.FunctionCall.Name, b.FunctionCall.Args)
		case b.Type == "tool_result":
			r.result(b.ToolUseID)
		case b.FunctionResponse != nil:
			r.result(b.FunctionResponse.ID)
		}
	}
	if m.ToolCallID != "" {
		r.result(m.ToolCallID)
	}
}

// event reads an event of Copilot, or of a sub-agent of Claude Code, which has a record of its own in it.
func (r *reader) event(e *record) {
	var d struct {
		AgentID      string
		Message      json.RawMessage
		MessageID    string
		Context      struct{ CWD string }
		ToolRequests []struct {
			ToolCallID, Name string
			Arguments        json.RawMessage
		}
		ToolCallID string
	}
	decode(e.Data, &d)
	r.agent = "copilot"
	switch e.Type {
	case "progress":
		var inner record
		if decode(d.Message, &inner) && inner.Message != nil {
			inner.AgentID, inner.Timestamp = d.AgentID, first(inner.Timestamp, e.Timestamp)
			r.dispatch(&inner)
		}
	case "hook.start", "hook.end":
		r.found = true // they repeat the calls
	case "session.start", "session.resume":
		r.dir = first(d.Context.CWD, r.dir)
	case "assistant.message":
		for _, c := range d.ToolRequests {
			r.call(d.MessageID, c.ToolCallID, c.Name, c.Arguments)
		}
	case "tool.execution_start":
		r.started(d.ToolCallID)
	case "permission.completed":
		r.started(d.ToolCallID).Arrived = r.now
	case "tool.execution_complete":
		r.result(d.ToolCallID)
	}
}

func (r *reader) started(id string) *Call {
	r.found = true
	c := r.calls[id]
	if c == nil {
		return new(Call)
	}
	c.Started = r.now
	return c
}

// codex reads a record of a session of Codex.
func (r *reader) codex(e *record) {
	var p struct {
		Type                     string
		Name, Namespace          string
		CallID                   string `json:"call_id"`
		CWD                      string
		Arguments, Input, Action json.RawMessage
		Duration                 codexDuration
		Item                     codexItem
		Started                  millis `json:"started_at_ms"`
		Completed                millis `json:"completed_at_ms"`
	}
	decode(e.Payload, &p)
	r.agent, r.dir = "codex", first(p.CWD, r.dir)
	switch p.Type {
	case "task_started", "turn_aborted":
		r.round++
	case "function_call", "custom_tool_call", "local_shell_call":
		arguments := p.Arguments
		if arguments == nil {
			arguments = p.Input
		}
		if arguments == nil {
			arguments = p.Action
		}
		if strings.HasPrefix(p.Namespace, "mcp__") {
			p.Name = strings.TrimSuffix(p.Namespace, "__") + "__" + p.Name
		}
		message := r.nextRound()
		c := r.call(message, p.CallID, first(p.Name, "local_shell"), arguments)
		var program string
		if p.Name == "exec" && json.Unmarshal(p.Input, &program) == nil {
			r.programs = r.messages[message]
			for _, made := range programCall.FindAllStringSubmatch(program, -1) {
				c.Made = append(c.Made, made[1])
			}
		}
	case "item_completed":
		if p.Started > 0 && p.Completed >= p.Started {
			r.completed(p.Item, p.Started.time(), p.Completed.time())
		}
	case "exec_command_end", "mcp_tool_call_end":
		// Shorter ones are the time to start a command that goes on.
		if d := p.Duration.value(); d >= time.Millisecond {
			r.result(p.CallID).Started = r.now.Add(-d)
		}
	default:
		if strings.HasSuffix(p.Type, "_output") {
			r.result(p.CallID)
		}
	}
}

// programCall finds the calls in a program of Codex.
var programCall = regexp.MustCompile(`\btools\.(\w+)\s*\(`)

// codexExec reads an event in the output of codex exec --json. It has no times: those of the calls are numbers of records.
func (r *reader) codexExec(e *record) {
	var it struct {
		ID, Type, Command, Server, Tool string
		Changes                         []struct{ Path string }
		Arguments                       json.RawMessage
	}
	decode(e.Item, &it)
	r.agent, r.now = "codex", time.Unix(int64(r.records), 0)
	name, arguments := "", any(it.Arguments)
	switch it.Type {
	case "command_execution":
		name, arguments = "exec_command", map[string]string{"cmd": it.Command}
	case "file_change":
		patch := ""
		for _, c := range it.Changes {
			patch += "*** Update File: " + c.Path + "\n"
		}
		name, arguments = "apply_patch", map[string]string{"patch": patch}
	case "mcp_tool_call":
		name = it.Server + "__" + it.Tool
	case "collab_tool_call":
		name = first(it.Tool, "spawn_agent")
	case "web_search":
		name = it.Type
	default:
		return
	}
	if r.calls[it.ID] == nil {
		data, _ := json.Marshal(arguments) // a map of texts, or JSON already
		message := r.nextRound()
		c := r.call(message, it.ID, name, data)
		r.messages[message].NoClock = true
		if e.Type == "item.started" {
			c.Started = r.now
		}
	}
	if e.Type == "item.completed" {
		r.result(it.ID)
	}
}

type openCodeInfo struct {
	ID        string
	Directory string // of a session
	Path      struct{ CWD string }
}

// openCode reads a message in the output of opencode export. Each step of it is an answer of the model.
func (r *reader) openCode(e *record) {
	var parts []struct {
		Type, Tool, CallID string
		State              struct {
			Input json.RawMessage
			Time  struct{ Start, End millis }
		}
	}
	decode(e.Parts, &parts)
	r.agent = "opencode"
	step := 0
	for _, p := range parts {
		switch p.Type {
		case "step-start":
			step++
		case "tool":
			c := r.call(fmt.Sprintf("%s/%d", e.Info.ID, step), p.CallID, p.Tool, p.State.Input)
			if t := p.State.Time; t.End > 0 {
				c.Arrived, c.Started, c.Ended = t.Start.time(), t.Start.time(), t.End.time()
			}
		}
	}
}

// isOfGemini reports whether a record is one of the Gemini CLI or of a fork. ToolCalls alone
// does not show that, because many hosts use the same name.
func (r *reader) isOfGemini(e *record) bool {
	if e.ToolCalls == nil {
		return e.ProjectHash != ""
	}
	// The messages of a damaged document are read one by one, without its hash.
	hasKnownType := e.Type == "gemini" || e.Type == "qwen"
	return r.hasProjectHash || (hasKnownType && e.Role == "")
}

// gemini reads a message of the Gemini CLI. It has no times of single calls.
func (r *reader) gemini(e *record) {
	var calls []struct {
		ID, Name string
		Args     json.RawMessage
	}
	decode(e.ToolCalls, &calls)
	r.agent, r.now = "gemini", time.Time{}
	for _, c := range calls {
		r.call(e.ID, c.ID, c.Name, c.Args)
	}
}
