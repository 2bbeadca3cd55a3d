package hub

//lint:file-ignore SA1019 Log messages are deprecated in the protocol, but servers still send them.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool/mcp"
)

const useRelay = "give it an entry of its own in the client, with keywave mcp -- COMMAND or --url"

// notes returns what the user should know about the servers behind the gateway.
func (s *session) notes() (all []string) {
	for _, server := range s.Servers {
		if lost := s.lost(server); len(lost) > 0 {
			all = append(all, fmt.Sprintf("server %q loses its %s here: to keep them, %s", server.Name, strings.Join(lost, ", "), useRelay))
		}
		if note := s.whyAlone(server); note != "" {
			all = append(all, note)
		}
	}
	if c := s.capabilities; c != nil && (c.Sampling != nil || c.Elicitation != nil) {
		all = append(all, "no server gets the client's sampling or elicitation here: if one needs them, "+useRelay)
	}
	return all
}

// lost returns what a server offers and the gateway does not pass on.
func (s *session) lost(server mcp.Server) (all []string) {
	info := s.upstream.Info(server.Name)
	if info == nil || info.Capabilities == nil {
		return nil
	}
	c := info.Capabilities
	for what, has := range map[string]bool{
		"resources": c.Resources != nil, "prompts": c.Prompts != nil,
		"completions": c.Completions != nil, "log messages": c.Logging != nil,
	} {
		if has {
			all = append(all, what)
		}
	}
	slices.Sort(all)
	return all
}

// whyAlone says which tools of a server run alone, if a setting can change that.
func (s *session) whyAlone(server mcp.Server) string {
	alone, hinted := 0, 0
	for _, t := range s.tools.List() {
		if o, _ := s.upstream.Origin(t.Name); o.Server == server.Name && !o.HasRule && !o.OnlyReads {
			alone++
			if o.Tool.Annotations != nil && o.Tool.Annotations.ReadOnlyHint {
				hinted++
			}
		}
	}
	if hinted == 0 && (alone == 0 || server.Isolated) {
		return ""
	}
	note := fmt.Sprintf("server %q: tools without a rule run alone (%d).", server.Name, alone)
	if hinted > 0 {
		note += fmt.Sprintf(` With "keywave": {"trustHints": true} in its entry, those that say they only read (%d) `+
			`overlap, and programs can call them.`, hinted)
	}
	if !server.Isolated {
		note += ` If it shares nothing with other servers, "keywave": {"isolated": true} lets their calls overlap.`
	}
	return note
}
