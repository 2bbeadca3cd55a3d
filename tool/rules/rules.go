package rules

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/keys"
)

// Rules have a [Rule] for each name of a tool. A name that ends in * stands for all names that start like it. If several
// names match, the longest one counts.
type Rules map[string]Rule

// A Rule says what the calls of a tool use. The calls of the zero Rule are exclusive.
type Rule struct {
	Reads  []Use `json:"reads,omitempty"`
	Writes []Use `json:"writes,omitempty"`

	// ReadsIf has values of arguments, such as that for a dry run. A call with all of them only reads what is in Writes.
	ReadsIf map[string]any `json:"readsIf,omitempty"`

	// Free says that the calls use nothing that other calls use.
	Free bool `json:"free,omitempty"`

	// MakesCalls says that the tool only makes other calls, as a sub-agent does. List what those may
	// use in Reads and Writes, which order the call within its message: see [plan.Call.MakesCalls].
	// With neither, the inner calls can run before earlier calls of the outer message.
	//
	// Package tool/mcp and the MCP relay cannot see the inner calls of a server. So there, the call
	// holds what it reads and writes until it returns, like any other.
	MakesCalls bool `json:"makesCalls,omitempty"`

	// Immediate is for a tool that stops or answers another call. A guard and the MCP relay start
	// it at once, even beside an exclusive call. To [Rules.Classify] it is the same as Free.
	Immediate bool `json:"immediate,omitempty"`
}

// A Use is something that a call uses: one of Path, Patch, URL and Key. Path, Patch, URL and Of are names of an argument,
// which is a text or a list of texts. Several names with | between them are arguments of which a call has at least one.
// The argument that Of names can also be a whole number.
type Use struct {
	Path    string `json:"path,omitempty"`    // of a file or directory
	Default string `json:"default,omitempty"` // the path of calls without the argument; without Path, that of all calls

	Patch string `json:"patch,omitempty"` // names files in lines such as "*** Update File: a.go"
	URL   string `json:"url,omitempty"`

	Key string `json:"key,omitempty"` // the name of a resource, which is not an argument
	Of  string `json:"of,omitempty"`  // an argument that says which part of the resource; without it, the call uses all of it
}

// Paths classifies calls by their paths. A [*keys.Root] follows the links on this machine; a call with a path outside of
// it runs alone. [Recorded] is for paths of another machine.
type Paths interface {
	Reads(paths ...string) (plan.Call, error)
	Writes(paths ...string) (plan.Call, error)
}

// Classify returns a function that classifies the calls of a tool. It is made for [tool.Spec].Classify.
// For a rule with MakesCalls, set that in the Spec too, so that it also applies after an error.
func (r Rules) Classify(tool string, paths Paths) func(arguments json.RawMessage) (plan.Call, error) {
	rule, found := r.Find(tool)
	return func(arguments json.RawMessage) (plan.Call, error) {
		if !found {
			return plan.Call{}, fmt.Errorf("there is no rule for the tool %q", tool)
		}
		return rule.classify(arguments, paths)
	}
}

// OnlyReads reports whether the calls of a tool only read, whatever their arguments. Calls that use nothing can still have an
// effect elsewhere, such as a message that is sent. So can those with MakesCalls, whose claims do
// not restrict their inner calls.
func (r Rules) OnlyReads(tool string) bool {
	rule, _ := r.Find(tool)
	return len(rule.Reads) > 0 && len(rule.Writes) == 0 && !rule.MakesCalls
}

// Find returns the rule for a tool. It reports false if there is none.
func (r Rules) Find(tool string) (Rule, bool) {
	if rule, ok := r[tool]; ok {
		return rule, true
	}
	// To try each prefix of the name would take quadratic time, and a client chooses its length.
	longest := ""
	for pattern := range r {
		prefix, isPattern := strings.CutSuffix(pattern, "*")
		if isPattern && len(pattern) > len(longest) && strings.HasPrefix(tool, prefix) {
			longest = pattern
		}
	}
	if longest == "" {
		return Rule{}, false
	}
	return r[longest], true
}

func (r Rule) classify(raw json.RawMessage, paths Paths) (plan.Call, error) {
	var args any
	if err := json.Unmarshal(raw, &args); err != nil && len(raw) > 0 {
		return plan.Call{}, err
	}
	c := r.withoutClaims()
	add := func(access plan.Access, uses []Use) error {
		for _, u := range uses {
			claims, err := u.claims(access, args, paths)
			if err != nil {
				return err
			}
			c.Claims = append(c.Claims, claims...)
		}
		return nil
	}
	access := plan.Write
	if r.onlyReads(args) {
		access = plan.Read
	}
	if err := errors.Join(add(plan.Read, r.Reads), add(access, r.Writes)); err != nil {
		return plan.Call{}, err
	}
	return c, nil
}

// withoutClaims returns the part of a classification that does not depend on arguments.
func (r Rule) withoutClaims() plan.Call {
	safe := r.Free || r.MakesCalls || r.Immediate || r.hasUses()
	return plan.Call{ConcurrencySafe: safe, MakesCalls: r.MakesCalls}
}

func (r Rule) hasUses() bool { return len(r.Reads)+len(r.Writes) > 0 }

func (r Rule) onlyReads(args any) bool {
	members, _ := args.(map[string]any)
	for name, want := range r.ReadsIf {
		if !reflect.DeepEqual(members[name], want) || inOtherCase(members, name) {
			return false
		}
	}
	return len(r.ReadsIf) > 0
}

func (u Use) claims(access plan.Access, args any, paths Paths) ([]plan.Claim, error) {
	argument := u.Path + u.Patch + u.URL + u.Of // only one of them is set
	values, err := texts(args, argument, u.Key != "")
	if len(values) == 0 && u.Default != "" {
		values = []string{u.Default}
	}
	switch {
	case err != nil:
		return nil, err
	case u.Key != "" && u.Of == "":
		return []plan.Claim{{Key: u.Key, Access: access, Tree: true}}, nil
	case len(values) == 0:
		return nil, fmt.Errorf("the argument %s is missing", argument)
	case u.Patch != "":
		values, err = patchedFiles(strings.Join(values, "\n"))
		if err != nil {
			return nil, err
		}
	case u.URL != "", u.Key != "":
		claims := make([]plan.Claim, len(values))
		for i, value := range values {
			key := u.Key + "/" + value
			if u.URL != "" {
				if key, err = keys.URL(value); err != nil {
					return nil, err
				}
			}
			claims[i] = plan.Claim{Key: key, Access: access}
		}
		return claims, nil
	}
	for _, path := range values {
		if strings.HasPrefix(path, "~") || strings.Contains(path, "://") {
			return nil, fmt.Errorf("path %q: only the tool knows where it leads", path)
		}
	}
	classify := paths.Writes
	if access == plan.Read {
		classify = paths.Reads
	}
	c, err := classify(values...)
	if err == nil && c.Exclusive() {
		err = errors.New("the patch names no file")
	}
	return c.Claims, err
}

// texts returns the texts and lists of texts in those of the named arguments that are there.
// With numbers set, whole numbers count as texts.
func texts(args any, names string, numbers bool) (found []string, err error) {
	if text, ok := args.(string); ok { // some tools take a text, not an object
		if names != "" && holdsJSON(text) {
			return nil, errors.New("the arguments are JSON within a text")
		}
		return []string{text}, nil
	}
	members, _ := args.(map[string]any)
	for name := range strings.SplitSeq(names, "|") {
		if inOtherCase(members, name, strings.Split(names, "|")...) {
			return nil, fmt.Errorf("the argument %s is spelled in another letter case", name)
		}
		if text, ok := members[name].(string); ok && holdsJSON(text) {
			return nil, fmt.Errorf("the argument %s is JSON within a text", name)
		}
		values, isList := members[name].([]any)
		if !isList && members[name] != nil && members[name] != "" {
			values = []any{members[name]}
		}
		for _, v := range values {
			text, ok := v.(string)
			if n, is := v.(float64); is && numbers && n == math.Trunc(n) && math.Abs(n) < 1<<53 {
				text, ok = strconv.FormatInt(int64(n), 10), true
			}
			if !ok || text == "" {
				return nil, fmt.Errorf("the argument %s is not a text", name)
			}
			found = append(found, text)
		}
	}
	return found, nil
}

// holdsJSON reports whether a text is a list, an object or null in JSON. Python's MCP SDK decodes
// such an argument unless its type is str, so only the tool knows what it names.
func holdsJSON(text string) bool {
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, "[") || strings.HasPrefix(text, "{") {
		return json.Valid([]byte(text))
	}
	return text == "null"
}

// inOtherCase reports whether an argument that is not among the known ones differs from name only
// in letter case. Some tools take it for name, such as those that use encoding/json; others do not.
func inOtherCase(members map[string]any, name string, known ...string) bool {
	for other := range members {
		if other != name && strings.EqualFold(other, name) && !slices.Contains(known, other) {
			return true
		}
	}
	return false
}
