package bench

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/rules"
	"github.com/keywave-go/keywave/tool/shell"
)

// recordedTools classifies recorded calls. What it does not know is exclusive.
type recordedTools struct {
	declared rules.Rules // the user's rules, without "*"
	fallback rules.Rules // only their rule "*", if they have one

	// empty stands in for the directory of a command, which has changed or is on another machine.
	empty *keys.Root
}

func newRecordedTools(declared rules.Rules) *recordedTools {
	t := &recordedTools{declared: maps.Clone(declared)}
	if rule, found := declared["*"]; found {
		t.fallback = rules.Rules{"*": rule}
		delete(t.declared, "*")
	}
	return t
}

func (t *recordedTools) close() {
	if t.empty != nil {
		t.empty.Close()
		os.Remove(t.empty.Name())
	}
}

// calls classifies the calls of a message, and judges those that ran together.
func (t *recordedTools) calls(m *transcript.Message) ([]Call, verdict) {
	calls := make([]Call, len(m.Calls))
	if len(calls) == 1 { // there is nothing to compare it with
		return calls, verdict{}
	}
	for i, c := range m.Calls {
		class, err := t.classify(m, c)
		calls[i] = Call{Name: c.Name, Detail: detail(c.Arguments), class: class, unfit: err}
	}
	var v verdict
	if m.Agent == ofKeywave {
		t.trustOverlaps(m, calls)
		v = t.checkClaims(m, calls)
	} else {
		v = overlaps(m, calls)
	}
	for i := range calls {
		for j := range i {
			if _, _, conflict := shared(calls[j].class, calls[i].class); conflict {
				calls[i].After = append(calls[i].After, j)
			}
		}
	}
	return calls, v
}

// shells are the agents' tools that run a command in bash or a shell like it.
var shells = regexp.MustCompile(`^([Bb]ash|[Ss]hell|local_shell|(exec|shell|run_shell)_command)$`)

var errNoRule = errors.New("there is no rule")

// classify returns an exclusive call and an error if no rule fits the call.
func (t *recordedTools) classify(m *transcript.Message, c *transcript.Call) (plan.Call, error) {
	rule, found := t.declared[c.Name]
	if !found && shells.MatchString(c.Name) {
		return t.command(commandOf(c.Arguments, m.Dir)), nil
	}
	if !found {
		rule, found = t.find(m.Agent, c.Name)
	}
	if !found {
		return plan.Call{}, errNoRule
	}
	classify := rules.Rules{c.Name: rule}.Classify(c.Name, rules.Recorded(m.Dir))
	return classify(json.RawMessage(c.Arguments))
}

// find returns the rule for a tool that the user has not declared by its whole name. The agent's
// own tools come first, because the user's patterns are meant for those of a server.
func (t *recordedTools) find(agent, name string) (rules.Rule, bool) {
	if agent == ofProvider {
		return t.findExactly(name)
	}
	builtIn, _ := rules.Agent(agent)
	if rule, found := builtIn.Find(name); found {
		return rule, true
	}
	if elsewhere.MatchString(name) || isProgram(agent, name) { // no rule can say what these use
		return rules.Rule{}, true
	}
	if rule, found := t.findDeclared(name); found {
		return rule, true
	}
	if rule, found := findByEnd(referenceTools(), name); found {
		return rule, true
	}
	return t.fallback.Find(name)
}

// findExactly is find for a host's own tools. A guess by the end of a name could invent a gain:
// bulk_cancel_order need not use what cancel_order does.
func (t *recordedTools) findExactly(name string) (rules.Rule, bool) {
	rule, found := t.declared.Find(name)
	if !found && strings.Contains(name, "__") {
		rule, found = t.findDeclared(name)
	}
	if found {
		return rule, true
	}
	return t.fallback.Find(name)
}

// findDeclared returns the user's rule for a tool, with or without the name of its server.
func (t *recordedTools) findDeclared(name string) (rules.Rule, bool) {
	_, tool, separated := strings.Cut(strings.TrimPrefix(name, "mcp__"), "__")
	if separated {
		if rule, found := t.declared.Find(tool); found {
			return rule, true
		}
		return t.declared.Find(name)
	}
	if rule, found := findByEnd(t.declared, name); found {
		return rule, true
	}
	return t.declared.Find(name)
}

var referenceTools = sync.OnceValue(func() rules.Rules {
	all := rules.Rules{}
	for _, server := range []string{"filesystem", "git", "memory"} {
		known, _ := rules.Server(server)
		maps.Copy(all, known)
	}
	for name, rule := range all { // a claim that is a precaution does not show that something went wrong
		rule.Writes = slices.DeleteFunc(slices.Clone(rule.Writes), func(u rules.Use) bool { return u == rules.Use{Default: "."} })
		all[name] = rule
	}
	return all
})

// findByEnd recognizes the tool of an MCP server by the end of its name, because the log has only
// the name that the user gave the server. If several tools fit, the longest name counts.
func findByEnd(known rules.Rules, name string) (rules.Rule, bool) {
	longest := ""
	for tool := range known {
		fits := strings.HasSuffix(name, "_"+tool) || strings.HasSuffix(name, "-"+tool)
		if fits && len(tool) > len(longest) {
			longest = tool
		}
	}
	return known[longest], longest != ""
}

var (
	leadingCD = regexp.MustCompile(`^\s*cd\s+([\w./][\w./@-]*|"[\w./@ -]+"|'[\w./@ -]+')\s*&&`)
	dashC     = regexp.MustCompile(`^(\S*/)?(ba|z)?sh -l?c$`)
)

// commandOf returns the command in the arguments of a shell tool, and the directory that it ran in.
func commandOf(arguments, dir string) (string, rules.Recorded) {
	var in struct {
		Command            json.RawMessage // a text, or the words of a program
		Cmd                string
		Workdir, Directory string
		DirPath            string `json:"dir_path"`
		WorkingDirectory   string `json:"working_directory"`
	}
	_ = json.Unmarshal([]byte(arguments), &in)
	var words []string
	if json.Unmarshal(in.Command, &words) != nil {
		_ = json.Unmarshal(in.Command, &in.Cmd)
	} else if len(words) == 3 && dashC.MatchString(words[0]+" "+words[1]) {
		in.Cmd = words[2]
	} else {
		for _, word := range words {
			in.Cmd += "'" + strings.ReplaceAll(word, "'", `'\''`) + "' "
		}
	}
	enter := func(to string) {
		if path.IsAbs(to) || strings.Index(to, ":") == 1 {
			dir = to
		} else if dir != "" {
			dir = path.Join(dir, to)
		}
	}
	enter(cmp.Or(in.Workdir, in.Directory, in.DirPath, in.WorkingDirectory))
	if cd := leadingCD.FindStringSubmatch(in.Cmd); cd != nil { // it would fail in the stand-in
		enter(strings.Trim(cd[1], `"'`))
		in.Cmd = in.Cmd[len(cd[0]):]
	}
	return in.Cmd, rules.Recorded(dir)
}

// command classifies a command with package shell, which runs nothing.
func (t *recordedTools) command(command string, dir rules.Recorded) plan.Call {
	if command == "" || !t.open() {
		return plan.Call{}
	}
	class, _ := shell.Classify(t.empty, command)
	standIn, _ := t.empty.Follow(".")
	for i, c := range class.Claims {
		name, inside := strings.CutPrefix(c.Key+"/", standIn.Key+"/")
		if !inside {
			name = strings.TrimPrefix(name, "file")
		}
		recorded, err := dir.Reads(name)
		// The parents of the stand-in say nothing about those of the real directory.
		if err != nil || !inside && (strings.Contains(command, "..") || strings.HasPrefix(standIn.Key, c.Key+"/") && c.Tree) {
			return plan.Call{}
		}
		class.Claims[i].Key = recorded.Claims[0].Key
	}
	return class
}

func (t *recordedTools) open() bool {
	if t.empty == nil {
		if dir, err := os.MkdirTemp("", "keywave-replay"); err == nil {
			t.empty, _ = keys.OpenRoot(dir)
		}
	}
	return t.empty != nil
}
