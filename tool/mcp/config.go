package mcp

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Server says how to reach a server, and what its operator declares about its tools. It needs a Command, a URL or a
// Transport.
type Server struct {
	Name string // the beginning of the names of its tools

	Command string // is started, and speaks on its standard input and output
	Args    []string
	Env     map[string]string // is added to the few variables that the command gets, see the package documentation
	Dir     string            // empty: that of this process

	URL     string
	Headers map[string]string
	Type    string // "sse" to try the transport of 2024 first; usually empty

	// Transport makes the connection, for example to a server in this process. It is called again for each new connection.
	// If it fails during a call, the model reads its error, or only that the connection was lost. In
	// the second case, Log gets the cause.
	Transport func(ctx context.Context) (sdk.Transport, error) `json:"-"`

	// Rules say what the calls use. A nil Rules stands for the rules of package tool/rules, if the Command starts a server that
	// they know.
	Rules rules.Rules

	// TrustHints lets tools without a rule overlap other reads if the server says that they only read. They wait for calls that
	// write files, URLs or what the Rules of a server name, but not for other keys of tools in this process.
	TrustHints bool

	// Isolated says that the server shares nothing with tools outside of it. Its tools without a rule then run alone among
	// the tools of the server only.
	Isolated bool

	// Timeout is how long a call can take without progress. Zero stands for ten minutes.
	Timeout time.Duration

	// Log gets what happens to the server, and what it writes to its standard error. It can be nil.
	Log *slog.Logger `json:"-"`

	// Offers reports whether a tool gets into the Set, by its name at the server. Nil: all do.
	Offers func(tool string) bool `json:"-"`

	// Roots is called when the server asks where it should work. Nil: it cannot ask.
	Roots func(ctx context.Context) ([]Root, error) `json:"-"`

	// CancelWait is how long a change keeps its claims when its outcome is unknown: after a cancel,
	// the Timeout or a lost connection. The call returns earlier if the server answers or its process
	// ends, but not if Python's SDK only confirms the cancel. With zero it returns at once, and the
	// next call can overlap the rest of it.
	CancelWait time.Duration

	// Scope says who shares the state of the server. With a Scope, calls also claim a key below
	// "server/", and those without a rule claim the local paths in their arguments, but not the
	// files below them. A tool that makes such calls should therefore be exclusive or have
	// MakesCalls.
	//
	// If it is empty, calls claim only what the other fields declare. The gateway and keywave's
	// commands then use [ScopeMachine].
	Scope Scope

	listedNames []listedName // those in the lists of its entry
}

// DefaultCancelWait is the [Server.CancelWait] that keywave's commands use.
const DefaultCancelWait = 30 * time.Second

// A Scope says which clients share the state of a server, and so wait for each other in a common
// domain. It also applies to the keys in the server's rules. Paths and URLs count everywhere.
type Scope string

const (
	ScopeMachine   Scope = "machine"   // all clients with the same command or URL
	ScopeDirectory Scope = "directory" // those of them that have the same working directory
	ScopeClient    Scope = "client"    // no other client
)

// check returns what is wrong with a Server.
func (s *Server) check() error {
	switch {
	case s.Command == "" && s.URL == "" && s.Transport == nil:
		return errors.New("it needs a command or a url")
	case s.Command != "" && s.URL != "":
		return errors.New("it has a command and a url: one of them is enough")
	case !slices.Contains([]string{"", "stdio", "http", "streamable-http", "streamableHttp", "sse"}, s.Type):
		return fmt.Errorf("type %q is not supported: want stdio, http or sse", s.Type)
	}
	return claims.Scope(s.Scope).Check()
}

// ReadConfig reads the servers from the file in which an MCP client keeps them. They come in the order of their names, without
// those that are disabled. If some of them cannot be used, ReadConfig returns the others, and an error that says why.
//
// It is [ReadConfigIn] for the working directory, without the warnings.
func ReadConfig(file string) ([]Server, error) {
	servers, _, err := ReadConfigIn("", file)
	return servers, err
}

// ReadConfigIn reads a configuration as a client would that has opened the project in dir. That is
// ${workspaceFolder}, where servers start, and what paths in the entries are relative to. The path
// file itself is not relative to dir.
//
// The warnings name what the entries ask for and do not get. Show them to the user. A misspelled
// name in a list such as disabledTools cannot be noticed before the server is connected, so that
// warning goes to [Server.Log].
func ReadConfigIn(dir, file string) (servers []Server, warnings []string, err error) {
	c, err := openConfig(dir, file)
	if err != nil {
		return nil, nil, fmt.Errorf("read MCP servers: %w", err)
	}
	if dir != "" {
		dir = c.dir
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(c.entries)) {
		e := entry{config: c, server: Server{Name: name, Dir: dir}}
		if !c.switches.serverIsOn(name) {
			continue
		}
		isOn := e.read(c.entries[name])
		if e.err != nil {
			errs = append(errs, fmt.Errorf("%s: server %q: %w", file, name, e.err))
			continue
		}
		if !isOn || !c.switches.permits(&e.server) {
			continue
		}
		servers = append(servers, e.server)
		for _, w := range e.warnings {
			warnings = append(warnings, fmt.Sprintf("%s: server %q: %s", file, name, w))
		}
	}
	return servers, warnings, errors.Join(errs...)
}
