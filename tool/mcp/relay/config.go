package relay

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	osexec "os/exec"
	"time"

	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/internal/claims"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
	"github.com/keywave-go/keywave/tool/mcp/internal/order"
	"github.com/keywave-go/keywave/tool/rules"
)

// A Config describes the server. It needs either a Command or a URL.
type Config struct {
	// Command is the program and its arguments. It gets the environment, the working directory and
	// the standard error of this process.
	Command []string

	// Signals are passed on to the Command; on Windows, each one ends it. It can be nil.
	// If the Command has ended too, the client has a second left to read its messages.
	Signals <-chan os.Signal

	URL    string
	Header http.Header

	// Rules say what the tools use. One with a tool's full name replaces that of [mcp.KnownRules].
	Rules rules.Rules

	// Scope says who shares the state of the server.
	Scope mcp.Scope

	// CancelWait is how long a change keeps its claims after it was cancelled or its connection was
	// lost. Zero stands for [mcp.DefaultCancelWait].
	CancelWait time.Duration

	// Warn gets problems that do not end the relay, from several goroutines. It can be nil.
	Warn func(problem string)
}

// An ExitError says that the process of the server has failed. Its method ExitCode() int returns
// the code as a shell reports it.
type ExitError = link.ExitError

// Run starts the server, and relays until it ends, a peer fails or ctx is done. Then no claim is
// held, and a client that still reads has a response to each request. After ctx is done and the
// server has ended, the client has a second to read them. A Read of in may still block.
func Run(ctx context.Context, c Config, in io.Reader, out io.Writer) error {
	classifier, err := c.openClaims()
	if err != nil {
		return err
	}
	defer classifier.Close()
	server, err := c.connect(c.warn)
	if err != nil {
		return err
	}
	ctx, stop := c.withSignals(ctx, server)
	defer stop(nil)
	domain := order.OpenDomain("", classifier.Key, c.warn)
	r := relay{config: c, server: server, claims: classifier, domain: domain}
	return r.run(ctx, in, out)
}

func (c Config) warn(problem string) {
	if c.Warn != nil {
		c.Warn(problem)
	}
}

func (c Config) cancelWait() time.Duration { return cmp.Or(c.CancelWait, mcp.DefaultCancelWait) }

func (c Config) openClaims() (*claims.Server, error) {
	hasCommand, hasURL := len(c.Command) > 0, c.URL != ""
	if hasCommand == hasURL {
		return nil, errors.New("the server needs either a command or a URL")
	}
	if c.CancelWait < 0 {
		return nil, errors.New("the wait after a cancel cannot be negative")
	}
	if err := c.Rules.Check(); err != nil {
		return nil, err
	}
	return claims.Open(claims.Config{
		Command: c.Command, URL: c.URL, Rules: c.Rules, Shipped: claims.Shipped(c.Command),
		Scope: claims.Scope(c.Scope), ClientID: rand.Text(),
	})
}

func (c Config) connect(warn func(problem string)) (link.Server, error) {
	if c.URL != "" {
		return link.Dial(link.Address{
			URL: c.URL, Header: c.Header, Limit: maxBytes, CancelWait: c.cancelWait(), Warn: warn,
			LoginAdvice: "pass a token with --header 'Authorization: Bearer ${TOKEN}'",
		})
	}
	cmd := osexec.Command(c.Command[0], c.Command[1:]...)
	cmd.Env, cmd.Stderr = append(os.Environ(), machine.Env()...), os.Stderr
	process, err := link.Start(cmd)
	if err != nil {
		return nil, fmt.Errorf("start the server: %w", err)
	}
	return process, nil
}

// withSignals returns a context that is done when a signal has ended the server.
func (c Config) withSignals(
	ctx context.Context, server link.Server,
) (context.Context, context.CancelCauseFunc) {
	ctx, stop := context.WithCancelCause(ctx)
	if process, isLocal := server.(link.Process); isLocal {
		go passSignals(ctx, c.Signals, process, stop)
	}
	return ctx, stop
}

// passSignals passes signals on until ctx is done. The server decides whether one ends it. If it
// does, or if it has ended before, stop is called: the relay may be waiting for a client that does
// not read.
func passSignals(ctx context.Context, signals <-chan os.Signal, to link.Process, stop func(error)) {
	var exited <-chan struct{} // nil until the first signal
	for {
		select {
		case signal, open := <-signals:
			if !open {
				signals = nil
				continue
			}
			to.Signal(signal)
			exited = to.Exited()
		case <-exited:
			stop(io.EOF) // the usual end of a server, which leaves the error to its exit code
			return
		case <-ctx.Done():
			return
		}
	}
}
