package relay

import (
	"context"
	"fmt"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// A call is a request of the method tools/call.
type call struct {
	name          string
	tool          claims.Tool
	isOrdered     bool // see [claims.Tool.OrderWord]
	arguments     []byte
	progressToken string // is set when the client has been told of a wait
	progress      order.ProgressFilter

	ticket    *order.Ticket
	isRepeat  bool            // it has the ticket of an earlier request, which has entered
	placeKept bool            // the ticket outlives the request
	open      context.Context // is done when the request is closed, or gives up its claims
	cancel    context.CancelFunc
}

// classForOthers returns what the call holds against other clients.
func (c *call) classForOthers() plan.Call { return c.tool.Classify(c.arguments).Call }

// classInQueue returns what orders the call among those of its own client.
func (c *call) classInQueue() plan.Call {
	class := c.classForOthers()
	if c.isOrdered {
		return c.tool.Ordered(class)
	}
	return class
}

// startCall gives a call its place, and sends it when that is due. The caller holds r.mu.
func (r *relay) startCall(q *request, m link.Message) {
	ctx, cancel := context.WithCancel(context.Background())
	c := &call{name: link.Member[string](m.Params, "name"), arguments: link.Raw(m.Params, "arguments")}
	c.open, c.cancel = ctx, cancel
	c.tool = r.claims.Tool(c.name, r.hints[c.name])
	c.isOrdered = c.tool.OrderWord() != ""
	for _, response := range link.Member[map[string]jsontext.Value](m.Params, "inputResponses") {
		r.addRoots(response)
	}
	c.ticket, c.isRepeat = r.takeKeptPlace(c, m.Params)
	if !c.isRepeat {
		c.ticket = r.queue.Reserve(order.Call{Tool: c.name, Immediate: c.tool.Rule.Immediate, Classify: c.classInQueue})
	}
	q.call, q.size = c, len(m.Line)
	r.waiting += q.size
	r.watchQuestions(q)
	r.tasks.Go(func() {
		r.sendInTurn(ctx, q, m)
		<-c.open.Done()
		if !c.placeKept {
			c.ticket.Leave()
		}
	})
}

func (r *relay) sendInTurn(ctx context.Context, q *request, m link.Message) {
	if err := r.enter(ctx, q, m); err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.refuse(q, err)
		return
	}
	// The call counts as sent from the moment when it is written. So a cancellation either stops
	// it here, or follows it to the server.
	r.toServer.put(m.Line, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.stopWaiting(q)
		if r.isOpen(q) {
			r.markSent(q)
		}
		return q.sent
	})
	q.call.ticket.Sent()
}

func (r *relay) enter(ctx context.Context, q *request, m link.Message) error {
	c := q.call
	if c.isRepeat {
		return c.ticket.Reclaim(ctx)
	}
	hold := order.Hold{
		Domain: r.domain, Arguments: c.arguments,
		By:    exec.Caller{Lane: "keywave mcp", Call: c.ticket.Index()},
		Waits: func(text string) { r.tellWait(q, m, text) },
	}
	if c.isOrdered { // for other calls, the queue can reuse the class that it has
		hold.Claims = c.classForOthers
	}
	return c.ticket.Enter(ctx, hold)
}

// tellWait says what a call waits for, if the client has asked for progress.
func (r *relay) tellWait(q *request, m link.Message, text string) {
	token := link.IDKey(link.Raw(m.Params, "_meta", "progressToken"))
	if token == "" {
		return
	}
	const format = `{"jsonrpc":"2.0","method":"notifications/progress",` +
		`"params":{"progressToken":%s,"progress":%d,"message":%s}}` + "\n"
	line := fmt.Appendf(nil, format, token, order.NoticeProgress, link.Quote(text))
	r.toClient.put(line, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		if !r.isOpen(q) || q.sent { // it must come before the server's progress and response
			return false
		}
		q.call.progressToken = token
		r.noticed[token] = q.call
		return q.call.progress.AdmitNotice()
	})
}
