package hub

import (
	"context"
	"sync"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// maxProgress is how many notifications of a call can wait for the client. More are dropped, so
// that a slow client never holds up a call.
const maxProgress = 256

// A progress sends the notifications of a call in their order, if the client has asked for them.
type progress struct {
	sent sync.WaitGroup

	mu     sync.Mutex
	queue  chan sdk.ProgressNotificationParams // nil: nothing is sent
	filter order.ProgressFilter
}

// start begins to send. With count, the notifications are numbered, because they have several
// sources.
func (p *progress) start(ctx context.Context, r *sdk.CallToolRequest, count bool) {
	if r.Params.GetProgressToken() == nil {
		return
	}
	queue := make(chan sdk.ProgressNotificationParams, maxProgress)
	p.queue = queue
	p.sent.Go(func() {
		n := 0.0
		for m := range queue {
			if ctx.Err() != nil && isSessionless(r.Params.Meta) { // no message may follow a cancel
				continue
			}
			n++
			if count {
				m.Progress = n
			}
			m.ProgressToken = r.Params.GetProgressToken()
			_ = r.Session.NotifyProgress(ctx, &m)
		}
	})
}

// forward sends the progress of a server.
func (p *progress) forward(m *sdk.ProgressNotificationParams) {
	p.mu.Lock()
	defer p.mu.Unlock()
	admitted := p.filter.Admit(m.Progress)
	if admitted {
		p.enqueue(*m)
	}
}

// notice says what a call waits for, unless the server's progress has overtaken that.
func (p *progress) notice(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	admitted := p.filter.AdmitNotice()
	if admitted {
		p.enqueue(sdk.ProgressNotificationParams{Progress: order.NoticeProgress, Message: text})
	}
}

// say sends a text about a program.
func (p *progress) say(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.enqueue(sdk.ProgressNotificationParams{Message: text})
}

func (p *progress) enqueue(m sdk.ProgressNotificationParams) {
	select {
	case p.queue <- m:
	default:
	}
}

// end waits until all is sent, because nothing may come after the result.
func (p *progress) end() {
	p.mu.Lock()
	if p.queue != nil {
		close(p.queue)
		p.queue = nil
	}
	p.mu.Unlock()
	p.sent.Wait()
}
