// Package adapter keeps tool calls safe in a framework or MCP server that starts them itself.
// Calls that conflict run one after another, in the model's order; all others overlap.
//
// Say what your tools use, and give the [Guard] to the adapter for your framework:
//
//	guard, err := adapter.New(adapter.Config{Rules: rules.Rules{
//		"read": rules.ReadsPath("file"),
//		"edit": rules.WritesPath("file"),
//	}})
//
// The adapters are the modules kweino, kwfantasy, kwgenkit, kwgosdk and kwmcpgo below this
// package. For another framework, or a loop with a tool type of its own, see [Order].
package adapter

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Config declares what tools use. A tool that it does not declare runs alone. A call whose
// arguments do not fit its rule claims the most that the rule can mean, such as all files or all
// tasks.
type Config struct {
	Rules rules.Rules

	// Root is the directory in which the tools work, from [keys.OpenRoot]. The default is the
	// working directory. A call with a path outside of it claims all files. Relative paths must
	// start where they do for the tools: if that is a subdirectory, use [keys.Root.At]. For files
	// in a sandbox, in memory or on another machine, use [rules.Recorded], which follows no links.
	Root rules.Paths

	// RootContext replaces Root if the directory depends on the session. It is called several times
	// for each call whose rule has a path, so return a root that is already open. The guard does
	// not close it. With an error, the call is not run.
	RootContext func(ctx context.Context) (rules.Paths, error)

	// Funcs declares tools for which no rule fits, by their exact names. It takes precedence over Rules.
	Funcs map[string]Func

	// ContextFuncs is Funcs for tools whose claims depend on the context, or need a look-up.
	ContextFuncs map[string]ContextFunc

	Limits []Limit

	// RefuseBadCalls makes a bad call fail at once instead of waiting for another session or a
	// Limit. These calls are bad:
	//
	//   - a call of an unknown tool, unless that exact name is declared;
	//   - a call whose arguments [Typed] cannot decode;
	//   - a call whose arguments violate the tool's schema. If the framework does not check arguments
	//     itself, this applies only to calls that do not fit their declaration or would run alone.
	//
	// If nothing is in its way, a bad call always goes on, and the framework or tool answers it.
	// With a remote domain such as PostgreSQL, that check takes a moment, and can delay others.
	//
	// Set it in a service, unless bad calls can succeed: if middleware behind the guard repairs
	// arguments or serves unlisted tools, or if a tool accepts more than its schema says.
	//
	// Without it, a bad call lets other sessions go first, so that one mistyped call cannot stall
	// them: see [exec.Place.EnterYielding]. On a guard that is never idle, it can wait about 40
	// times as long as the slowest call takes.
	RefuseBadCalls bool

	// Observer follows each call. Package tool/kwotel has one for OpenTelemetry.
	Observer Observer

	// Options are those of [exec.NewGate]. [exec.Tenant] lets each tenant wait only for its own
	// calls, [exec.StrictNesting] confines the inner calls of a tool without MakesCalls, and
	// [exec.In] keeps calls apart from those of other Guards or processes. [exec.Name] has no
	// effect: each Order gets a unique name.
	Options []exec.Option
}

// A Limit bounds how many calls of some tools run at once, in all messages and tenants of a [Guard].
// A tool can be in one Limit only. A sub-agent counts for as long as it runs. Its inner calls in
// the same Limit can use its permit, so that they do not wait for it forever.
//
// A Max of 1 keeps calls from overlapping, but those that do not conflict still run in any order.
// To run all calls of a message in the model's order, add exec.Limit(1) to [Config.Options].
type Limit struct {
	Max   int
	Tools []string // exact names of declared tools
}

// A Guard keeps conflicting calls apart. Use one for all agents, sessions and servers that share
// resources. It is safe for concurrent use, and needs no Close.
//
// The exception is an agent and an MCP server that this agent calls. Give each a Guard of its own.
// Otherwise the server waits for the claims that the agent holds for the same call. The Guard fails
// the server's call after 10 seconds if an agent has started an equal call up to 2 seconds earlier,
// and still runs it; a prefix in the agent's name for the tool does not count. This is a guess: a
// call that was changed or delayed on its way hangs, and another client's equal call can fail.
//
// With two Guards, the agent's keeps the model's order, and the server's keeps all clients apart.
// So tools that share data with the server's tools belong on the server.
//
// A sub-agent with separate resources can also have its own Guard, and its calls then wait only
// there. If that Guard is shared with other processes through [exec.In], the tool that runs the
// sub-agent needs MakesCalls.
type Guard struct {
	config Config
	name   string // tells its orders from those of other processes
	orders atomic.Uint64
	agents agentCalls
}

// New returns a Guard, or an error that says what is wrong with the Config.
func New(c Config) (*Guard, error) {
	if err := c.checkDeclarations(); err != nil {
		return nil, fmt.Errorf("adapter: %w", err)
	}
	c.Rules, c.Funcs = maps.Clone(c.Rules), maps.Clone(c.Funcs)
	c.ContextFuncs = maps.Clone(c.ContextFuncs)
	c.Options = append([]exec.Option{exec.In(exec.NewDomain())}, c.Options...)
	for _, l := range c.Limits {
		if err := c.checkLimit(l); err != nil {
			return nil, fmt.Errorf("adapter: limit %d for %q: %w", l.Max, l.Tools, err)
		}
		c.Options = append(c.Options, exec.Group(semaphore.NewWeighted(int64(l.Max)), slices.Clone(l.Tools)...))
	}
	if _, err := exec.NewGate(c.Options...); err != nil {
		return nil, fmt.Errorf("adapter: %w", err)
	}
	needsRoot := slices.ContainsFunc(slices.Collect(maps.Values(c.Rules)), usesPaths)
	if needsRoot && c.Root == nil && c.RootContext == nil {
		root, err := keys.OpenRoot(".")
		if err != nil {
			return nil, fmt.Errorf("adapter: %w", err)
		}
		c.Root = root
	}
	return &Guard{config: c, name: rand.Text()[:8]}, nil
}

func (c *Config) checkLimit(l Limit) error {
	if l.Max < 1 || len(l.Tools) == 0 {
		return errors.New("it needs a tool, and a Max of at least 1")
	}
	for _, name := range l.Tools {
		if strings.HasSuffix(name, "*") {
			return fmt.Errorf("%q is a pattern: name each tool", name)
		}
		// An undeclared tool runs alone, so a limit for one is a mistake.
		if _, ok := c.Rules.Find(name); !ok && !c.hasFunc(name) {
			return fmt.Errorf("%q is not declared in Rules, Funcs or ContextFuncs", name)
		}
		if c.rule(name).Immediate {
			return fmt.Errorf("%q is immediate, so it cannot wait for a permit", name)
		}
	}
	return nil
}

func (c *Config) checkDeclarations() error {
	if c.Root != nil && c.RootContext != nil {
		return errors.New("set Root or RootContext, not both")
	}
	for name := range c.ContextFuncs {
		if c.Funcs[name] != nil {
			return fmt.Errorf("%q is in both Funcs and ContextFuncs", name)
		}
	}
	return c.Rules.Check()
}

func (c *Config) hasFunc(tool string) bool {
	return c.Funcs[tool] != nil || c.ContextFuncs[tool] != nil
}

// rule returns the rule that applies to a tool, or the zero Rule.
func (c *Config) rule(tool string) rules.Rule {
	if c.hasFunc(tool) {
		return rules.Rule{}
	}
	rule, _ := c.Rules.Find(tool)
	return rule
}

// needsContext reports whether the calls of a tool can be classified only with their context.
func (c *Config) needsContext(tool string) bool {
	return c.ContextFuncs[tool] != nil || c.RootContext != nil && usesPaths(c.rule(tool))
}

// hasFixedClaims reports whether the claims of a tool's calls depend on nothing but the arguments.
func (c *Config) hasFixedClaims(tool string) bool {
	return !c.hasFunc(tool) && !usesPaths(c.rule(tool))
}

func usesPaths(r rules.Rule) bool {
	isPath := func(u rules.Use) bool { return u.Key == "" && u.URL == "" }
	return slices.ContainsFunc(r.Reads, isPath) || slices.ContainsFunc(r.Writes, isPath)
}
