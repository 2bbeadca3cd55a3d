package mcp

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// switches are the settings outside the entries that turn servers and tools off.
type switches struct {
	allowed, excluded []string        // servers; no allowed ones means all
	tools             []toolSwitch    // the last one that matches counts
	allow, deny       []serverPattern // of Claude Code; a nil allow means all
}

// A serverPattern describes servers by one of its members.
type serverPattern struct {
	Name    string   `json:"serverName"`
	Command []string `json:"serverCommand"`
	URL     string   `json:"serverUrl"`
}

func (p serverPattern) matches(s *Server) bool {
	if p.URL != "" { // without a path, it is for all paths
		urls := []string{strings.ToLower(p.URL)}
		if strings.Count(p.URL, "/") == 2 {
			urls = append(urls, urls[0]+"/*")
		}
		pattern, url := wildcards(urls...), strings.ToLower(s.URL)
		return url != "" && (pattern.MatchString(url) || pattern.MatchString(url+"/"))
	}
	return p.Name == s.Name || slices.Equal(p.Command, append([]string{s.Command}, s.Args...))
}

// permits applies the lists of Claude Code. A name allows a server only if no pattern has a command
// or URL, whichever the server has.
func (s *switches) permits(server *Server) bool {
	matches := func(p serverPattern) bool { return p.matches(server) }
	exact := slices.ContainsFunc(s.allow, func(p serverPattern) bool {
		return p.Name == "" && (p.URL == "") == (server.URL == "")
	})
	allows := func(p serverPattern) bool { return matches(p) && (!exact || p.Name == "") }
	return !slices.ContainsFunc(s.deny, matches) && (s.allow == nil || slices.ContainsFunc(s.allow, allows))
}

// addPatterns adds those of a member to a list, which is then not nil.
func (c *config) addPatterns(list *[]serverPattern, o object, name string) error {
	var more []serverPattern
	if o[name] != nil && json.Unmarshal((&entry{config: c}).expand(o[name]), &more) != nil {
		return fmt.Errorf(`%s: want a list such as [{"serverName": "NAME"}]`, name)
	}
	if more != nil {
		*list = append(more, *list...)
	}
	return nil
}

type toolSwitch struct {
	pattern      *regexp.Regexp
	patternInSet *regexp.Regexp
	names        func(server, tool string) []string // by which the client knows a tool
	on           bool
}

func claudeNames(server, tool string) []string {
	return []string{"mcp__" + server, "mcp__" + server + "__" + tool}
}

func geminiNames(server, tool string) []string {
	return []string{tool, server + "__" + tool, "mcp_" + server + "_" + tool}
}

func openCodeNames(server, tool string) []string { return []string{server + "_" + tool} }

func (s *switches) add(names func(server, tool string) []string, on bool, patterns ...string) {
	for _, p := range patterns {
		s.tools = append(s.tools, toolSwitch{wildcards(p), wildcardsInSet(p), names, on})
	}
}

// wildcards matches the names that fit one of the patterns, in which * and ? are wildcards.
func wildcards(patterns ...string) *regexp.Regexp {
	quoted := regexp.QuoteMeta(strings.Join(patterns, "\x00"))
	return regexp.MustCompile(`(?s)^(` + strings.NewReplacer(`\\`, `\\`, `\*`, ".*", `\?`, ".", "\x00", "|").Replace(quoted) + `)$`)
}

// wildcardsInSet is wildcards for the names that tools have in the Set, such as db__drop. It uses
// only patterns that spell out the server, because d* or *__* would match every tool of db.
func wildcardsInSet(patterns ...string) *regexp.Regexp {
	hasWildcardInServer := func(pattern string) bool {
		server, _, _ := strings.Cut(pattern, "__")
		return strings.ContainsAny(server, "*?")
	}
	return wildcards(slices.DeleteFunc(slices.Clone(patterns), hasWildcardInServer)...)
}

func (s *switches) serverIsOn(name string) bool {
	return !slices.Contains(s.excluded, name) && (len(s.allowed) == 0 || slices.Contains(s.allowed, name))
}

var notInClientNames = regexp.MustCompile(`[^\w-]`)

func (s *switches) toolIsOn(server *Server, tool string) bool {
	byClientName := func(t toolSwitch) bool {
		return slices.ContainsFunc(t.names(server.Name, tool), func(name string) bool {
			return t.pattern.MatchString(name) || t.pattern.MatchString(notInClientNames.ReplaceAllString(name, "_"))
		})
	}
	nameInSet := server.toolName(tool)
	byAnyName := func(t toolSwitch) bool { return byClientName(t) || t.patternInSet.MatchString(nameInSet) }
	// The name in the Set must not turn on a tool that is off in the client.
	return s.lastIsOn(byClientName) && s.lastIsOn(byAnyName)
}

// lastIsOn reports whether the last switch that matches is on, or none matches.
func (s *switches) lastIsOn(matches func(toolSwitch) bool) bool {
	for _, t := range slices.Backward(s.tools) {
		if matches(t) {
			return t.on
		}
	}
	return true
}

// readSwitches fails if a list cannot be read, because it may turn something off.
func (c *config) readSwitches() error {
	s, top := &c.switches, c.top
	if c.dialect == openCode {
		s.readOpenCode(top["tools"])
		s.readOpenCode(top["permission"])
		return s.readOpenCodeRules(top["permissions"])
	}
	settings, err := c.claudeSettings()
	list := func(o object, name string) (names []string) {
		if o[name] != nil && json.Unmarshal(o[name], &names) != nil {
			err = fmt.Errorf("%s: want a list of names", name)
		}
		return names
	}
	s.allowed = slices.Concat(list(top.object("mcp"), "allowed"), list(top, "allowMCPServers"))
	s.excluded = slices.Concat(list(top.object("mcp"), "excluded"), list(top, "excludeMCPServers"))
	s.add(geminiNames, false, slices.Concat(list(top.object("tools"), "exclude"), list(top, "excludeTools"))...)
	for _, o := range append(settings, top, c.project()) {
		s.excluded = slices.Concat(s.excluded, list(o, "disabledMcpjsonServers"), list(o, "disabledMcpServers"))
		s.add(claudeNames, false, list(o.object("permissions"), "deny")...)
		err = cmp.Or(err, c.addPatterns(&s.allow, o, "allowedMcpServers"), c.addPatterns(&s.deny, o, "deniedMcpServers"))
	}
	return err
}

// claudeSettings returns the settings of Claude Code if the configuration is one of its files.
func (c *config) claudeSettings() (all []object, err error) {
	if name := filepath.Base(c.file); name != ".mcp.json" && name != ".claude.json" {
		return nil, nil
	}
	home, _ := os.UserHomeDir()
	in := func(dir string) string { return filepath.Join(dir, ".claude") }
	user := cmp.Or(os.Getenv("CLAUDE_CONFIG_DIR"), in(home))
	for _, dir := range slices.Compact([]string{user, in(filepath.Dir(c.file)), in(c.dir)}) {
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			continue // HOME can be that of another user, or /dev/null
		}
		for _, name := range []string{"settings.json", "settings.local.json"} {
			o, err := readObject(filepath.Join(dir, name))
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
			all = append(all, o)
		}
	}
	return all, nil
}

// readOpenCode reads the member tools or permission, in which the order of the patterns counts.
func (s *switches) readOpenCode(member jsontext.Value) {
	off := func(v jsontext.Value) bool { return v.Kind() == 'f' || string(v) == `"deny"` }
	if off(member) {
		s.add(openCodeNames, false, "*")
	}
	d := jsontext.NewDecoder(bytes.NewReader(member))
	if start, _ := d.ReadToken(); start.Kind() != '{' {
		return
	}
	for d.PeekKind() == '"' { // no error can come, because the file has been parsed
		name, _ := d.ReadToken()
		pattern := name.String()
		value, _ := d.ReadValue()
		var byArgument object
		if json.Unmarshal(value, &byArgument) == nil {
			value = byArgument["*"]
		}
		if value != nil {
			s.add(openCodeNames, !off(value), pattern)
		}
	}
}

// readOpenCodeRules reads the member permissions. For a tool of a server, the resource is always *.
func (s *switches) readOpenCodeRules(member jsontext.Value) error {
	var rules []struct{ Action, Resource, Effect string }
	if member != nil && json.Unmarshal(member, &rules, json.MatchCaseInsensitiveNames(true)) != nil {
		return errors.New("permissions: want a list of rules with action, resource and effect")
	}
	for _, r := range rules {
		if wildcards(r.Resource).MatchString("*") {
			s.add(openCodeNames, r.Effect != "deny", r.Action)
		}
	}
	return nil
}
