package mcp

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/effect"
	"github.com/keywave-go/keywave/tool/internal/starts"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
)

// Call makes a call for a host that passes it on, and returns the result as the server has sent it.
// It waits for no other call. The name is that in the Set. An error of the server is a
// [*jsonrpc.Error]. If the server has begun a new session, the next result gets one more text at the
// end of its content, which tells the model so. A structured result also gets that text, as the
// member "keywaveWarning", if its schema lists properties, cannot describe a map, and accepts it.
//
// progress can be nil. It must not block.
func (c *Client) Call(ctx context.Context, params sdk.CallToolParams, progress func(*sdk.ProgressNotificationParams)) (json.RawMessage, error) {
	s, origin := c.find(params.Name)
	if s == nil {
		return nil, fmt.Errorf("there is no tool %q", params.Name)
	}
	if s.Transport != nil {
		encoded, _ := json.Marshal(params)
		if link.HasStandIn(encoded) {
			return nil, fmt.Errorf("nothing was done, because the transport of the server %s "+
				"cannot carry NaN or Infinity", s.Name)
		}
	}
	params.Name, params.Meta = origin.Tool.Name, maps.Clone(params.Meta)
	sent, err := s.forward(ctx, origin.Tool, &params, progress)
	if err != nil {
		return nil, err
	}
	return s.withWarning(ctx, origin.Tool, sent), nil
}

// call is the body of a tool of the server.
func (s *server) call(ctx context.Context, t *sdk.Tool, arguments json.RawMessage) (tool.Result, error) {
	prefix := s.prefix()
	sent := starts.Wait(ctx, func(name string) bool { return strings.HasPrefix(name, prefix) })
	ctx = order.OnSent(ctx, sent)
	params := &sdk.CallToolParams{Name: t.Name, Arguments: arguments}
	r, err := s.forward(ctx, t, params, func(p *sdk.ProgressNotificationParams) {
		tool.Report(ctx, progressText(p))
	})
	if err != nil {
		return tool.Result{}, err
	}
	out, err := result(r)
	if err != nil {
		if s.mayChange(t, params) {
			effect.Report(ctx)
		}
		return tool.Result{}, err
	}
	warning := s.takeWarning(ctx)
	if warning != "" { // as a note, because a program may parse the content
		out.Notes = []tool.Note{{Content: tool.Text(warning).Content}}
	}
	return out, nil
}

// forward calls a tool of the server. It never repeats a call that can have run.
func (s *server) forward(ctx context.Context, t *sdk.Tool, params *sdk.CallToolParams, progress func(*sdk.ProgressNotificationParams)) (json.RawMessage, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(s.client.ctx, func() { cancel(s.lost()) })()
	silence := time.AfterFunc(s.Timeout, func() {
		cancel(fmt.Errorf("the server %s %w for %v", s.Name, errSilent, s.Timeout))
	})
	defer silence.Stop()

	token := rand.Text()
	params.SetProgressToken(token)
	s.progress.Store(token, func(p *sdk.ProgressNotificationParams) {
		silence.Reset(s.Timeout)
		if progress != nil {
			progress(p)
		}
	})
	defer s.progress.Delete(token)

	return s.send(ctx, t, params)
}

var errSilent = errors.New("has sent neither a result nor progress")

const mayHaveRun = "it may have had an effect, check before you try again"

// send sends a call, and returns when it has ended, as far as that can be known.
func (s *server) send(ctx context.Context, t *sdk.Tool, params *sdk.CallToolParams) (json.RawMessage, error) {
	// Close also cancels ctx, with a cause which says that the call may have run. If that were read
	// last, a Close between these two steps would give it to a call that was never sent.
	cancelled := context.Cause(ctx)
	c, err := s.connected()
	if err != nil {
		return nil, fmt.Errorf("nothing was done, because the server %s is not connected: %v", s.Name, err)
	}
	if cancelled != nil {
		return nil, cancelled
	}
	ctx, answer := expectAnswer(ctx)
	defer answer.end()
	defer func() { answer.quotes.Load().Close() }()
	announced := s.announced.Load()
	result, err := c.callTool(ctx, params)
	order.ReportSent(ctx) // if it was cancelled before it was written
	if response := answer.response.Load(); response != nil && response.Error == nil {
		c.awaitList(ctx, announced)
		return response.Result, nil
	}
	if err == nil { // the transport cannot be tapped
		c.awaitList(ctx, announced)
		return json.Marshal(result)
	}
	cause, failure := context.Cause(ctx), failureOf(err)
	if cause == nil && !isLost(err) {
		hasRun := failure != nil && failure.Outcome == link.Ran
		if hasRun && s.mayChange(t, params) {
			effect.Report(ctx)
		}
		return nil, s.explain(err)
	}
	if cause == nil { // a cancel can make the transport fail before callTool has noticed it
		s.logUndelivered(t, err)
	}
	if s.mayChange(t, params) {
		effect.Report(ctx)
		s.awaitEnd(c, t, answer)
		if errors.Is(cause, errSilent) {
			cause = fmt.Errorf("%w: %s", cause, mayHaveRun)
		}
	}
	if cause == nil && failure != nil {
		return nil, fmt.Errorf("%w (%s)", s.lost(), failure.Cause)
	}
	return nil, answer.quotes.Load().Mention(cmp.Or(cause, s.lost()))
}

// mayChange reports whether a call can do more than read.
func (s *server) mayChange(t *sdk.Tool, params *sdk.CallToolParams) bool {
	arguments, _ := json.Marshal(params.Arguments)
	return !s.hintedTool(t).Classify(arguments).OnlyReads
}

// callTool returns when ctx is done. CallTool does not as long as the server reads nothing.
func (c *connection) callTool(ctx context.Context, params *sdk.CallToolParams) (*sdk.CallToolResult, error) {
	if !c.tapped {
		order.ReportSent(ctx)
	}
	var result *sdk.CallToolResult
	var err error
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		result, err = c.CallTool(ctx, params)
	}()
	select {
	case <-returned:
		return result, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// awaitEnd keeps the claims of a change whose outcome is unknown, for at most [Server.CancelWait].
func (s *server) awaitEnd(c *connection, t *sdk.Tool, a *answer) {
	serverLife := c.current
	if s.URL != "" { // it outlives the connection
		serverLife = s.client.ctx
	}
	stop := context.AfterFunc(serverLife, a.end)
	defer stop()
	order.AwaitEnd(a.awaited, s.CancelWait, "a call of "+t.Name, s.logProblem)
}

// failureOf returns the failure with which keywave has answered in place of the server, or nil.
func failureOf(err error) *link.Failure {
	if response, ok := errors.AsType[*jsonrpc.Error](err); ok {
		return link.FailureIn(response.Data)
	}
	return nil
}

// undelivered is the code with which an HTTP transport of the SDK, in [Server.Transport], reports
// that a request has no response.
const undelivered = -32005

// isLost reports whether the server may still work on a request that has failed with err.
func isLost(err error) bool {
	if failure := failureOf(err); failure != nil {
		return failure.Outcome == link.Unknown
	}
	return ended(err) || isUndelivered(err)
}

func isUndelivered(err error) bool {
	response, answered := errors.AsType[*jsonrpc.Error](err)
	return answered && response.Code == undelivered
}

// logUndelivered tells the host why its transport has failed a call. The model reads only of a lost
// connection.
func (s *server) logUndelivered(t *sdk.Tool, err error) {
	if !isUndelivered(err) { // the session has ended, which gets one warning for all its calls
		return
	}
	log := s.Log.Warn
	if ended(err) { // a server that hangs up fails all its calls at once
		log = s.Log.Info
	}
	log("the transport has failed during a call", "tool", t.Name, "error", err)
}

// explain returns the error of a call that has ended, as the model should read it.
func (s *server) explain(err error) error {
	failure := failureOf(err)
	response, answered := errors.AsType[*jsonrpc.Error](err)
	switch {
	case failure != nil && failure.Outcome == link.NotRun:
		return fmt.Errorf("the server %s has not run the call: %s", s.Name, failure.Cause)
	case failure != nil:
		return &jsonrpc.Error{Code: response.Code, Message: failure.Error()}
	case answered:
		return response
	}
	return err
}

func (s *server) lost() error {
	return fmt.Errorf("the connection to the server %s was lost while the call ran: %s", s.Name, mayHaveRun)
}
