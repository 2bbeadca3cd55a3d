package tooltest_test

import (
	"fmt"
	"sync/atomic"
	"testing"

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
