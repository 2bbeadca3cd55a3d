package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/rules"
)

// An Explanation says how the calls of a tool are classified, and why.
type Explanation struct{ Tool, How, Why string }

// Explain starts the server, asks it for its tools, and ends it. It calls none of them.
func Explain(ctx context.Context, c Config) ([]Explanation, error) {
	classifier, err := c.openClaims()
	if err != nil {
		return nil, err
	}
	defer classifier.Close()
	server, err := c.connect(func(string) {}) // the error says it
	if err != nil {
		return nil, err
	}
	// The list fails by itself when a signal ends the server.
	_, stop := c.withSignals(ctx, server)
	defer stop(nil)
	tools, err := listTools(ctx, server)
	if errors.Is(err, link.ErrEndlessList) {
		c.warn(err.Error())
	} else if err != nil {
		return nil, err
	}
	return c.explain(classifier, tools), nil
}

func (c Config) explain(classifier *claims.Server, tools []link.Tool) (all []Explanation) {
	for _, listed := range tools {
		all = append(all, explainTool(classifier.Tool(listed.Name, listed.ReadOnlyHint()), listed))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Rules)) {
		exists := slices.ContainsFunc(tools, func(t link.Tool) bool { return t.Name == name })
		if !exists && !strings.HasSuffix(name, "*") {
			c.warn(fmt.Sprintf("there is a rule for %q, but the server has no such tool", name))
		}
	}
	return all
}

func explainTool(t claims.Tool, listed link.Tool) Explanation {
	switch {
	case t.Source == claims.UserRule:
		return Explanation{listed.Name, describe(t.Rule), "your rule" + unknownArguments(t.Rule, listed)}
	case t.Source == claims.ShippedRule:
		return Explanation{listed.Name, describe(t.Rule), "shipped rule" + unknownArguments(t.Rule, listed)}
	case t.OrderWord() != "":
		why := fmt.Sprintf("readOnlyHint, but %q in its name", t.OrderWord())
		return Explanation{listed.Name, "keeps its place among reads", why}
	case t.OnlyReads:
		return Explanation{listed.Name, "overlaps other reads", "readOnlyHint"}
	}
	return Explanation{listed.Name, "runs alone in this server", "no rule and no readOnlyHint"}
}

func describe(rule rules.Rule) string {
	if rule.Immediate {
		return "waits for nothing"
	}
	hasUses := len(rule.Reads)+len(rule.Writes) > 0
	if rule.Free || rule.MakesCalls && !hasUses {
		return "uses nothing that others use"
	}
	var parts, conditions []string
	if len(rule.Reads) > 0 {
		parts = append(parts, "reads "+describeUses(rule.Reads))
	}
	if len(rule.Writes) > 0 {
		parts = append(parts, "writes "+describeUses(rule.Writes))
	}
	for _, name := range slices.Sorted(maps.Keys(rule.ReadsIf)) {
		conditions = append(conditions, fmt.Sprintf("<%s> is %v", name, rule.ReadsIf[name]))
	}
	if len(conditions) > 0 && len(rule.Writes) > 0 {
		parts = append(parts, "only reads if "+strings.Join(conditions, " and "))
	}
	return cmp.Or(strings.Join(parts, "; "), "runs alone in this server")
}

func argumentOf(u rules.Use) string { return cmp.Or(u.Path, u.Patch, u.URL, u.Of) }

func describeUses(uses []rules.Use) string {
	var all []string
	for _, u := range uses {
		switch argument := argumentOf(u); {
		case argument != "":
			all = append(all, strings.TrimSpace(u.Key+" <"+argument+">"))
		case u.Default == ".":
			all = append(all, "the whole directory")
		default:
			all = append(all, u.Key+u.Default)
		}
	}
	return strings.Join(all, ", ")
}

// unknownArguments points out a misspelled argument, which would silently make calls run alone.
func unknownArguments(rule rules.Rule, listed link.Tool) string {
	properties := link.Member[map[string]jsontext.Value](listed.InputSchema, "properties")
	exists := func(name string) bool { return properties[name] != nil }
	for _, u := range slices.Concat(rule.Reads, rule.Writes) {
		if names := argumentOf(u); names != "" && !slices.ContainsFunc(strings.Split(names, "|"), exists) {
			return ", but the tool has no argument " + names
		}
	}
	return ""
}
