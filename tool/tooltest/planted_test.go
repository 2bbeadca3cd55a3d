package tooltest_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
)

var (
	seeds     = flag.Int("planted.seeds", 0, "seeds for the mistakes that show when two calls swap")
	slowSeeds = flag.Int("planted.slowseeds", 1, "seeds over HTTP, and for the other mistakes and right declarations")
)

// A mistake replaces the classification of one tool.
type mistake struct {
	name, tool string
	classify   func(in arguments) plan.Call
	advice     string // a regular expression for the report
}

// A fixture checks its tools with default settings and one random example for each.
type fixture func(t testing.TB, random *rand.Rand, m mistake)

func readsTicket(in arguments) plan.Call  { return plan.Reads(ticketKey(in.ID)) }
func writesTicket(in arguments) plan.Call { return plan.Writes(ticketKey(in.ID)) }

var deskMistakes = []mistake{
	{"a refund changes a user that is not named", "set_status", writesTicket,
		`set_status also claim plan.Writes(Tree)?\("users`},
	{"an optional flag deletes more", "delete_ticket", writesTicket,
		`delete_ticket also claim plan.Writes\("comments/T-10[25]"`},
	{"the store ignores letter case", "rename_user", func(in arguments) plan.Call { return plan.Writes("users/" + in.Email) },
		`one spelling`},
	{"a write is declared as a read", "set_title", readsTicket,
		`set_title also claim plan.Writes\("tickets/`},
	{"a key stands for a tree", "list_tickets", func(arguments) plan.Call { return plan.Reads("tickets") },
		`plan.ReadsTree\("tickets"\)`},
	{"the second row is forgotten", "transfer", func(in arguments) plan.Call { return plan.Writes(userKey(in.From)) },
		`transfer also claim plan.Writes\("users/`},
	{"an insert is free", "create_ticket", free[arguments],
		`create_ticket also claim plan.Writes(Tree)?\("tickets`},
	{"a read joins another table", "get_owner", readsTicket,
		`get_owner also claim plan.Reads(Tree)?\("users`},
	{"a write reads another table", "charge", func(in arguments) plan.Call { return plan.Writes(userKey(in.Email)) },
		`charge also claim plan.Reads\("plans/`},
	{"a write checks that its parent exists", "add_comment", func(in arguments) plan.Call { return plan.Writes("comments/" + in.ID) },
		`add_comment also claim plan.Reads(Tree)?\("tickets`},
	{"only the first of a list is claimed", "label_tickets", func(in arguments) plan.Call { return plan.Writes(ticketKeys(in.IDs)[0]) },
		`label_tickets also claim plan.Writes\("tickets/`},
	{"a prefix is misspelt", "get_comments", func(in arguments) plan.Call { return plan.Reads("comment/" + in.ID) },
		`also claim plan.\w+\("comment`},
	{"the key is made of the wrong argument", "set_price", func(in arguments) plan.Call { return plan.Writes(fmt.Sprint("plans/", in.Amount)) },
		`plan.Writes\("plans/1`},
}

var folderMistakes = []mistake{
	{"a move claims only its source", "move", func(in arguments) plan.Call { return plan.Writes(fileKey(in.From)) },
		`Proposal`},
	{"a copy claims only its target", "copy", func(in arguments) plan.Call { return plan.Writes(fileKey(in.To)) },
		`Proposal`},
	{"a path is not cleaned", "read", func(in arguments) plan.Call { return plan.Reads("files/" + in.Path) },
		`one spelling`},
	{"a listing claims only its folder", "list", func(in arguments) plan.Call { return plan.Reads(fileKey(in.Folder)) },
		`plan.ReadsTree\("files`},
	{"an optional backup is not claimed", "write", func(in arguments) plan.Call { return plan.Writes(fileKey(in.Path)) },
		`Proposal`},
	{"a read is free", "read", free[arguments],
		`read also claim plan.Reads\("files/`},
}

// These change nothing when two calls swap. They show only when the calls overlap.
var (
	freeCounter = mistake{"a counter is read and then written", "vote", free[arguments], `only if they run concurrently`}
	oneFile     = mistake{"one file holds all records", "update_task", writesTicket, `only if they run concurrently`}
)

func direct(_ testing.TB, request backend) backend { return request }

// TestPlantedMistakes measures the rates in bench/README.md when make declarations runs it.
func TestPlantedMistakes(t *testing.T) {
	if *seeds == 0 {
		t.Skip("takes some seconds for each seed: set -planted.seeds")
	}
	expect := func(name string, check fixture, m mistake, seeds, want int) {
		t.Run(name, func(t *testing.T) { assert.Equal(t, want, timesFound(t, check, m, seeds)) })
	}
	for _, m := range deskMistakes {
		expect("direct/"+m.name, deskFixture(direct), m, *seeds, *seeds)
	}
	for _, m := range append(deskMistakes, freeCounter) {
		expect("HTTP/"+m.name, deskFixture(overHTTP), m, *slowSeeds, *slowSeeds)
	}
	for _, m := range folderMistakes {
		expect("files/"+m.name, folderFixture, m, *seeds, *seeds)
	}
	for _, m := range []mistake{hiddenWrite, hiddenRead} {
		expect("keys/"+m.name, keyValue.check, m, *slowSeeds, *slowSeeds)
		expect("rows/"+m.name, relational.check, m, *slowSeeds, *slowSeeds)
	}
	expect("keys/"+failingWrite.name, late.check, failingWrite, *slowSeeds, *slowSeeds)
	expect("direct/"+hiddenLimit.name, canteenFixture, hiddenLimit, *seeds, *seeds)
	expect("direct/"+hiddenCounter.name, clinicFixture, hiddenCounter, *seeds, *seeds)
	expect("direct/right behind a sign-in", clinicFixture, mistake{}, *slowSeeds, 0)
	expect("direct/"+redirectedWrite.name, depotFixture, redirectedWrite, *seeds, *seeds)
	expect("direct/"+redirectedRead.name, hotelFixture, redirectedRead, *seeds, *seeds)
	expect("right/depot", depotFixture, mistake{}, *slowSeeds, 0)
	expect("right/hotel", hotelFixture, mistake{}, *slowSeeds, 0)
	expect("terse/Check", terse.check, hiddenWrite, 1, 0)
	expect("terse/Property", terse.fuzz, hiddenWrite, 1, 1)
	expect("right/keys", keyValue.check, mistake{}, *slowSeeds, 0)
	expect("right/HTTP", deskFixture(overHTTP), mistake{}, *slowSeeds, 0)
	expect("right/files", folderFixture, mistake{}, *slowSeeds, 0)

	// These two need a second processor at the right instant, which a busy machine may not have.
	t.Run("files/"+oneFile.name, func(t *testing.T) { assert.Positive(t, timesFound(t, folderFixture, oneFile, max(5, *slowSeeds))) })
	t.Run("memory/"+freeCounter.name, func(t *testing.T) { timesFound(t, deskFixture(direct), freeCounter, *slowSeeds) })
}

// timesFound returns with how many seeds a test fails. A seed draws examples and random messages.
func timesFound(t *testing.T, check fixture, m mistake, seeds int) (found int) {
	for seed := 1; seed <= seeds; seed++ {
		setFlag(t, "rapid.seed", seed)
		report := failing.Report(t, func(t testing.TB) { check(t, seeded(seed), m) })
		if report == "" {
			continue
		}
		found++
		assert.Regexp(t, `call \d: `+m.tool+" ", report, "seed %d", seed)
		assert.Regexp(t, m.advice, report, "seed %d", seed)
	}
	t.Logf("reported with %d of %d seeds", found, seeds)
	return found
}

func setFlag(t testing.TB, name string, value int) {
	old := flag.Lookup(name).Value.String()
	require.NoError(t, flag.Set(name, fmt.Sprint(value)))
	t.Cleanup(func() { flag.Set(name, old) })
}

func seeded(seed int) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 0)) }

// arguments has those of all tools of the fixtures.
type arguments struct {
	ID, Email, Text, Status, From, To, Path, Folder string
	Loan, Copy, Account                             string
	IDs                                             []string
	Amount, Plan                                    int
	Cascade, Backup                                 bool
}

// A backend runs the tool with a name.
type backend func(ctx context.Context, name string, in arguments) (string, error)

// schemaOf returns the schema for a list of parameters. Optional ones end in a question mark.
func schemaOf(parameters string) json.RawMessage {
	properties, required := map[string]json.RawMessage{}, []string{}
	for parameter := range strings.FieldsSeq(parameters) {
		name, optional := strings.CutSuffix(parameter, "?")
		if !optional {
			required = append(required, name)
		}
		schema := `{"type":"string"}`
		switch name {
		case "ids":
			schema = `{"type":"array","items":{"type":"string"},"minItems":1}`
		case "status":
			schema = `{"enum":["open","closed","refunded"]}`
		case "amount", "plan":
			schema = `{"type":"integer"}`
		case "cascade", "backup":
			schema = `{"type":"boolean"}`
		}
		properties[name] = json.RawMessage(schema)
	}
	return mustJSON(map[string]any{"type": "object", "properties": properties, "required": required})
}

func toolsOf(declarations []declaration, m mistake, run backend) ([]*tool.Tool, error) {
	var tools []*tool.Tool
	for _, d := range declarations {
		if d.name == m.tool {
			d.classify = m.classify
		}
		made, err := tool.New(tool.Spec[json.RawMessage, string]{
			Name:       d.name,
			Parameters: schemaOf(d.parameters),
			Classify: func(raw json.RawMessage) (plan.Call, error) {
				var in arguments
				err := json.Unmarshal(raw, &in)
				return d.classify(in), err
			},
			Run: func(ctx context.Context, raw json.RawMessage) (string, error) {
				var in arguments
				if err := json.Unmarshal(raw, &in); err != nil {
					return "", err
				}
				return run(ctx, d.name, in)
			},
		})
		if err != nil {
			return nil, err
		}
		tools = append(tools, made)
	}
	return tools, nil
}

// examplesOf returns a call of each tool, with its required arguments taken from newly drawn ones.
func examplesOf(declarations []declaration, draw func() map[string]any) (examples []tool.Call) {
	for _, d := range declarations {
		drawn, used := draw(), map[string]any{}
		for name := range strings.FieldsSeq(d.parameters) {
			if !strings.HasSuffix(name, "?") {
				used[name] = drawn[name]
			}
		}
		examples = append(examples, tool.Call{Name: d.name, Arguments: string(mustJSON(used))})
	}
	return examples
}

func mustJSON(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}
