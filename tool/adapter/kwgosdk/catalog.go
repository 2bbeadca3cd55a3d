package kwgosdk

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/jsonschema-go/jsonschema"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
)

const (
	listingMaxAge = time.Minute // so that a removed tool becomes unknown
	maxPages      = 1000        // in case middleware returns cursors without end
)

// A catalog finds out whether the SDK will refuse a call. The SDK checks a call only after all
// middleware, and shows its tools only in its answer to tools/list.
type catalog struct {
	next   mcp.MethodHandler
	latest atomic.Pointer[listing]
}

type listing struct {
	tools map[string]listedTool
	made  time.Time
}

type listedTool struct {
	schema   func() validate.Schema
	enforced bool
}

// facts finds fault with a call only by a new listing for its own session, because tools can change
// and can differ between sessions.
func (c *catalog) facts(ctx context.Context, r *mcp.CallToolRequest) hint.Facts {
	name, arguments := r.Params.Name, string(r.Params.Arguments)
	if c.latest.Load().accepts(name, arguments) {
		return hint.Facts{}
	}
	current := c.list(ctx, r)
	if current == nil {
		return hint.Facts{}
	}
	c.latest.Store(current)
	tool, found := current.tools[name]
	if !found {
		return hint.Facts{UnknownTool: true}
	}
	check := func() error { return tool.schema().Check(arguments) }
	return hint.Facts{Validate: check, Enforced: tool.enforced}
}

func (l *listing) accepts(name, arguments string) bool {
	if l == nil || time.Since(l.made) > listingMaxAge {
		return false
	}
	tool, found := l.tools[name]
	return found && tool.schema().Check(arguments) == nil
}

// list returns the tools that the sender of r is shown, or nil if the server does not say.
func (c *catalog) list(ctx context.Context, r *mcp.CallToolRequest) *listing {
	all := &listing{tools: map[string]listedTool{}, made: time.Now()}
	cursor := ""
	for range maxPages {
		params := &mcp.ListToolsParams{Meta: r.Params.Meta, Cursor: cursor}
		request := &mcp.ListToolsRequest{Session: r.Session, Params: params, Extra: r.Extra, ID: r.ID}
		result, err := c.next(ctx, "tools/list", request)
		page, _ := result.(*mcp.ListToolsResult)
		if err != nil || page == nil {
			return nil
		}
		for _, tool := range page.Tools {
			compile := func() validate.Schema { return validate.Strict(tool.InputSchema) }
			all.tools[tool.Name] = listedTool{schema: sync.OnceValue(compile), enforced: looksTyped(tool)}
		}
		cursor = page.NextCursor
		if cursor == "" {
			return all
		}
	}
	return nil
}

// looksTyped reports whether a tool has a schema as [mcp.AddTool] infers it from a struct. The SDK
// checks the arguments of such tools. A handler of [mcp.Server.AddTool] gets them unchecked.
func looksTyped(tool *mcp.Tool) bool {
	schema, _ := tool.InputSchema.(*jsonschema.Schema)
	return schema != nil && schema.AdditionalProperties != nil
}
