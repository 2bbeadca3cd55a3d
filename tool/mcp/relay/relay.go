package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// MCP-FAILURES.md states these limits.
const (
	maxBytes    = 128 << 20        // of a message, and of each outbox
	maxRequests = 10_000           // without a response
	grace       = 30 * time.Second // for a call that may never get its turn
	lastWait    = time.Second      // for the client to read, when the relay has been told to end
	repeatWait  = 2 * time.Minute  // for a person to give the input that a call needs
)

// A relay connects one client with its server.
type relay struct {
	config Config
	server link.Server
	claims *claims.Server
	domain exec.Domain

	queue              *order.Queue
	toClient, toServer *outbox
	tasks              sync.WaitGroup // calls, and responses that are not queued yet
	progress           chan struct{}  // a request was sent or closed
	strays             *link.Strays

	mu        sync.Mutex
	ended     bool
	requests  map[string]*request // of the client, until they are answered
	questions map[string]string   // the methods of the server's requests, until they are answered
	hints     map[string]bool     // readOnlyHint, by the server's last list of tools
	noticed   map[string]*call    // the calls that have said what they wait for, by progress token
	kept      []*keptPlace
	waiting   int // bytes of the calls that wait
}

var (
	errEnded  = errors.New("the server has ended")
	errUnread = errors.New("the client has not read its last messages")
)

func (r *relay) run(parent context.Context, in io.Reader, out io.Writer) (err error) {
	r.queue, err = order.NewQueue(r.config.warn, order.NoLimit)
	if err != nil {
		return errors.Join(err, r.server.End())
	}
	client, dropClient := context.WithCancelCause(context.Background())
	defer dropClient(nil)
	ctx, stop := context.WithCancelCause(client)
	defer stop(nil)
	defer context.AfterFunc(parent, func() { stop(context.Cause(parent)) })()
	r.requests, r.questions = map[string]*request{}, map[string]string{}
	r.hints, r.noticed = map[string]bool{}, map[string]*call{}
	r.progress = make(chan struct{}, 1)
	r.toClient = newOutbox(client, out, func(err error) { dropClient(fmt.Errorf("write to the client: %w", err)) })
	r.toServer = newOutbox(ctx, r.server, func(err error) { stop(fmt.Errorf("write to the server: %w", err)) })
	fromServer := r.reader(link.TheServer, r.toServer)
	r.strays = fromServer.WatchStrays(r.server)

	go func() {
		if err := r.reader(link.TheClient, r.toClient).Each(in, r.fromClient); err != nil {
			stop(fmt.Errorf("read from the client: %w", err))
		}
		r.closeInput(ctx)
	}()
	var reader sync.WaitGroup
	reader.Go(func() {
		if err := fromServer.Each(r.server, r.fromServer); err != nil {
			stop(fmt.Errorf("read from the server: %w", err))
		}
		stop(io.EOF)
	})
	<-ctx.Done()

	// The server finishes before the claims end, because it may still be writing what they protect.
	r.awaitRemoteChanges(parent)
	cause, exit := context.Cause(ctx), r.server.End()
	// Each of the remaining steps can wait for a client that does not read.
	dropClientSoon := func() {
		time.AfterFunc(lastWait, func() { dropClient(errUnread) })
	}
	keepClient := context.AfterFunc(parent, dropClientSoon)
	defer keepClient()
	reader.Wait()
	if errors.Is(cause, io.EOF) {
		cause = exit
	}
	r.answerAll(cmp.Or(cause, errEnded))
	r.tasks.Wait()
	r.toClient.flush()
	return cmp.Or(cause, context.Cause(client))
}

func (r *relay) reader(peer link.Peer, back *outbox) link.Reader {
	return link.Reader{
		Peer: peer, Limit: maxBytes, Warn: r.config.warn,
		Reply: func(line []byte) { back.put(line, nil) },
		Other: func(line []byte) { r.toClient.put(line, nil) },
	}
}

func (r *relay) fromClient(packet link.Packet) bool {
	passOn(packet, r.toServer, r.noteClient)
	return true
}

func (r *relay) fromServer(packet link.Packet) bool {
	passOn(packet, r.toClient, r.noteServer)
	return true
}

// passOn queues the messages that note lets pass. It takes a batch apart only if it must.
func passOn(packet link.Packet, to *outbox, note func(link.Message) (passes bool)) {
	var lines [][]byte
	for _, m := range packet.Messages {
		passes := note(m)
		if passes {
			lines = append(lines, m.Line)
		}
	}
	if len(lines) == len(packet.Messages) {
		lines = [][]byte{packet.Line}
	}
	for _, line := range lines {
		to.put(line, nil)
	}
}

func (r *relay) noteClient(m link.Message) (passes bool) {
	if m.IsRequest() {
		refusal := r.open(m)
		if refusal != nil {
			r.toClient.put(refusal.Line(m.ID), nil)
		}
		return refusal == nil && !m.IsCall()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if m.IsResponse() {
		if r.questions[m.ID] == "roots/list" {
			r.addRoots(m.Result)
		}
		delete(r.questions, m.ID)
		return true
	}
	cancelled := m.Cancels()
	q := r.requests[cancelled]
	if q == nil {
		r.giveUpPlaces(func(p *keptPlace) bool { return p.requestID == cancelled })
		return true
	}
	r.abandon(q)
	return q.sent
}

func (r *relay) addRoots(result []byte) {
	for _, root := range link.Member[[]jsontext.Value](result, "roots") {
		r.claims.AddRoot(link.Member[string](root, "uri"))
	}
}

func (r *relay) noteServer(m link.Message) (passes bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case m.IsResponse():
		r.noteResponse(m)
	case m.IsRequest() && len(r.questions) < maxRequests:
		r.questions[m.ID] = m.Method
	case m.Method == "notifications/progress" && len(r.noticed) > 0:
		token := link.IDKey(link.Raw(m.Params, "progressToken"))
		c := r.noticed[token]
		return c == nil || c.progress.Admit(link.Member[float64](m.Params, "progress"))
	default:
		delete(r.questions, m.Cancels())
	}
	return true
}

// noteResponse ends a request. The caller holds r.mu.
func (r *relay) noteResponse(m link.Message) {
	q := r.requests[m.ID]
	if q == nil || !q.sent {
		return
	}
	failure := link.FailureIn(link.Raw(m.Error, "data"))
	switch {
	case failure != nil && failure.Outcome == link.Unknown:
		r.abandon(q)
		return
	case q.unwanted && link.OnlyConfirmsCancel(link.Member[string](m.Error, "message")):
		return // the next change must not overlap the rest of this one, so abandon keeps waiting
	case q.method == "tools/list":
		for _, t := range link.Tools(m.Result) {
			r.hints[t.Name] = t.ReadOnlyHint()
		}
	case q.call != nil && !q.unwanted && link.NeedsInput(m.Result):
		r.keepPlace(q, m.Result)
	}
	r.close(q)
}
