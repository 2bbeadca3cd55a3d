package tooltest_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

func TestProposesAKeyForACounterThatReadersShare(t *testing.T) {
	counter := tooltest.World[*atomic.Int64]{
		New:      func() (*atomic.Int64, error) { return new(atomic.Int64), nil },
		Digest:   func(n *atomic.Int64) (string, error) { return fmt.Sprintf(`{"invoices":%d}`, n.Load()), nil },
		Examples: []tool.Call{{Name: "invoice", Arguments: `{"name":"a"}`}},
	}
	tools := func(n *atomic.Int64) ([]*tool.Tool, error) {
		readsOrder := func(in readArgs) plan.Call { return plan.Reads("orders/" + in.Name) }
		nextNumber := func(*notes, readArgs) string { return fmt.Sprint(n.Add(1)) }
		invoice, err := newTool("invoice", readsOrder, nextNumber)(nil)
		return []*tool.Tool{invoice}, err
	}
	report := failing.Report(t, func(t testing.TB) { tooltest.Check(t, counter, tools) })
	assert.Contains(t, report, `plan.Writes("invoices")`)
}

// slowAppend loses an update whenever two calls overlap on one note. It needs testing/synctest.
func slowAppend(n *notes, in writeArgs) string {
	text := n.get(in.Name)
	time.Sleep(time.Second)
	n.set(in.Name, text+in.Text)
	return "done"
}

// Equal appends give the same results in either order.
func TestProposesOneSpellingForCallsThatGoWrongOnlyIfTheyOverlap(t *testing.T) {
	writesSpelling := func(in readArgs) plan.Call { return plan.Writes(in.Name) }
	addMark := func(n *notes, in readArgs) string { return slowAppend(n, writeArgs{in.Name, "!"}) }
	tools := func(n *notes) ([]*tool.Tool, error) {
		made, err := newTool("mark", writesSpelling, addMark)(n)
		return []*tool.Tool{made}, err
	}
	oneExample := world
	oneExample.Examples = []tool.Call{{Name: "mark", Arguments: `{"name":"a"}`}}
	synctest.Test(t, func(t *testing.T) {
		report := failureOf(t, oneExample, tools)
		assert.Contains(t, report, "order: call 1 together with call 2\n")
		assert.Contains(t, report, "make the key from one spelling")
	})
}

func TestPrefersCallsThatGoWrongWhenTheySwap(t *testing.T) {
	twoTexts := world
	twoTexts.Examples = []tool.Call{
		{Name: "append", Arguments: `{"name":"a","text":"one"}`},
		{Name: "append", Arguments: `{"name":"a","text":"two"}`},
	}
	tools := func(n *notes) ([]*tool.Tool, error) {
		made, err := newTool("append", free, slowAppend)(n)
		return []*tool.Tool{made}, err
	}
	synctest.Test(t, func(t *testing.T) {
		report := failureOf(t, twoTexts, tools)
		assert.Contains(t, report, "order: call 2, then call 1\n")
	})
}
