package tooltest_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

func TestMain(m *testing.M) {
	flag.Set("rapid.nofailfile", "true") // tests fail here on purpose
	os.Exit(m.Run())
}

var world = tooltest.World[*notes]{New: newNotes, Digest: (*notes).dump, Pairs: 30}

func TestHonestToolsPass(t *testing.T) { tooltest.Check(t, world, notesTools) }

// newTool returns a function that makes a tool for notes.
func newTool[In any](name string, classify func(In) plan.Call, run func(n *notes, in In) string) func(*notes) (*tool.Tool, error) {
	return func(n *notes) (*tool.Tool, error) {
		return tool.New(tool.Spec[In, string]{
			Name:     name,
			Classify: func(in In) (plan.Call, error) { return classify(in), nil },
			Run:      func(_ context.Context, in In) (string, error) { return run(n, in), nil },
		})
	}
}

func free[In any](In) plan.Call { return plan.Free() }

// failure checks notesTools with one tool replaced or added, and returns what the test prints.
func failure(t *testing.T, wrong func(*notes) (*tool.Tool, error)) string {
	return failureOf(t, world, func(n *notes) ([]*tool.Tool, error) {
		tools, err := notesTools(n)
		replacement, err2 := wrong(n)
		tools = slices.DeleteFunc(tools, func(t *tool.Tool) bool { return t.Name == replacement.Name })
		return append(tools, replacement), errors.Join(err, err2)
	})
}

func failureOf(t *testing.T, world tooltest.World[*notes], tools func(*notes) ([]*tool.Tool, error)) string {
	report := failing.Report(t, func(t testing.TB) { tooltest.Check(t, world, tools) })
	t.Log(report)
	return report
}

func TestFindsWrongClaims(t *testing.T) {
	for name, wrong := range map[string]func(*notes) (*tool.Tool, error){
		"write without a key": newTool("write", free, func(n *notes, in writeArgs) string { n.set(in.Name, in.Text); return "done" }),
		"read that fills a cache": func(n *notes) (*tool.Tool, error) {
			shown := map[string]string{}
			return newTool("read", func(in readArgs) plan.Call { return plan.Reads(path.Clean(in.Name)) }, func(n *notes, in readArgs) string {
				n.mu.Lock()
				defer n.mu.Unlock()
				name := path.Clean(in.Name)
				if text, ok := shown[name]; ok && text == n.texts[name] {
					return "as before"
				}
				shown[name] = n.texts[name]
				return shown[name]
			})(n)
		},
		"key of the spelling": newTool("write", func(in writeArgs) plan.Call { return plan.Writes(in.Name) },
			func(n *notes, in writeArgs) string { n.set(in.Name, in.Text); return "done" }),
		"move that names one end": newTool("move", func(in moveArgs) plan.Call { return plan.Writes(path.Clean(in.From)) },
			func(n *notes, in moveArgs) string { n.set(in.To, n.get(in.From)); n.set(in.From, ""); return "done" }),
		"list that names nothing": newTool("list", free, func(n *notes, _ struct{}) string {
			n.mu.Lock()
			defer n.mu.Unlock()
			return fmt.Sprint(n.texts)
		}),
		"counter in a closure": func(n *notes) (*tool.Tool, error) {
			var count atomic.Int64
			return newTool("ticket", free, func(*notes, struct{}) string { return fmt.Sprint(count.Add(1)) })(n)
		},
	} {
		t.Run(name, func(t *testing.T) {
			text := failure(t, wrong)
			assert.Contains(t, text, "One of them claims too little.")
			assert.Contains(t, text, "order: call 2, then call 1\n")
			assert.NotContains(t, text, "call 3", "the message is not the smallest one")
		})
	}
}

// Two calls that add to the same number give the same results in any order, unless they overlap.
func TestFindsCallsThatMustNotOverlap(t *testing.T) {
	text := failure(t, newTool("add", free, func(n *notes, _ struct{}) string {
		sum := n.get("sum")
		for range 100 {
			runtime.Gosched()
		}
		n.set("sum", sum+"1")
		return "done"
	}))
	assert.Contains(t, text, " together with ")
}

func TestCallsThatCannotBeRepeated(t *testing.T) {
	var outlives atomic.Int64
	text := failure(t, newTool("ticket", free, func(*notes, struct{}) string { return fmt.Sprint(outlives.Add(1)) }))
	assert.Contains(t, text, "These calls give other results each time")
	assert.Contains(t, text, "decides by the clock")
}

func TestToolThatNeverSucceeds(t *testing.T) {
	text := failure(t, func(*notes) (*tool.Tool, error) {
		return tool.New(tool.Spec[readArgs, string]{
			Name: "open",
			Run:  func(_ context.Context, in readArgs) (string, error) { return "", errors.New("want a number") },
		})
	})
	assert.Contains(t, text, "No call of open succeeds")
	assert.Contains(t, text, "want a number")
}

// While the list has a row, its claim on that row conflicts with every insert.
func TestAnEmptyListShowsThatOnlyPresentRowsAreClaimed(t *testing.T) {
	withEmptyList := world
	withEmptyList.Examples = []tool.Call{
		{Name: "list", Arguments: `{"name":"empty"}`},
		{Name: "insert", Arguments: `{"name":"empty","text":"row"}`},
	}
	report := failureOf(t, withEmptyList, func(n *notes) ([]*tool.Tool, error) {
		claimRows := func(in readArgs) plan.Call {
			row := n.get(in.Name)
			if row == "" {
				return plan.Free()
			}
			return plan.Reads("rows/" + row)
		}
		list, err1 := newTool("list", claimRows, func(n *notes, in readArgs) string { return n.get(in.Name) })(n)
		insert, err2 := newTool("insert", func(writeArgs) plan.Call { return plan.WritesTree("rows") },
			func(n *notes, in writeArgs) string { n.set(in.Name, in.Text); return "done" })(n)
		return []*tool.Tool{list, insert}, errors.Join(err1, err2)
	})
	assert.Contains(t, report, `list {"name":"empty"}`)
}

func TestAnErrorOfCloseIsAnOrdinaryFailure(t *testing.T) {
	leaky := world
	leaky.Pairs, leaky.Close = -1, func(*notes) error { return errors.New("still in use") }
	report := failing.Report(t, func(t testing.TB) { tooltest.Check(t, leaky, notesTools) })
	assert.Contains(t, report, "close a world: still in use")
	assert.Contains(t, report, "no random messages were tried")
}

func TestCheckWorksInABubbleAsItsDocSays(t *testing.T) {
	setFlag(t, "rapid.checks", 10)
	synctest.Test(t, func(t *testing.T) {
		tooltest.Check(struct{ testing.TB }{t}, world, notesTools)
	})
}

// A testLog keeps what a test logs.
type testLog struct {
	testing.TB
	text string
}

func (l *testLog) Logf(format string, args ...any) { l.text += fmt.Sprintf(format+"\n", args...) }

func TestExternalToolsAndTheirExamplesAreSkipped(t *testing.T) {
	withPrinter := func(n *notes) ([]*tool.Tool, error) {
		tools, err := notesTools(n)
		printer, err2 := tool.New(tool.Spec[readArgs, string]{Name: "print", External: true})
		return append(tools, printer), errors.Join(err, err2)
	}
	small := world
	small.Pairs, small.Examples = -1, []tool.Call{{Name: "print", Arguments: `{"name":"a"}`}}
	log := &testLog{TB: t}
	tooltest.Check(log, small, withPrinter)
	assert.Contains(t, log.text, "skipped external tools, whose work is done elsewhere: print\n")
}

func TestAMistakeInAToolThatEndsTheTurnIsFound(t *testing.T) {
	text := failure(t, func(n *notes) (*tool.Tool, error) {
		return tool.New(tool.Spec[writeArgs, string]{
			Name:     "submit",
			EndsTurn: true,
			Classify: func(writeArgs) (plan.Call, error) { return plan.Free(), nil },
			Run: func(_ context.Context, in writeArgs) (string, error) {
				n.set(in.Name, in.Text)
				return "done", nil
			},
		})
	})
	assert.Contains(t, text, "One of them claims too little.")
	assert.Contains(t, text, "submit")
}
