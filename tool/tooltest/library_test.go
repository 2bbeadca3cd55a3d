package tooltest_test

import (
	"context"
	"crypto/sha3"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// A library has tools whose arguments must fit together: a loan, one of its copies, and an account
// of its member. Only the last member has a deposit, and no example names that member.
type library struct {
	mu     sync.Mutex
	rows   map[string]row // by table/id
	late   bool           // see branch
	quotes bool
}

type row map[string]string

const (
	memberCount = 6
	loanCount   = 2 * memberCount
)

// A branch says how a library names its records and shows its state.
type branch struct {
	id     func(table string, n int) string
	digest func(rows map[string]row) string
	terse  bool // All errors are the same.
	late   bool // A call that empties a deposit then fails.
	quotes bool // Errors quote values of the loan.
}

var (
	keyValue = branch{id: prefixed, digest: func(rows map[string]row) string { return string(mustJSON(rows)) }}

	// In a relational database, each table counts from 1.
	relational = branch{
		id: func(_ string, n int) string { return fmt.Sprint(n + 1) },
		digest: func(rows map[string]row) string {
			var lines strings.Builder
			for _, key := range slices.Sorted(maps.Keys(rows)) {
				table, id, _ := strings.Cut(key, "/")
				fmt.Fprintln(&lines, table, "id", id, rows[key])
			}
			return lines.String()
		},
	}

	terse   = branch{id: prefixed, digest: keyValue.digest, terse: true}
	late    = branch{id: prefixed, digest: keyValue.digest, late: true}
	quoting = branch{id: prefixed, digest: keyValue.digest, quotes: true}
)

func prefixed(table string, n int) string {
	return fmt.Sprintf("%s%d", strings.ToUpper(table[:1]), n+1)
}

func (b branch) open() (*library, error) {
	rows := map[string]row{}
	add := func(table string, n int, r row) { rows[table+"/"+b.id(table, n)] = r }
	for n := range memberCount {
		add("members", n, row{"town": "Leeds"})
	}
	for n := range loanCount {
		member := b.id("members", n/2)
		add("loans", n, row{"member": member, "status": "out"})
		add("accounts", n, row{"member": member, "kind": "bank"})
		add("copies", 2*n, row{"loan": b.id("loans", n)})
		add("copies", 2*n+1, row{"loan": b.id("loans", n)})
	}
	last := b.id("members", memberCount-1)
	add("members", memberCount-1, row{"town": "Leeds", "deposit": "low"})
	add("accounts", loanCount-1, row{"member": last, "kind": "deposit"})
	return &library{rows: rows, late: b.late, quotes: b.quotes}, nil
}

func (l *library) run(name string, in arguments) (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if name == "get_member" || name == "top_up" {
		member := l.rows["members/"+in.ID]
		if member == nil {
			return "", errNotFound
		}
		if name == "top_up" && member["deposit"] != "" {
			member["deposit"] = "full"
		}
		return string(mustJSON(member)), nil
	}
	loan, account := l.rows["loans/"+in.Loan], l.rows["accounts/"+in.Account]
	if loan["status"] != "out" {
		return "", fmt.Errorf("the loan %s is not out", in.Loan)
	}
	if l.quotes && account["member"] != loan["member"] {
		return "", fmt.Errorf("the loan needs an account of %s", loan["member"])
	}
	if l.rows["copies/"+in.Copy]["loan"] != in.Loan {
		return "", fmt.Errorf("the copy %s is not in this loan", in.Copy)
	}
	if account["member"] != loan["member"] {
		return "", errors.New("the account is that of another member")
	}
	member := l.rows["members/"+loan["member"]]
	if account["kind"] == "deposit" && name == "renew" && member["deposit"] != "full" {
		return "", errors.New("the deposit is too low")
	}
	if account["kind"] == "deposit" && name == "report_lost" {
		member["deposit"] = "empty"
		if l.late {
			return "", errors.New("the deposit does not cover the copy")
		}
	}
	loan["status"] = name
	return "done", nil
}

func writesLoan(in arguments) plan.Call { return plan.Writes("loans/" + in.Loan) }

var libraryDeclarations = []declaration{
	{"get_member", "id", func(in arguments) plan.Call { return plan.Reads("members/" + in.ID) }},
	{"top_up", "id", func(in arguments) plan.Call { return plan.Writes("members/" + in.ID) }},
	{"renew", "loan copy account", func(in arguments) plan.Call {
		return plan.Join(writesLoan(in), plan.ReadsTree("members"))
	}},
	{"report_lost", "loan copy account", func(in arguments) plan.Call {
		return plan.Join(writesLoan(in), plan.WritesTree("members"))
	}},
}

var (
	hiddenWrite = mistake{"three arguments must fit for a write", "report_lost", writesLoan,
		`report_lost also claim plan.Writes(Tree)?\("members`}
	failingWrite = mistake{"a call writes and then fails", "report_lost", writesLoan, hiddenWrite.advice}
	hiddenRead   = mistake{"three arguments must fit for a read", "renew", writesLoan,
		`renew also claim plan.Reads\("members/`}
)

func (b branch) setUp(random *rand.Rand, m mistake) (tooltest.World[*library], func(*library) ([]*tool.Tool, error)) {
	declarations := libraryDeclarations
	if b.late { // So only a reader can show the write.
		declarations = []declaration{declarations[0], declarations[3]}
	}
	var current *library
	tools, err := toolsOf(declarations, m, func(_ context.Context, name string, in arguments) (string, error) {
		answer, err := current.run(name, in)
		if err != nil && b.terse {
			err = errors.New("refused")
		}
		return answer, err
	})
	world := tooltest.World[*library]{
		New:    b.open,
		Digest: func(l *library) (string, error) { return b.digest(l.rows), nil },
		Examples: examplesOf(declarations, func() map[string]any {
			n := random.IntN(loanCount - 2)
			return map[string]any{
				"id": b.id("members", n/2), "loan": b.id("loans", n), "copy": b.id("copies", 2*n), "account": b.id("accounts", n),
			}
		}),
	}
	return world, func(l *library) ([]*tool.Tool, error) {
		current = l
		return tools, err
	}
}

func (b branch) check(t testing.TB, random *rand.Rand, m mistake) {
	world, tools := b.setUp(random, m)
	tooltest.Check(t, world, tools)
}

func TestFindsArgumentsThatFitTogether(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	assert.Equal(t, 1, timesFound(t, keyValue.check, hiddenWrite, 1))
	assert.Equal(t, 1, timesFound(t, relational.check, hiddenRead, 1))
	assert.Equal(t, 1, timesFound(t, late.check, failingWrite, 1))
	assert.Equal(t, 1, timesFound(t, quoting.check, hiddenWrite, 1))
}

func TestTheLogNamesTheToolThatHidesAMistake(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	setFlag(t, "rapid.checks", 1)
	setFlag(t, "rapid.seed", 1)
	world, tools := terse.setUp(seeded(1), hiddenWrite)
	world.Pairs = 60
	log := &logger{TB: t}
	tooltest.Check(log, world, tools)
	assert.Contains(t, log.text, "report_lost changed 2 records in loans: if it treats other records differently, add an example")
	assert.NotContains(t, log.text, "get_member")
}

var fuzzMistake = flag.Bool("planted.fuzz", false, "plant a mistake in FuzzLibrary")

// FuzzLibrary has errors that give the search no lead. This finds a mistake that Check does not:
//
//	go test -run '^$' -fuzz FuzzLibrary -fuzztime 1m -fuzzminimizetime 1x -planted.fuzz
func FuzzLibrary(f *testing.F) {
	var planted mistake
	if *fuzzMistake {
		planted = hiddenWrite
	}
	world, tools := terse.setUp(seeded(1), planted)
	for i := range byte(100) {
		f.Add(sha3.SumSHAKE256([]byte{i}, 4096))
	}
	f.Fuzz(rapid.MakeFuzz(tooltest.Property(f, world, tools)))
}

func TestTheSeedOfTheFuzzerIsAWholeMessage(t *testing.T) {
	world, tools := terse.setUp(seeded(1), mistake{})
	world.Pairs = -1
	property := tooltest.Property(t, world, tools)
	finished := false
	t.Run("seed", func(t *testing.T) {
		rapid.MakeFuzz(property)(t, sha3.SumSHAKE256([]byte{0}, 4096))
		finished = true
	})
	assert.True(t, finished)
}

// fuzz stands in for the fuzzer with random inputs, which are the same in each run.
func (b branch) fuzz(t testing.TB, random *rand.Rand, m mistake) {
	setFlag(t, "rapid.checks", 3000)
	setFlag(t, "rapid.shrinktime", 0)
	world, tools := b.setUp(random, m)
	rapid.Check(t, tooltest.Property(t, world, tools))
}
