package tooltest_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/internal/failing"
)

// newProjects has a session, which remembers the selected project and the order of its reads. The
// digest shows the projects, and the given parts of the session.
func newProjects(m mistake, shown ...string) store {
	declarations := []declaration{
		{"select", "id", func(arguments) plan.Call { return plan.Writes("session") }},
		{"read", "id", readsPage},
	}
	serve := func(rows row, name string, in arguments) (string, error) {
		switch {
		case in.ID != "a" && in.ID != "b":
			return "", errors.New("no such project")
		case name == "select":
			rows["selected"] = in.ID
		default:
			rows["reads"] += in.ID
		}
		return rows[in.ID], nil
	}
	projects := newStore(row{"a": "one", "b": "two"}, declarations, m, serve,
		withID("read", "a"), withID("read", "b"), withID("select", "a"), withID("select", "b"))
	projects.world.Pairs = 10
	projects.world.Digest = func(n *notes) (string, error) {
		rows := row{"a": n.texts["a"], "b": n.texts["b"]}
		for _, key := range shown {
			rows[key] = n.texts[key]
		}
		return string(mustJSON(rows)), nil
	}
	return projects
}

func TestASessionInTheDigestRevealsItsMissingClaim(t *testing.T) {
	setFlag(t, "rapid.checks", 0)
	report := func(m mistake, shown ...string) string { return failing.Report(t, newProjects(m, shown...).check) }
	noSessionKey := mistake{tool: "select", classify: readsPage}

	assert.Empty(t, report(noSessionKey), "without the session, the mistake is missed")
	assert.Regexp(t, `(?s)claims too little.*/selected`, report(noSessionKey, "selected"))
	assert.Empty(t, report(mistake{}, "selected"))
	assert.Contains(t, report(mistake{}, "selected", "reads"), "/reads", "the order of reads must stay out")
}
