package tooltest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// A checker has what a test has learned about the tools, in worlds that start alike.
type checker[W any] struct {
	world  World[W]
	tools  func(W) ([]*tool.Tool, error)
	setup  setup // has run in each of its worlds
	source source
	trail  *trail // nil, except during the exploration

	external []string // the tools that are skipped, because they have no body

	freshState string
	rawState   string               // before Normalize, which can remove the ids
	probes     []*probe             // of the examples and their variations
	succeeded  map[string][]message // by tool
	firstError map[string]string    // by tool

	// A sequence is a list of examples of which the last one succeeds only after the others. It is
	// hidden if that example's probe has succeeded anyway, because an earlier probe had an effect
	// that the digest does not show, as when a read permits an edit.
	sequences       [][]tool.Call
	hiddenSequences [][]tool.Call

	suspects  [][]tool.Call // messages in which a call has outgrown its first classification
	unclaimed []tool.Call   // the first message in which exec.CheckClaims has failed

	overlapped failure // see tryMessage

	failed failure            // the last one
	seen   map[string]failure // by message, so that rapid can reproduce a failure that needs luck
}

const (
	defaultPairsPerTool = 40
	maxPairs            = 1_000_000
)

// newChecker finds the calls from which a test makes its messages.
func newChecker[W any](t rapid.TB, world World[W], tools func(W) ([]*tool.Tool, error), s setup) *checker[W] {
	t.Helper()
	if world.New == nil || world.Digest == nil {
		t.Fatal("the World needs the functions New and Digest")
	}
	if len(world.Words) == 0 {
		world.Words = []string{"a", "b", "c"}
	}
	c := &checker[W]{
		world:      world,
		tools:      tools,
		setup:      s,
		source:     source{words: world.Words, values: world.Values},
		succeeded:  map[string][]message{},
		firstError: map[string]string{},
		seen:       map[string]failure{},
	}
	c.inspect(t)
	if len(c.source.tools) == 0 {
		t.Fatalf("there are no tools to test")
	}
	pairs := cmp.Or(world.Pairs, defaultPairsPerTool*len(c.source.tools))
	c.world.Pairs = min(max(0, pairs), maxPairs)
	c.explore(t)
	return c
}

// scaled adapts an amount of work that goes with the default budget to the user's budget.
func (c *checker[W]) scaled(amount int) int {
	share := float64(c.world.Pairs) / float64(defaultPairsPerTool*len(c.source.tools))
	return int(math.Ceil(share * float64(amount)))
}

// inspect notes the tools and the state of a fresh world.
func (c *checker[W]) inspect(t rapid.TB) {
	t.Helper()
	w := c.open(t)
	defer w.close()
	for _, listed := range w.tools.List() {
		if listed.External {
			c.external = append(c.external, listed.Name)
		} else {
			c.source.tools = append(c.source.tools, listed)
		}
	}
	if len(c.external) > 0 && len(c.setup) == 0 {
		t.Logf("tooltest: skipped external tools, whose work is done elsewhere: %s", strings.Join(c.external, ", "))
	}
	c.rawState = w.rawState()
	c.freshState = w.normalize.text(c.rawState)
}

// tryRandomMessage looks for a failure. Once there is one, rapid draws ever smaller messages.
func (c *checker[W]) tryRandomMessage(t *rapid.T, messages *rapid.Generator[message]) failure {
	calls := messages.Draw(t, "message").calls
	key := fmt.Sprint(calls)
	f, ok := c.seen[key]
	if !ok {
		f = c.compare(t, calls, c.failed.roundsToRepeat())
	}
	if f.found() {
		c.failed = f
	}
	if c.failed.found() { // Before that, a long run of the fuzzer would only fill the memory.
		c.seen[key] = f
	}
	return f
}

// checkers has the checker of fresh worlds, and then one for each setup.
type checkers[W any] []*checker[W]

// searchLast ends the test if the last checker finds a mistake.
func (all checkers[W]) searchLast(t testing.TB) {
	t.Helper()
	c := all[len(all)-1]
	all.try(t, c.tryUnclaimed, c.overtake, c.screenPairs, c.tryPairs, c.screenExtremes, c.tryCrowds, c.screenExamples)
}

func (all checkers[W]) try(t testing.TB, steps ...func(rapid.TB) failure) {
	t.Helper()
	for _, step := range steps {
		f := step(t)
		if f.found() {
			all.reportUntested(t)
			t.Fatalf("%s", f.report)
		}
	}
}

// drawIndex draws nothing if there is no choice, so that saved inputs keep their messages.
func (all checkers[W]) drawIndex(t *rapid.T) int {
	if len(all) == 1 {
		return 0
	}
	return rapid.IntRange(0, len(all)-1).Draw(t, "world")
}

func (all checkers[W]) probes() (probes []*probe) {
	for _, c := range all {
		probes = append(probes, c.probes...)
	}
	return probes
}

func (all checkers[W]) reportUntested(t testing.TB) {
	t.Helper()
	for _, tested := range all[0].source.tools {
		hasSucceeded := func(c *checker[W]) bool { return len(c.succeeded[tested.Name]) > 0 }
		if !slices.ContainsFunc(all, hasSucceeded) {
			t.Errorf("No call of %s succeeds, so nothing is known about it. "+
				"Add a call that does to World.Examples. It failed with:\n%s",
				tested.Name, all[0].firstError[tested.Name])
		}
	}
}
