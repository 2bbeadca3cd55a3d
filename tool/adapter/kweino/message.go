package kweino

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cloudwego/eino/callbacks"
	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/internal/canonical"
)

type messageKey struct{}

// A message is one run of a tools node.
type message struct {
	written []adapter.Call // by the model
	coming  []adapter.Call // those that eino will run, with their final arguments, but without ids

	originalArguments []string // of the coming calls, before the host's handler has changed them

	once  sync.Once
	order *adapter.Order

	givenUp atomic.Bool // one of its tools has panicked, or a cancel has cut the stream of one
}

// WithMessage returns the context for one Invoke or Stream of a ToolsNode outside of a graph, where
// eino calls no handler.
func WithMessage(ctx context.Context, in *schema.Message) context.Context {
	m := new(message)
	if in != nil {
		for _, c := range in.ToolCalls {
			m.written = append(m.written, adapter.Call{ID: c.ID, Name: c.Function.Name, Arguments: c.Function.Arguments})
		}
	}
	return context.WithValue(ctx, messageKey{}, m)
}

func onStart(ctx context.Context, info *callbacks.RunInfo, in callbacks.CallbackInput) context.Context {
	if info == nil || info.Component != compose.ComponentOfToolsNode && info.Component != compose.ComponentOfAgenticToolsNode {
		return watchGraph(ctx, info)
	}
	agentic, _ := in.(*schema.AgenticMessage)
	if agentic == nil {
		plain, _ := in.(*schema.Message)
		return WithMessage(ctx, plain)
	}
	m := new(message)
	for _, block := range agentic.ContentBlocks {
		if c := block.FunctionToolCall; c != nil {
			m.written = append(m.written, adapter.Call{ID: c.CallID, Name: c.Name, Arguments: c.Arguments})
		}
	}
	return context.WithValue(ctx, messageKey{}, m)
}

type argumentsHandler = func(ctx context.Context, name, arguments string) (string, error)

// collect notes the calls that will run. Before eino starts any, it passes them to this handler in
// order, without those of unknown tools and those that ended before an interrupt.
func collect(host argumentsHandler) argumentsHandler {
	return func(ctx context.Context, name, arguments string) (_ string, err error) {
		m, ok := ctx.Value(messageKey{}).(*message)
		if !ok {
			return "", errNoHandler
		}
		m.originalArguments = append(m.originalArguments, arguments)
		before := len(m.coming)
		if host != nil {
			arguments, err = host(ctx, name, arguments)
		}
		if len(m.coming) > before { // each call would wait for its own copy
			return "", errors.New("kweino.Install was called twice for this ToolsNodeConfig")
		}
		m.coming = append(m.coming, adapter.Call{Name: name, Arguments: arguments})
		return arguments, err
	}
}

// orderIn returns the order of the message. The first call that comes makes it.
func (m *message) orderIn(n *node) *adapter.Order {
	m.once.Do(func() {
		m.findIDs(n)
		m.order = n.guard.NewOrder()
		m.order.Expect(m.coming...)
	})
	return m.order
}

// enter waits for the turn of c.
func (m *message) enter(ctx context.Context, n *node, c adapter.Call) (context.Context, func(error), error) {
	order := m.orderIn(n)
	known := func(e adapter.Call) bool { return e.ID == c.ID || e.ID == "" && e.Arguments == c.Arguments }
	if !slices.ContainsFunc(m.coming, known) {
		c.ID = "" // its place has the id of an equal call that ended before an interrupt
	}
	return order.Enter(ctx, c)
}

// findIDs gives the coming calls their ids, which tell equal calls apart. It searches from the
// end, because of equal calls an interrupt holds back the last ones.
func (m *message) findIDs(n *node) {
	written := m.written
	if len(written) != len(m.coming) {
		written = slices.DeleteFunc(written, func(w adapter.Call) bool {
			return !slices.ContainsFunc(m.coming, func(c adapter.Call) bool { return c.Name == n.name(w.Name) })
		})
	}
	all := len(written) == len(m.coming)
	for i, c := range slices.Backward(m.coming) {
		for j, w := range slices.Backward(written) {
			isEqual := n.name(w.Name) == c.Name && canonical.Equal(w.Arguments, m.originalArguments[i])
			if all || isEqual {
				m.coming[i].ID, written = w.ID, written[:j]
				break
			}
		}
	}
}
