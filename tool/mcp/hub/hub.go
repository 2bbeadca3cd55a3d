// Package hub offers the tools of several MCP servers as one MCP server, and orders their calls.
//
// Most programs want package codemode/gateway, which adds the tool run_code. Its documentation says
// what a client sees and which calls wait.
package hub

import (
	"context"
	"errors"
	"fmt"
	"io"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

// A Config says what a client is offered. The fields that have no comment are those of
// [github.com/keywave-go/keywave/codemode/gateway.Config].
type Config struct {
	Name         string
	Servers      []mcp.Server
	Allow, Deny  []string
	Dir          string
	Warn, Inform func(text string)

	// Programs returns the tool run_code, as codemode.New does, for the tools that programs can call.
	// If it is nil, there are no programs, and the client sees every tool.
	Programs func(callable tool.Tools) (tool.Tools, error)
}

// programTool is the name of the tool that [Config.Programs] returns.
const programTool = "run_code"

// Run starts the servers and serves a client until it closes the connection.
func Run(ctx context.Context, c Config, client sdk.Transport) error {
	s, err := newSession(ctx, c)
	if err != nil {
		return err
	}
	if err := s.connect(client); err != nil {
		s.end(nil)
		return err
	}
	defer s.close(ctx)
	if _, err := s.server.Connect(s.ctx, s.conn, nil); err != nil {
		return err
	}
	<-s.ctx.Done()
	cause := context.Cause(s.ctx)
	switch {
	case errors.Is(cause, io.EOF), ctx.Err() != nil:
		return nil
	case errors.Is(cause, link.ErrStalled):
		return fmt.Errorf("write to the client: %w", cause)
	}
	return fmt.Errorf("read from the client: %w", cause)
}
