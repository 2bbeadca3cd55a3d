package mcp

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

// maxDefinitions bounds the bytes in the schemas and descriptions of a server's tools.
const maxDefinitions = 64 << 20

var errTooManyTools = fmt.Errorf("it has too many tools: at most %d are accepted, with %d MB",
	link.MaxTools, maxDefinitions>>20)

// A toolList has the tools that a server has listed so far.
type toolList struct {
	pages   link.Listing
	tools   []*tool.Tool
	origins map[string]Origin
	size    int // as for maxDefinitions

	// These also count the tools that are turned off.
	hasAny    bool
	unmatched []listedName
}

// refresh reads the list of tools of the server and replaces those in the Set. After an error, the old ones stay.
func (s *server) refresh(ctx context.Context, c *connection) error {
	defer c.schemas.Clear()
	list := &toolList{origins: map[string]Origin{}, unmatched: slices.Clone(s.listedNames)}
	err := c.readList(ctx, list)
	if errors.Is(err, link.ErrEndlessList) {
		s.Log.Warn(err.Error(), "tools", len(list.tools))
	} else if err != nil {
		return err
	}
	if list.hasAny { // some servers list nothing until they are ready
		s.checkNames.Do(func() { s.warnOfUnmatched(list.unmatched) })
	}
	return s.replace(list.tools, list.origins)
}

// readList reads the pages of the list. The iterator of the SDK would follow them without end.
func (c *connection) readList(ctx context.Context, list *toolList) error {
	cursor := ""
	for {
		page, err := c.ListTools(ctx, &sdk.ListToolsParams{Cursor: cursor})
		if err != nil {
			return fmt.Errorf("list its tools: %w", err)
		}
		err = c.addTools(list, page.Tools)
		cursor = page.NextCursor
		if cursor == "" {
			return err
		}
		if err != nil {
			return link.ErrEndlessList
		}
		if err := list.pages.NextPage(); err != nil {
			return err
		}
	}
}

// addTools adds the tools of a page, until the list is full.
func (c *connection) addTools(list *toolList, page []*sdk.Tool) error {
	s := c.server
	for _, t := range page {
		list.hasAny = true
		list.unmatched = slices.DeleteFunc(list.unmatched, func(n listedName) bool { return n.matches(t.Name) })
		isNew := list.pages.Add(t.Name)
		if !isNew || s.Offers != nil && !s.Offers(t.Name) {
			continue
		}
		name := s.toolName(t.Name)
		defined, err := s.define(name, t, c.inputSchema(t))
		if _, taken := list.origins[name]; taken {
			err = tool.ErrDuplicate
		}
		if err != nil {
			s.Log.Warn("a tool is left out", "tool", t.Name, "error", err)
			continue
		}
		list.size += len(defined.Description) + len(defined.Parameters) + len(defined.Output)
		if len(list.tools) == link.MaxTools || list.size > maxDefinitions {
			return errTooManyTools
		}
		list.tools = append(list.tools, defined)
		list.origins[name] = s.origin(t)
	}
	return nil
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
func (s *Server) prefix() string {
	name := notInNames.ReplaceAllString(s.Name, "_")
	return name[:min(len(name), maxName/2)] + "__"
}

// toolName returns the name of a tool in the Set. If providers would not accept the name, it has a hash in place of what is lost.
func (s *Server) toolName(name string) string {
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
