package mcp

//lint:file-ignore SA1019 Roots are deprecated in the protocol, but they limit what servers may do.

import (
	"context"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

// A Root is a directory in which servers should work.
type Root struct {
	URI  string // such as file:///home/me/src
	Name string // for people; can be empty
}

// RootsChanged tells the servers that have a [Server.Roots] to ask for them again.
func (c *Client) RootsChanged() {
	for _, s := range c.servers {
		if conn, err := s.connected(); err == nil {
			// The SDK sends the notification only when its own list changes, which is not used.
			go conn.client.AddRoots(new(sdk.Root))
		}
	}
}

// capabilities has roots only if they are wanted: they replace the directories of a file server.
func (s *server) capabilities() *sdk.ClientCapabilities {
	if s.Roots == nil {
		return new(sdk.ClientCapabilities)
	}
	return &sdk.ClientCapabilities{RootsV2: &sdk.RootCapabilities{ListChanged: true}}
}

// answerRoots is the middleware that answers roots/list.
func (s *server) answerRoots(next sdk.MethodHandler) sdk.MethodHandler {
	return func(ctx context.Context, method string, r sdk.Request) (sdk.Result, error) {
		if method != "roots/list" || s.Roots == nil {
			return next(ctx, method, r)
		}
		roots, err := s.Roots(ctx)
		if err != nil {
			return nil, err
		}
		result := &sdk.ListRootsResult{Roots: []*sdk.Root{}}
		for _, root := range roots {
			s.claims.AddRoot(root.URI)
			result.Roots = append(result.Roots, &sdk.Root{URI: root.URI, Name: root.Name})
		}
		return result, nil
	}
}
