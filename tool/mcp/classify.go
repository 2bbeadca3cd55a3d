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
// [Client.Call]. If the server has a [Server.Scope] and a command or a URL, a tool without a rule
// runs alone in that server only.
func (c *Client) Claims(name string, arguments []byte) plan.Call {
	s, origin := c.find(name)
	if s == nil {
		return plan.Call{}
	}
	t := s.trustedTool(origin.Tool)
	class := t.Classify(arguments)
	inSet := s.classInSet(t, class)
	switch {
	case t.Rule.Immediate:
		return class.Call
	case t.Source == claims.NoRule && t.OnlyReads && !s.Isolated:
		return class.Call // in the Set it reads everything, which would hold up all other servers
	case !inSet.Exclusive(), s.claims.Key == "":
		return inSet
	case class.OnlyReads:
		return class.Call
	}
	// Gateways of earlier releases do not claim the key of the server, but only these.
	named := s.claims.WrittenKeys()
	if s.Isolated {
		named = append(named, s.isolatedKey())
	}
	for _, key := range named {
		class.Call = plan.Join(class.Call, plan.WritesTree(key))
	}
	return class.Call
}

func (s *server) openClaims() (err error) {
	c := claims.Config{
		URL: s.URL, Dir: s.Dir, Home: s.Env["HOME"], Rules: s.Rules,
		Scope: claims.Scope(s.Scope), ClientID: s.client.id, OnlyDeclared: s.Scope == "",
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

// isolatedKey stands for an isolated server among the tools of the host.
func (s *server) isolatedKey() string {
	return "mcp/" + s.claims.KeyPrefix + strings.TrimSuffix(s.prefix(), "__")
}

// classInSet classifies a call among all tools of the host. What no rule describes can use anything
// that those use, unless the server is isolated.
func (s *server) classInSet(t claims.Tool, class claims.Class) plan.Call {
	isolatedKey := s.isolatedKey()
	hasRule, hasUses := t.Source != claims.NoRule, len(t.Rule.Reads)+len(t.Rule.Writes) > 0
	if t.Rule.Immediate && t.Source == claims.ShippedRule {
		// A model that clicks and closes the browser in one message does not want to stop the click.
		hasRule, class.Declared = false, false
	}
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
