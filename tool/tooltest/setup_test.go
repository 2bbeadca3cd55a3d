package tooltest_test

import (
	"errors"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

func readsPage(in arguments) plan.Call  { return plan.Reads("pages/" + in.ID) }
func writesPage(in arguments) plan.Call { return plan.Writes("pages/" + in.ID) }

func writesPageAnd(key string) func(arguments) plan.Call {
	return func(in arguments) plan.Call { return plan.Join(writesPage(in), plan.Writes(key)) }
}

// serveWiki changes only pages that have been read. Edits fill an undo stack. Trashing a page
// changes the menu, but only if the page was pinned. Showing the menu counts as a read, although
// it permits publishing, so publish must claim to write it.
func serveWiki(rows row, name string, in arguments) (string, error) {
	page, seen := "pages/"+in.ID, "seen/"+in.ID
	switch {
	case name == "menu":
		rows["seen/menu"] = "yes"
		return rows["menu"], nil
	case rows[page] == "":
		return "", errNotFound
	case name == "grep":
		return rows[page], nil
	case name == "read":
		rows[seen] = "yes"
		return rows[page], nil
	case rows[seen] == "":
		return "", errors.New("read the page first")
	case name == "publish" && rows["seen/menu"] == "":
		return "", errors.New("look at the menu first")
	case name == "publish":
		rows[page] = "public"
	case name == "edit":
		rows[page] += "!"
		rows["undo"] += " " + in.ID
	case name == "pin":
		rows["menu"] = in.ID
	case name == "trash":
		delete(rows, page)
		if rows["menu"] == in.ID {
			rows["menu"] = "empty"
		}
	}
	return "done", nil
}

// newWiki has the tools that occur in examples such as "read a, edit a". Its digest does not show
// which pages have been read.
func newWiki(m mistake, examples string) store {
	var declarations []declaration
	for _, d := range []declaration{
		{"read", "id", readsPage},
		{"edit", "id", writesPageAnd("undo")},
		{"pin", "id", writesPageAnd("menu")},
		{"trash", "id", writesPageAnd("menu")},
		{"publish", "id", writesPageAnd("menu")},
		{"menu", "id", func(arguments) plan.Call { return plan.Reads("menu") }},
	} {
		if strings.Contains(examples, d.name) {
			declarations = append(declarations, d)
		}
	}
	rows := row{"undo": "", "menu": "empty"}
	var calls []tool.Call
	for example := range strings.SplitSeq(examples, ", ") {
		name, id, _ := strings.Cut(example, " ")
		calls = append(calls, withID(name, id))
		rows["pages/"+id] = "text"
	}
	wiki := newStore(rows, declarations, m, serveWiki, calls...)
	wiki.world.Digest = func(n *notes) (string, error) {
		shown := maps.Clone(n.texts)
		maps.DeleteFunc(shown, func(key, _ string) bool { return strings.HasPrefix(key, "seen/") })
		return string(mustJSON(shown)), nil
	}
	return wiki
}

var noUndoKey = mistake{tool: "edit", classify: writesPage}

const (
	afterTwoReads = "after these examples:\n\tread {\"id\":\"a\"}\n\tread {\"id\":\"b\"}\nThese calls"

	fiveGuardedEdits = "read a, edit a, read b, edit b, read c, edit c, read d, edit d, read e, edit e, "
	trashPinnedPage  = "menu z, read z, pin z, trash z"
)

func TestCheckSearchesBehindAGuardThatTheDigestHides(t *testing.T) {
	setFlag(t, "rapid.checks", 0)
	report := failing.Report(t, newWiki(noUndoKey, "read a, read b, edit a").check)
	assert.Contains(t, report, afterTwoReads)
	assert.Contains(t, report, `plan.Writes("undo")`)

	for _, m := range []mistake{noUndoKey, {tool: "edit", classify: readsPage}} {
		asAdvised := newWiki(m, "read a, read b, edit a, edit b")
		assert.Contains(t, failing.Report(t, asAdvised.check), "claims too little")
	}
}

// This read claims a write, because it permits the edit. So the edit's wrong claim shows only
// beside grep, and only after the read.
func TestAGuardedEditThatClaimsOnlyAReadIsFound(t *testing.T) {
	setFlag(t, "rapid.checks", 0)
	declarations := []declaration{{"read", "id", writesPage}, {"grep", "id", readsPage}, {"edit", "id", readsPage}}
	wiki := newWiki(mistake{}, "grep a, read a, edit a")
	wiki.tools = newStore(nil, declarations, mistake{}, serveWiki).tools
	assert.Contains(t, failing.Report(t, wiki.check), `let edit also claim plan.Writes("pages/a")`)
}

func TestPropertySearchesBehindAGuardThatTheDigestHides(t *testing.T) {
	skipUnlessExhaustive(t)
	setFlag(t, "rapid.seed", 1)
	setFlag(t, "rapid.checks", 2000)
	wiki := newWiki(noUndoKey, "read a, read b, edit a")
	report := failing.Report(t, func(t testing.TB) { rapid.Check(t, tooltest.Property(t, wiki.world, wiki.tools)) })
	assert.Contains(t, report, afterTwoReads)
}

// Only the world after the pin shows that trash uses the menu.
func TestHiddenSetupsDisplaceNoOther(t *testing.T) {
	skipUnlessExhaustive(t)
	setFlag(t, "rapid.checks", 0)
	for name, examples := range map[string]string{
		"five would use up the limit":     fiveGuardedEdits + trashPinnedPage,
		"a shorter one would also permit": trashPinnedPage,
	} {
		wiki := newWiki(mistake{tool: "trash", classify: writesPage}, examples)
		wiki.world.Pairs = 1
		assert.Contains(t, failing.Report(t, wiki.check), "\tpin {\"id\":\"z\"}\nThese calls", name)
	}
}

// Publishing does not claim the menu that must have been shown. No pair of calls reveals that: in a
// fresh world it fails in either order, and after the setup it succeeds in either.
func TestBothKindsOfSequenceRunAsAMessage(t *testing.T) {
	setFlag(t, "rapid.checks", 0)
	for _, examples := range []string{"read b, menu a, read a, publish a", "read b, menu a, read a, edit a, publish a"} {
		wiki := newWiki(mistake{tool: "publish", classify: writesPage}, examples)
		wiki.world.Pairs = 4 // enough for one such message
		assert.Contains(t, failing.Report(t, wiki.check), "look at the menu first", examples)
	}
}

// Entering works in a fresh world, and after both earlier examples. It fails only in its probe,
// which shares a world with the lock but not with the key.
func TestAnExampleThatAHiddenEffectBlocksKeepsItsSetup(t *testing.T) {
	enteredWithKey := 0
	run := func(rows row, _ string, in arguments) (string, error) {
		switch {
		case in.ID != "enter":
			rows[in.ID] = "yes"
		case rows["key"] != "":
			enteredWithKey++
		case rows["lock"] != "":
			return "", errors.New("locked")
		}
		return "done", nil
	}
	door := newStore(row{}, []declaration{{"door", "id", writesPageAnd("door")}}, mistake{}, run,
		withID("door", "key"), withID("door", "lock"), withID("door", "enter"))
	door.world.Pairs = -1
	door.world.Digest = func(n *notes) (string, error) { return "key: " + n.texts["key"], nil }
	tooltest.Property(t, door.world, door.tools)
	assert.Equal(t, 2, enteredWithKey, "once among all examples, and once after the setup")
}

func TestRightClaimsPassBehindAHiddenGuard(t *testing.T) {
	skipUnlessExhaustive(t)
	for _, examples := range []string{"read a, read b, edit a", "read a, read b, edit a, edit b", fiveGuardedEdits + trashPinnedPage} {
		newWiki(mistake{}, examples).check(t)
	}
}

func TestAGuardedExampleThatFailsAfterTheOthersIsLogged(t *testing.T) {
	wiki := newWiki(mistake{}, "read a, trash a, read a, edit a")
	wiki.world.Pairs = -1
	wiki.world.Examples[2].Arguments = `{"id":"a","text":"again"}` // an equal example would be dropped
	log := &logger{TB: t}
	tooltest.Property(log, wiki.world, wiki.tools)
	assert.Contains(t, log.text, `the example edit {"id":"a"} fails`)
}

func TestAnExampleWithoutAGuardCostsAtMostOneMoreWorld(t *testing.T) {
	worldsWith := func(examples string) (worlds int) {
		wiki := newWiki(mistake{}, examples)
		wiki.world.Pairs = -1
		wiki.world.Close = func(*notes) error {
			worlds++
			return nil
		}
		tooltest.Property(t, wiki.world, wiki.tools)
		return worlds
	}
	assert.Equal(t, worldsWith("read a")+3, worldsWith("read a, read b, read c, read d"))
}

// In a fresh world, a guarded call fails in either order, which would make its claim look needless.
func TestAGuardedToolGetsNoHintAboutWideClaims(t *testing.T) {
	setFlag(t, "rapid.checks", 0)
	writesAll := func(arguments) plan.Call { return plan.WritesTree("pages") }
	wiki := newWiki(mistake{tool: "trash", classify: writesAll}, "read a, read b, trash a")
	wiki.world.Pairs, wiki.world.HintWideClaims = -1, true
	log := &logger{TB: t}
	wiki.check(log)
	assert.NotContains(t, log.text, "Hint")
}

func skipUnlessExhaustive(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
}
