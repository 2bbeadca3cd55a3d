package relay

import (
	"context"
	"io"

	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

// An outbox queues the lines for a peer. While that peer does not read, the relay still sees the
// answers and cancellations of the other one, which free claims.
type outbox struct {
	ctx   context.Context
	room  *semaphore.Weighted
	lines chan outgoing
}

type outgoing struct {
	line   []byte
	wanted func() bool // if not nil, it is asked right before the line is written
}

func newOutbox(ctx context.Context, w io.Writer, fail func(error)) *outbox {
	o := &outbox{ctx, semaphore.NewWeighted(maxBytes), make(chan outgoing, maxRequests)}
	go func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case next := <-o.lines:
				if next.wanted == nil || next.wanted() {
					write(w, next.line, fail)
				}
				o.room.Release(weight(next.line))
			}
		}
	}()
	return o
}

func weight(line []byte) int64 { return min(int64(len(line)), maxBytes) }

func write(w io.Writer, line []byte, fail func(error)) {
	if err := link.WriteLine(w, line, fail); err != nil {
		fail(err)
	}
}

// put queues a line. It waits while the outbox is full.
func (o *outbox) put(line []byte, wanted func() bool) {
	if o.room.Acquire(o.ctx, weight(line)) == nil {
		select {
		case o.lines <- outgoing{line, wanted}:
		case <-o.ctx.Done():
		}
	}
}

// flush waits until the queued lines are written, or cannot be.
func (o *outbox) flush() {
	if o.room.Acquire(o.ctx, maxBytes) == nil {
		o.room.Release(maxBytes)
	}
}
