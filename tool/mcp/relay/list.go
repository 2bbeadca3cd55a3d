package relay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

const (
	clientInfo      = `{"name":"keywave","version":"1"}`
	capabilities    = `{"roots":{},"sampling":{},"elicitation":{}}` // some tools are only offered with them
	sessionlessMeta = `"io.modelcontextprotocol/protocolVersion":"2026-07-28",` +
		`"io.modelcontextprotocol/clientInfo":` + clientInfo +
		`,"io.modelcontextprotocol/clientCapabilities":` + capabilities
)

// listTools asks a server for its tools, and ends it. It also returns tools with
// [link.ErrEndlessList].
func listTools(ctx context.Context, server link.Server) ([]link.Tool, error) {
	const patience = 2 * time.Minute // npx may have to download the server
	ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf("the server has not listed its tools within %v", patience))
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = server.End() })()

	// Reading finds out if the server has ended.
	l := lister{toServer: newOutbox(ctx, server, func(error) {})}
	l.request("initialize", `"protocolVersion":"2025-11-25","clientInfo":`+clientInfo+`,"capabilities":`+capabilities)
	reader := link.Reader{Peer: link.TheServer, Limit: maxBytes, Warn: func(string) {}, Reply: l.send}
	err := reader.Each(server, l.receive)
	exit := server.End()
	if !l.done {
		return nil, fmt.Errorf("list the tools: %v", cmp.Or(context.Cause(ctx), l.err, err, exit, errEnded))
	}
	return l.found, l.err
}

// A lister is the least client that gets a list of tools. Unlike that of the SDK, it accepts every
// server that the relay accepts, whatever its version.
type lister struct {
	toServer *outbox
	id       int
	meta     string
	pages    link.Listing
	found    []link.Tool
	done     bool
	err      error
}

func (l *lister) request(method, params string) {
	l.id++
	l.send(link.Request(strconv.Itoa(l.id), method, "{"+params+"}"))
}

func (l *lister) send(line []byte) { l.toServer.put(line, nil) }

func (l *lister) receive(packet link.Packet) bool {
	m := packet.Messages[0]
	switch {
	case m.IsRequest():
		l.send(fmt.Appendf(nil, `{"jsonrpc":"2.0","id":%s,"result":{"roots":[]}}`+"\n", m.ID))
	case m.ID != strconv.Itoa(l.id):
	case l.id == 1 && m.Error != nil: // newer protocols have no initialize
		l.meta = sessionlessMeta
		l.request("tools/list", `"_meta":{`+l.meta+`}`)
	case l.id == 1:
		l.send([]byte(link.Initialized))
		l.request("tools/list", "")
	case m.Error != nil:
		l.err = errors.New(link.Member[string](m.Error, "message"))
		if failure := link.FailureIn(link.Raw(m.Error, "data")); failure != nil {
			l.err = errors.New(failure.Cause)
		}
	default:
		l.addPage(m.Result)
	}
	return !l.done && l.err == nil
}

func (l *lister) addPage(result []byte) {
	for _, t := range link.Tools(result) {
		isNew := l.pages.Add(t.Name)
		if isNew {
			l.found = append(l.found, t)
		}
	}
	cursor := link.Member[string](result, "nextCursor")
	if cursor != "" {
		l.err = l.pages.NextPage()
	}
	l.done = cursor == "" || l.err != nil
	if !l.done {
		l.request("tools/list", fmt.Sprintf(`"cursor":%s,"_meta":{%s}`, link.Quote(cursor), l.meta))
	}
}
