package mcp

import "strings"

// A listedName is a name in one of an entry's lists that limit the tools, such as disabledTools. If
// it is misspelled, a tool stays on or off against the user's wish.
type listedName struct {
	list, name string
	matches    func(tool string) bool // by the tool's name at the server
}

// A naming says by which names a list knows the tools.
type naming int

const (
	ownOnly    naming = iota // those at the server
	ownOrInSet               // also those such as db__drop
)

// noteListed keeps the names of a list until the server has listed its tools. It leaves out those
// with a wildcard, which can be meant for tools that do not exist yet.
func (e *entry) noteListed(list string, names []string, by naming) {
	server := Server{Name: e.server.Name} // as for Offers, a later change of the name does not count
	for _, name := range names {
		if strings.ContainsAny(name, "*?") {
			continue
		}
		mayBeInSet := by == ownOrInSet && strings.HasPrefix(name, server.prefix())
		matches := func(tool string) bool {
			return tool == name || (mayBeInSet && server.toolName(tool) == name)
		}
		e.server.listedNames = append(e.server.listedNames, listedName{list, name, matches})
	}
}

// warnOfUnmatched warns once of each name, even if several lists have it.
func (s *server) warnOfUnmatched(names []listedName) {
	warned := map[string]bool{}
	for _, n := range names {
		if !warned[n.name] {
			s.Log.Warn("a name in the configuration matches no tool of the server", "list", n.list, "name", n.name)
		}
		warned[n.name] = true
	}
}
