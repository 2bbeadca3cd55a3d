package mcp

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/rules"
)

// An entry is the description of a server that is being read.
type entry struct {
	*config
	server   Server
	members  object // those that have not been taken yet
	warnings []string
	err      error // the first one
}

func (e *entry) fail(err error) { e.err = cmp.Or(e.err, err) }

func (e *entry) warn(format string, args ...any) {
	e.warnings = append(e.warnings, fmt.Sprintf(format, args...))
}

// take returns the first of the named members that the entry has, with the values of variables.
func take[T any](e *entry, names ...string) (value T) {
	for _, name := range names {
		if data := e.members[name]; data != nil {
			delete(e.members, name)
			var member map[string]T // so that an error names it
			e.fail(json.Unmarshal(fmt.Appendf(nil, "{%q:%s}", name, e.expand(data)), &member))
			return member[name]
		}
	}
	return value
}

// A plain is text that can also be written as a number or a boolean.
type plain string

func (p *plain) UnmarshalJSON(data []byte) error {
	switch jsontext.Value(data).Kind() {
	case '{', '[':
		return errors.New("want text")
	case '"', 'n':
		return json.Unmarshal(data, (*string)(p))
	}
	*p = plain(data)
	return nil
}

// read reads the entry, and reports whether the server is turned on.
func (e *entry) read(data jsontext.Value) (on bool) {
	e.fail(json.Unmarshal(data, &e.members))
	if enabled := take[*bool](e, "enabled"); take[bool](e, "disabled") || enabled != nil && !*enabled {
		return false
	}
	s := &e.server
	e.readCommand()
	e.readEnv()
	e.readAddress()
	e.readTools()
	s.Timeout = timeoutOf(take[float64](e, "tool_timeout_sec"), time.Second)
	if e.dialect == gemini { // other clients count seconds, or mean the start of the server
		s.Timeout = timeoutOf(take[float64](e, "timeout"), time.Millisecond)
	}
	e.fail(cmp.Or(s.declare(take[jsontext.Value](e, "keywave")), s.check()))
	e.warnOfRest()
	return true
}

func (e *entry) readCommand() {
	s := &e.server
	if e.members["command"].Kind() != '[' {
		s.Command = take[string](e, "command")
	} else if words := e.words("command"); len(words) > 0 {
		s.Command, s.Args = words[0], words[1:]
	}
	s.Args = append(s.Args, e.words("args")...)
	s.Command, s.Dir = resolve("", s.Command), resolve(s.Dir, take[string](e, "cwd"))
}

func (e *entry) words(name string) []string {
	if e.members[name].Kind() != '[' {
		return take[[]string](e, name)
	}
	var words []string
	for _, word := range take[[]plain](e, name) {
		words = append(words, string(word))
	}
	return words
}

func (e *entry) readEnv() {
	s := &e.server
	if file := take[string](e, "envFile"); file != "" {
		env, err := readEnvFile(resolve(e.dir, file))
		s.Env = env
		e.fail(err)
	}
	for _, v := range take[[]jsontext.Value](e, "env_vars") {
		var table object // {name = "KEY", source = "local"}
		if json.Unmarshal(v, &table) == nil {
			v = table["name"]
		}
		var name string
		if json.Unmarshal(v, &name) != nil || string(table["source"]) == `"remote"` {
			e.fail(errors.New("env_vars: want the names of local variables"))
		}
		if value, ok := os.LookupEnv(name); ok {
			set(&s.Env, name, value)
		}
	}
	e.readValues(&s.Env, "env", "environment")
}

func (e *entry) readAddress() {
	s := &e.server
	if s.Type = take[string](e, "type"); s.Type == "local" || s.Type == "remote" {
		s.Type = ""
	}
	s.URL = take[string](e, "httpUrl", "url", "serverUrl")
	e.readValues(&s.Headers, "headers", "http_headers")
	for header, name := range take[map[string]string](e, "env_http_headers") {
		if value := os.Getenv(name); value != "" {
			set(&s.Headers, header, value)
		}
	}
	if name := take[string](e, "bearer_token_env_var"); name != "" {
		set(&s.Headers, "Authorization", "Bearer "+e.variable("${"+name+"}"))
	}
}

var likeVariable = regexp.MustCompile(`^(\w+ )?(\$[A-Z_][A-Z_\d]*(/.*)?|\$\{[\w:]+\}|%[A-Z_]+%)$`)

// readValues adds variables or headers.
func (e *entry) readValues(to *map[string]string, members ...string) {
	values := take[map[string]plain](e, members...)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		set(to, name, string(values[name]))
		if likeVariable.MatchString(string(values[name])) {
			e.warn("the value of %s is passed on as it is written: if it is a variable, %s", name, map[dialect]string{
				common: "write it as ${NAME}", gemini: "set it", openCode: "write it as {env:NAME}",
				codex: "name it in env_vars or env_http_headers",
			}[e.dialect])
		}
	}
}

func set(m *map[string]string, name, value string) {
	if *m == nil {
		*m = map[string]string{}
	}
	(*m)[name] = value
}

// readTools reads the lists that limit the tools. A tool must pass all of them.
func (e *entry) readTools() {
	var denied []string
	for _, name := range []string{"excludeTools", "disabledTools", "disabled_tools"} {
		names := take[[]string](e, name)
		denied = append(denied, names...)
		e.noteListed(name, names, ownOrInSet)
	}
	var allowed []*regexp.Regexp
	for _, name := range []string{"includeTools", "enabledTools", "enabled_tools", "tools"} {
		if name == "tools" && json.Unmarshal(e.members[name], new([]string)) != nil {
			continue // Codex has a table of approvals there
		}
		if names := take[[]string](e, name); names != nil {
			for i := range names {
				names[i], _, _ = strings.Cut(names[i], "(") // Gemini CLI ignores arguments
			}
			allowed = append(allowed, wildcards(names...))
			e.noteListed(name, names, ownOnly)
		}
	}
	if len(denied)+len(allowed)+len(e.switches.tools) == 0 {
		return
	}
	server, switches := e.server, e.switches
	off, offInSet := wildcards(denied...), wildcardsInSet(denied...)
	e.server.Offers = func(tool string) bool {
		lacks := func(list *regexp.Regexp) bool { return !list.MatchString(tool) }
		isDenied := off.MatchString(tool) || offInSet.MatchString(server.toolName(tool))
		return !isDenied && !slices.ContainsFunc(allowed, lacks) && switches.toolIsOn(&server, tool)
	}
}

var (
	remark  = regexp.MustCompile(`^([$_/].*|comment|description|gallery|name|note|title|version)$`)
	nothing = regexp.MustCompile(`^(null|false|""|\[\s*\]|\{\s*\})$`)
)

// warnOfRest names the members that were not taken, unless they change nothing.
func (e *entry) warnOfRest() {
	for _, name := range slices.Sorted(maps.Keys(e.members)) {
		switch {
		case remark.MatchString(name) || nothing.Match(e.members[name]):
		case name == "oauth" || name == "auth" || name == "headersHelper":
			e.warn("%q is ignored: %s", name, passToken)
		case name == "timeout":
			e.warn(`%q is ignored: for calls, write "keywave": {"timeout": "30m"}`, name)
		default:
			e.warn("%q is ignored", name)
		}
	}
}

// declare reads the member keywave, in which the operator says how calls may overlap.
func (s *Server) declare(data jsontext.Value) (err error) {
	if len(data) == 0 {
		return nil
	}
	var member struct {
		Rules      jsontext.Value `json:"rules"` // or the name of a server that package rules knows
		TrustHints bool           `json:"trustHints"`
		Isolated   bool           `json:"isolated"`
		Timeout    string         `json:"timeout"` // such as 30m
		CancelWait string         `json:"cancelWait"`
		Scope      Scope          `json:"scope"`
	}
	if err := json.Unmarshal(data, &member, json.RejectUnknownMembers(true)); err != nil {
		return fmt.Errorf("keywave: %w", err)
	}
	s.TrustHints, s.Isolated, s.Scope = member.TrustHints, member.Isolated, member.Scope
	if s.Timeout, err = parseTimeout(cmp.Or(member.Timeout, s.Timeout.String())); err != nil {
		return fmt.Errorf("keywave: %w", err)
	}
	if member.CancelWait != "" {
		s.CancelWait, err = time.ParseDuration(member.CancelWait)
		if err != nil || s.CancelWait <= 0 {
			return fmt.Errorf(`keywave: cancelWait is %q: want a time above zero, such as "30s"`, member.CancelWait)
		}
	}
	var known string
	switch {
	case len(member.Rules) == 0:
	case json.Unmarshal(member.Rules, &known) == nil:
		s.Rules, err = rules.Server(known)
	default:
		s.Rules, err = rules.Parse(member.Rules)
	}
	return err
}
