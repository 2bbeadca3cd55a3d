// Command keywave plans and runs the tool calls of a model, shows the logs of agents, and says what went wrong in recorded
// sessions.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/alecthomas/kong"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/tool/mcp/relay"
)

type commandLine struct {
	Version command.Version `hidden:"" help:"Print the version."`

	Plan   planCommand   `cmd:"" help:"Show which calls of a message can run at the same time with the file tools, and why."`
	Run    runCommand    `cmd:"" help:"Run the calls of a message with the file tools."`
	Agent  agentCommand  `cmd:"" help:"Let a model work in a directory, with files and a shell."`
	MCP    mcpCommand    `cmd:"" name:"mcp" help:"Order the calls of an MCP client to its servers."`
	Status statusCommand `cmd:"" help:"List the calls that run or wait on this machine."`
	Log    logCommand    `cmd:"" help:"Show the log of an agent."`
	Tools  toolsCommand  `cmd:"" help:"List the file tools."`
	Replay replayCommand `cmd:"" help:"Compare recorded sessions or saved conversations with the rolling pool, and show what went wrong."`
}

const about = `Run an LLM's tool calls in parallel, and get the results of running them one by one.

Exit codes: 0 done, 1 a call of keywave run failed, 2 any other error.
keywave --version prints the version.`

// errCalls says that a call failed. The output says which one.
var errCalls = errors.New("a call failed")

// An output is where a command writes. Width is the width of the terminal, or 100.
type output struct {
	io.Writer
	width int
}

func (o output) screen() screen.Output { return screen.Output{Writer: o.Writer, Width: o.width} }

func main() {
	err := run(context.Background(), os.Args[1:], output{os.Stdout, screen.Stdout().Width})
	switch {
	case errors.Is(err, errCalls):
		os.Exit(1)
	case err != nil:
		fmt.Fprintln(os.Stderr, "keywave:", command.Printable(err.Error()))
		var server relay.ExitError
		if errors.As(err, &server) && server.ExitCode() > 0 {
			os.Exit(server.ExitCode())
		}
		os.Exit(2)
	}
}

// run runs the command line. Without arguments, it prints the help.
func run(ctx context.Context, args []string, out output) (err error) {
	switch {
	case len(args) == 0:
		args = []string{"--help"}
	case args[0] == "help": // the flag comes first, because after "--" it would go to a server
		args = append([]string{"--help"}, args[1:]...)
	}
	type helpShown struct{} // kong prints the help while it parses, and calls Exit
	defer func() {
		if v := recover(); v == (helpShown{}) {
			err = nil
		} else if v != nil {
			panic(v)
		}
	}()
	parser, err := kong.New(new(commandLine),
		kong.Name("keywave"), kong.Description(about), kong.Writers(out, out),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, FlagsLast: false, WrapUpperBound: 100}),
		kong.Exit(func(int) { panic(helpShown{}) }),
		kong.Bind(out), kong.BindToProvider(func() (context.Context, error) { return command.UntilSignal(ctx), nil }),
	)
	if err != nil {
		return err
	}
	parsed, err := parser.Parse(args)
	if err != nil {
		command := "keywave"
		var wrong *kong.ParseError
		if errors.As(err, &wrong) && wrong.Context.Selected() != nil {
			command = wrong.Context.Selected().FullPath()
		}
		return fmt.Errorf("%w; see %s --help", err, command)
	}
	return parsed.Run()
}
