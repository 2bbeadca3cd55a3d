package hub

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool"
)

// inPrograms reports whether programs can call a tool.
func (s *session) inPrograms(t *tool.Tool) bool {
	if s.Programs == nil || slices.Contains(s.Deny, t.Name) {
		return false
	}
	origin, _ := s.upstream.Origin(t.Name)
	return origin.OnlyReads || slices.Contains(s.Allow, t.Name)
}

// ready waits for the servers, and returns what is wrong with the configuration.
func (s *session) ready(ctx context.Context) error {
	if err := s.upstream.Ready(ctx); err != nil {
		return err
	}
	var errs []error
	for _, name := range slices.Concat(s.Allow, s.Deny) {
		if s.tools.Lookup(name) == nil {
			errs = append(errs, fmt.Errorf("there is no tool %s to allow or deny", name))
		}
	}
	return errors.Join(errs...)
}

// watch tells the client when the tools change. The SDK has no method for that, but does it when a
// tool is added. The client does not see this tool, because handle replaces the list.
func (s *session) watch(client *sdk.ServerSession, changed <-chan struct{}) {
	for {
		select {
		case <-changed:
		case <-s.ctx.Done():
			return
		}
		changed = s.tools.Changed()
		if !hasRevision(client) { // it has not listed the tools yet, so it misses nothing
			continue
		}
		s.server.AddTool(&sdk.Tool{Name: programTool, InputSchema: json.RawMessage(`{"type":"object"}`)}, nil)
	}
}

// list returns the tools that a client sees.
func (s *session) list(client string) []*sdk.Tool {
	tools := []*sdk.Tool{}
	if callable := tool.Filter(&s.tools, s.inPrograms).List(); len(callable) > 0 {
		runCode := s.programs.List()[0]
		shown := &sdk.Tool{Name: runCode.Name, Description: runCode.Description, InputSchema: runCode.Parameters}
		if client == "claude-code" {
			describeInSchema(shown, runCode, callable)
		}
		tools = append(tools, shown)
	}
	for _, t := range s.direct.List() {
		if origin, ok := s.upstream.Origin(t.Name); ok {
			shown := *origin.Tool
			shown.Name, shown.InputSchema = t.Name, t.Parameters
			tools = append(tools, &shown)
		}
	}
	return tools
}

// describeInSchema moves the description of run_code to its parameter, because Claude Code shows
// only the first 2,048 characters of a description. Other clients, such as Codex, show it as a
// whole, and shorten schemas.
func describeInSchema(shown *sdk.Tool, runCode *tool.Tool, callable []*tool.Tool) {
	var schema map[string]any
	_ = json.Unmarshal(runCode.Parameters, &schema)
	schema["properties"].(map[string]any)["code"].(map[string]any)["description"] = runCode.Description
	shown.InputSchema = schema

	first, _, _ := strings.Cut(runCode.Description, "\n")
	shown.Description = first + " How to write it is in the description of code. Programs can call:"
	for _, t := range callable {
		shown.Description += " " + t.Name
	}
}
