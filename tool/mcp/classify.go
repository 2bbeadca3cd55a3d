package mcp

import (
	"slices"
	"strings"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/rules"
)

// KnownRules returns the rules that ship with keywave for the server that a command starts, or nil
// if there are none. See [rules.Server].
func KnownRules(command string, args ...string) rules.Rules {
	return claims.Shipped(append([]string{command}, args...))
}

// OnlyReads reports whether a call only reads, according to its rule or a trusted hint. A policy
// should ask this and not look at the claims: a free tool has none, and can still send a mail.
func (c *Client) OnlyReads(name string, arguments []byte) bool {
	s, origin := c.find(name)
	return s != nil && s.trustedTool(origin.Tool).Classify(arguments).OnlyReads
}

// Claims returns what a call must hold against other clients, for a host that makes it with
// [Client.Call]. Unlike in the Set, a tool without a rule runs alone in its own server only.
func (c *Client) Claims(name string, arguments []byte) plan.Call {
	s, origin := c.find(name)
	if s == nil {
		return plan.Call{}
	}
	t := s.trustedTool(origin.Tool)
	readsEverything := t.Source == claims.NoRule && t.OnlyReads && !s.Isolated
	if s.claims.Key == "" && !readsEverything { // no key stands for a server with a Transport
		return s.classify(t, arguments)
	}
	return t.Classify(arguments).Call
}

func (s *server) openClaims() (err error) {
	c := claims.Config{
		URL: s.URL, Dir: s.Dir, Home: s.Env["HOME"], Rules: s.Rules,
		Scope: claims.Scope(s.Scope), ClientID: s.client.id,
	}
	if s.Command != "" {
		c.Command = append([]string{s.Command}, s.Args...)
	}
	if s.Rules == nil {
		c.Shipped = claims.Shipped(c.Command)
	}
	s.claims, err = claims.Open(c)
	return err
}

func readOnlyHint(t *sdk.Tool) bool { return t.Annotations != nil && t.Annotations.ReadOnlyHint }

// trustedTool decides which calls overlap or need no approval.
func (s *server) trustedTool(t *sdk.Tool) claims.Tool {
	return s.claims.Tool(t.Name, s.TrustHints && readOnlyHint(t))
}

// hintedTool decides what follows from a failed or cancelled call. That gives a server no rights,
// so its hint always counts.
func (s *server) hintedTool(t *sdk.Tool) claims.Tool { return s.claims.Tool(t.Name, readOnlyHint(t)) }

func (s *server) origin(t *sdk.Tool) Origin {
	known := s.trustedTool(t)
	return Origin{
		Server: s.Name, Tool: t, OnlyReads: known.OnlyReads,
		HasRule: known.Source != claims.NoRule, Immediate: known.Rule.Immediate,
	}
}

// classify classifies a call among all tools of the host. What no rule describes can use anything
// that those use, unless the server is isolated.
func (s *server) classify(t claims.Tool, arguments []byte) plan.Call {
	class := t.Classify(arguments)
	isolatedKey := "mcp/" + strings.TrimSuffix(s.prefix(), "__")
	hasRule, hasUses := t.Source != claims.NoRule, len(t.Rule.Reads)+len(t.Rule.Writes) > 0
	switch {
	case class.Declared && s.Isolated && hasUses, !hasRule && s.Isolated && t.OnlyReads:
		return plan.Join(class.Call, plan.ReadsTree(isolatedKey))
	case class.Declared:
		return class.Call
	case !hasRule && s.Isolated:
		return plan.Join(class.Call, plan.WritesTree(isolatedKey))
	case !hasRule && t.OnlyReads:
		return plan.Join(class.Call, plan.ReadsTree(s.client.writable...))
	}
	// It is exclusive here. Package exec/machine holds its claims against other scopes as well.
	return plan.Call{Claims: class.Call.Claims}
}

// writable returns the keys that tools of the servers can write. A call that only reads, but does
// not say what, reads all of them.
func writable(servers []*server) []string {
	var named []string
	for _, s := range servers {
		named = append(named, s.claims.WrittenKeys()...)
	}
	slices.Sort(named)
	return append([]string{"file", "url", "mcp"}, slices.Compact(named)...)
}
