package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/codemode/gateway"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/tool/mcp"
)

// gatewayCommand is the form of keywave mcp that offers several servers as one.
type gatewayCommand struct {
	Config string   `placeholder:"FILE" help:"An MCP client's configuration, with its servers."`
	Allow  []string `placeholder:"TOOL" help:"Let programs call this tool that writes, such as files__edit_file. The client no longer sees it."`
	Deny   []string `placeholder:"TOOL" help:"Do not let programs call this tool that only reads. The client sees it instead."`
	Dir    string   `hidden:"" help:"Directory for the state that keeps clients apart."`
	Daemon bool     `hidden:"" help:"End at once: clients are kept apart without a daemon."`
}

// serve gives the scope and the wait to the servers whose entries have none.
func (c *gatewayCommand) serve(ctx context.Context, scope mcp.Scope, cancelWait time.Duration) error {
	if c.Daemon {
		return nil
	}
	if c.Config == "" {
		return errors.New("--config is missing: name the file with the servers; see keywave mcp --help")
	}
	servers, warnings, err := mcp.ReadConfigIn("", c.Config)
	if len(servers) == 0 && err != nil {
		return err
	}
	warn := func(problem string) { fmt.Fprintln(os.Stderr, "keywave:", command.Printable(problem)) }
	if err != nil { // the other servers can be used
		warn(err.Error())
	}
	for _, w := range warnings {
		warn(w)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	servers = slices.DeleteFunc(servers, func(s mcp.Server) bool {
		found := startsGateway(s, self)
		if found {
			warn(fmt.Sprintf("server %q is left out, because it is keywave itself", s.Name))
		}
		return found
	})
	if len(servers) == 0 {
		return fmt.Errorf("there is no server in %s that can be used", c.Config)
	}
	for i := range servers {
		servers[i].Scope = cmp.Or(servers[i].Scope, scope)
		servers[i].CancelWait = cmp.Or(servers[i].CancelWait, cancelWait)
	}
	name, err := filepath.Abs(c.Config)
	if err != nil {
		return err
	}
	return gateway.Run(ctx, gateway.Config{
		Name: name, Servers: servers, Allow: c.Allow, Deny: c.Deny, Dir: c.Dir, Warn: warn, Inform: warn,
	}, new(sdk.StdioTransport))
}

// startsGateway reports whether a server is started by this command, also through another one such as env or sh.
func startsGateway(s mcp.Server, self string) bool {
	program := func(path string) string { return strings.TrimSuffix(filepath.Base(path), ".exe") }
	words := strings.Fields(s.Command + " " + strings.Join(s.Args, " "))
	for i := 1; i < len(words); i++ {
		if before := program(words[i-1]); words[i] == "mcp" && (before == "keywave" || before == program(self)) {
			// The forms that relay one server are servers like any other.
			relays := func(word string) bool { return word == "--" || strings.HasPrefix(word, "--url") }
			if !slices.ContainsFunc(words[i:], relays) {
				return true
			}
		}
	}
	return false
}
