package mcp

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

// Bounds for the list of tools of a server.
const (
	maxTools       = 10_000
	maxDefinitions = 64 << 20 // bytes of their schemas and descriptions
)

// refresh reads the list of tools of the server and replaces those in the Set. After an error, the old ones stay.
func (s *server) refresh(ctx context.Context, c *connection) error {
	var tools []*tool.Tool
	origins := map[string]Origin{}
	size := 0
	defer c.schemas.Clear()
	for t, err := range c.Tools(ctx, nil) {
		if err != nil {
			return fmt.Errorf("list its tools: %w", err)
		}
		if s.Offers != nil && !s.Offers(t.Name) {
			continue
		}
		name := s.toolName(t.Name)
		defined, err := s.define(name, t, c.inputSchema(t))
		if _, taken := origins[name]; taken {
			err = tool.ErrDuplicate
		}
		if err != nil {
			s.Log.Warn("a tool is left out", "tool", t.Name, "error", err)
			continue
		}
		tools = append(tools, defined)
		origins[name] = s.origin(t)
		size += len(defined.Description) + len(defined.Parameters) + len(defined.Output)
		if len(tools) > maxTools || size > maxDefinitions {
			return fmt.Errorf("it has too many tools: at most %d are accepted, with %d MB", maxTools, maxDefinitions>>20)
		}
	}
	return s.replace(tools, origins)
}

// replace replaces the tools of the server in the Set, in one step.
func (s *server) replace(tools []*tool.Tool, origins map[string]Origin) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.client.tools.Swap(slices.Collect(maps.Keys(s.origins)), tools...)
	if err == nil {
		s.origins = origins
	}
	return err
}

const maxName = 64 // letters that all providers accept in the name of a tool

var notInNames = regexp.MustCompile(`[^A-Za-z0-9_-]+`)

// prefix returns the beginning of the names of all tools of the server.
func (s *server) prefix() string {
	name := notInNames.ReplaceAllString(s.Name, "_")
	return name[:min(len(name), maxName/2)] + "__"
}

// toolName returns the name of a tool in the Set. If providers would not accept the name, it has a hash in place of what is lost.
func (s *server) toolName(name string) string {
	full := s.prefix() + strings.ReplaceAll(name, ".", "_")
	if len(full) <= maxName && !notInNames.MatchString(full) {
		return full
	}
	hash := fmt.Sprintf("_%x", sha256.Sum256([]byte(name)))[:9]
	full = notInNames.ReplaceAllString(full, "_")
	return full[:min(len(full), maxName-len(hash))] + hash
}

// inputSchema returns the schema of a tool's arguments, if possible as the server has written it:
// models follow the order of the properties, which the SDK loses.
func (c *connection) inputSchema(t *sdk.Tool) json.RawMessage {
	given, _ := t.InputSchema.(map[string]any)
	if written, found := c.schemas.Load(t.Name); found && given["type"] == "object" {
		return written.(json.RawMessage)
	}
	schema := map[string]any{}
	maps.Copy(schema, given)
	schema["type"] = "object"          // providers accept no other type
	encoded, _ := json.Marshal(schema) // it was decoded from JSON
	return encoded
}

// define returns the tool that calls a tool of the server.
func (s *server) define(name string, t *sdk.Tool, parameters json.RawMessage) (*tool.Tool, error) {
	hinted, trusted := s.hintedTool(t), s.trustedTool(t)
	spec := tool.Spec[json.RawMessage, tool.Result]{
		Name: name, Description: t.Description, Parameters: parameters,
		// No other call depends on a free one either.
		ReadOnly: hinted.OnlyReads || hinted.Rule.Free,
		Classify: func(arguments json.RawMessage) (plan.Call, error) {
			return s.classInSet(trusted, trusted.Classify(arguments)), nil
		},
		Run: func(ctx context.Context, arguments json.RawMessage) (tool.Result, error) {
			return s.call(ctx, t, arguments)
		},
	}
	defined, err := tool.New(spec)
	if err != nil { // the server can read its schema, and checks the arguments itself
		spec.Unchecked = true
		defined, err = tool.New(spec)
	}
	if err == nil && t.OutputSchema != nil {
		defined.Output, err = json.Marshal(t.OutputSchema)
	}
	return defined, err
}
