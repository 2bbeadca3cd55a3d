package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/relay"
	"github.com/keywave-go/keywave/tool/rules"
)

type mcpCommand struct {
	Command []string `arg:"" optional:"" passthrough:"partial" help:"Command that starts the server, after --."`
	URL     string   `name:"url" placeholder:"URL" help:"Server over HTTP, in place of a command."`
	Header  []string `sep:"none" placeholder:"H" help:"Header for --url, as 'Name: value'."`
	Rules   string   `placeholder:"FILE" help:"Rules that say what the tools read and write."`
	Explain bool     `help:"Print how each tool is classified and why, and exit."`

	Scope      mcp.Scope     `enum:"client,directory,machine" default:"machine" placeholder:"WHO" help:"Who shares the server: client, directory or machine."`
	CancelWait time.Duration `default:"30s" help:"How long calls wait for a cancelled write."`

	Gateway gatewayCommand `embed:""`
}

func (*mcpCommand) Help() string {
	return `Put "keywave mcp --" before a server's command in your client; see MCP.md.
With --config, the client's approvals do not apply to the calls of a program.`
}

func (c *mcpCommand) Run(out output) error {
	if len(c.Command) > 0 && c.Command[0] == "--" {
		c.Command = c.Command[1:]
	}
	if err := c.check(); err != nil {
		return fmt.Errorf("%w; see keywave mcp --help", err)
	}
	if len(c.Command) == 0 && c.URL == "" {
		// Only this form ends at a signal. The relay leaves that to its server.
		return c.Gateway.serve(command.UntilSignal(context.Background()), c.Scope, c.CancelWait)
	}
	config, err := c.relayConfig()
	if err != nil {
		return err
	}
	// With SIGPIPE caught, the server ends in order when the client has gone.
	brokenPipes, signals := make(chan os.Signal, 1), make(chan os.Signal, 8)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)
	if len(c.Command) > 0 {
		signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
		defer signal.Stop(signals)
		config.Signals = signals
	}
	if c.Explain {
		return explainTools(out, config)
	}
	return relay.Run(context.Background(), config, os.Stdin, os.Stdout)
}

func (c *mcpCommand) check() error {
	g := c.Gateway
	relays := len(c.Command) > 0 || c.URL != ""
	switch {
	case len(c.Command) > 0 && c.URL != "", relays && g.Config != "":
		return errors.New("give only one of a command, --url and --config")
	case !relays && g.Config == "" && !g.Daemon:
		return errors.New("a command after --, --url or --config is missing")
	case relays && len(g.Allow)+len(g.Deny) > 0:
		return errors.New("--allow and --deny need --config")
	case !relays && (c.Rules != "" || c.Explain):
		return errors.New("--rules and --explain need a command or --url")
	case len(c.Header) > 0 && c.URL == "":
		return errors.New("--header needs --url")
	case c.CancelWait <= 0:
		return errors.New("--cancel-wait must be above zero")
	}
	return nil
}

func (c *mcpCommand) relayConfig() (config relay.Config, err error) {
	config = relay.Config{Command: c.Command, URL: c.URL, Scope: c.Scope, CancelWait: c.CancelWait, Warn: warnClient}
	config.Header, err = parseHeaders(c.Header)
	if err == nil && c.Rules != "" {
		config.Rules, err = rules.ReadFile(c.Rules)
	}
	return config, err
}

var (
	headerLine     = regexp.MustCompile(`^([\w.-]+):(.*)$`)
	headerVariable = regexp.MustCompile(`\$\{\w+\}`)
)

// parseHeaders fills in variables, so that a token need not be in the list of processes.
func parseHeaders(lines []string) (header http.Header, err error) {
	header = http.Header{}
	for _, text := range lines {
		parts := headerLine.FindStringSubmatch(text)
		if parts == nil {
			return nil, errors.New("--header: want 'Name: value'")
		}
		header.Add(parts[1], strings.TrimSpace(headerVariable.ReplaceAllStringFunc(parts[2], func(v string) string {
			value := os.ExpandEnv(v)
			if value == "" {
				err = fmt.Errorf("--header %s: the variable %s is not set", parts[1], v)
			}
			return value
		})))
	}
	return header, err
}

// warnClient writes to standard error, which clients keep in their logs.
func warnClient(problem string) { fmt.Fprintln(os.Stderr, "keywave:", command.Line(problem)) }

func explainTools(out output, config relay.Config) error {
	all, err := relay.Explain(context.Background(), config)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "TOOL\tA CALL\tWHY")
	for _, e := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\n", command.Line(e.Tool), command.Line(e.How), command.Line(e.Why))
	}
	return w.Flush()
}
