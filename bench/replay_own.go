package bench

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/bench/transcript"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/rules"
)

// ofKeywave is the agent of keywave's own logs. Calls overlap there only if their tools' claims
// allowed it. Those claims are more exact than any guess, so only the user's rules can check them.
const ofKeywave = "keywave"

// A ruling is what a call uses by a rule that the user has written for its tool.
type ruling struct {
	class        plan.Call // exclusive if no such rule says what it uses
	server       string    // empty for a tool of the host
	forAnyServer bool      // the rule leaves out the server's name
	hint         string    // for the user, if class is exclusive
}

const emptyRuleHint = ` (its rule is empty: if it uses nothing, write "free": true)`

// rulingOf ignores the rule "*", and makes no guess from the end of a name.
func (t *recordedTools) rulingOf(m *transcript.Message, c *transcript.Call) ruling {
	_, isNamed := t.declared[c.Name]
	if !isNamed && isBuiltIn(c.Name) { // patterns are meant for other tools
		return ruling{hint: " (unless it is keywave's own)"}
	}
	var r ruling
	name := c.Name
	server, tool, hasServer := strings.Cut(strings.TrimPrefix(name, "mcp__"), "__")
	if hasServer {
		_, fitsTool := t.declared.Find(tool)
		r.server = server
		r.forAnyServer = fitsTool && !isNamed
	}
	if r.forAnyServer {
		name = tool
	}
	if _, found := t.declared.Find(name); !found {
		return ruling{}
	}
	classify := t.declared.Classify(name, rules.Recorded(m.Dir))
	class, err := classify(json.RawMessage(c.Arguments))
	if err != nil {
		return ruling{hint: fmt.Sprintf(" (its rule does not fit: %.100s)", err)}
	}
	if class.Exclusive() {
		return ruling{hint: emptyRuleHint}
	}
	r.class = class
	return r
}

func isBuiltIn(tool string) bool {
	builtIn, _ := rules.Agent(ofKeywave)
	_, found := builtIn.Find(tool)
	return found || shells.MatchString(tool)
}

// mayHaveOwnData reports whether one key can mean different things for two calls.
func mayHaveOwnData(a, b ruling) bool {
	return a.server != b.server && (a.forAnyServer || b.forAnyServer)
}

// checkClaims compares the user's rules with the calls that keywave ran together or in reversed
// order. It describes two of them that conflict, and returns the tools that the rules cannot judge.
//
// Calls that conflict get the classification of their rules back, which trustOverlaps has
// replaced, so that the simulation keeps them apart.
func (t *recordedTools) checkClaims(m *transcript.Message, calls []Call) (v verdict) {
	rulings := make([]ruling, len(calls))
	for i, c := range m.Calls {
		if c.Started.IsZero() {
			return verdict{lacksTimes: true}
		}
		rulings[i] = t.rulingOf(m, c)
		for j, before := range m.Calls[:i] {
			if endsBefore(before, c) {
				continue
			}
			what := overlapped
			if endsBefore(c, before) {
				what = ranReversed
			}
			a, b := rulings[j], rulings[i]
			claim, _, conflict := shared(a.class, b.class)
			isAmbiguous := conflict && mayHaveOwnData(a, b)
			for _, k := range []int{j, i} {
				switch name := calls[k].Name; {
				case isAmbiguous:
					v.unchecked = withName(v.unchecked, name+" (under this whole name)")
				case rulings[k].class.Exclusive():
					v.unchecked = withName(v.unchecked, name+rulings[k].hint)
				}
			}
			if conflict && !isAmbiguous {
				calls[j].class, calls[i].class = a.class, b.class
				v.note(what, before, c, claim)
			}
		}
	}
	return v
}

// endsBefore reports whether a had ended when b started. A call without an end was still running
// when its log ended.
func endsBefore(a, b *transcript.Call) bool {
	return !a.Ended.IsZero() && !a.Ended.After(b.Started)
}

// withName adds a name to a list for the summary. It keeps one more than is shown, to know that
// there are others.
func withName(list []string, name string) []string {
	if len(list) > namedUnknown || slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}
