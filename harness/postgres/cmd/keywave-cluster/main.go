// Command keywave-cluster runs agents on several machines that work in one directory.
// [The manual] describes how.
//
// # How calls wait
//
// A call waits for the other processes of its machine and for the other machines, and --max-wait
// limits the whole wait. While it waits in the cluster, it holds nothing on its own machine, so
// keywave status does not list it and other processes there can pass it. If you suspend the agent
// then, other cluster agents pass it after about 20 seconds.
//
// An agent that a call starts in the same workspace waits for that call, so give it another
// workspace.
//
// # Answers from a pipe
//
// The agent also takes answers from a pipe, one line for each call that needs approval, in the
// model's order. A line that begins with y allows the call. A skipped call uses up its line too.
//
// [The manual]: https://github.com/keywave-go/keywave/blob/main/harness/cmd/keywave/SHARING.md#several-machines
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/alecthomas/kong"

	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/postgres"
)

type commandLine struct {
	Cluster string        `required:"" env:"KEYWAVE_CLUSTER" placeholder:"URL" help:"PostgreSQL database, the same for all machines."`
	Agent   agentCommand  `cmd:"" help:"Let a model work in a directory that several machines share."`
	Tell    tellCommand   `cmd:"" help:"Tell an agent something, on whichever machine it runs."`
	Log     logCommand    `cmd:"" help:"Show what an agent does."`
	List    listCommand   `cmd:"" help:"List the sessions."`
	Export  exportCommand `cmd:"" help:"Print the log of a session as a file for keywave log, agent and replay."`
	Remove  removeCommand `cmd:"" help:"Remove a session for good."`

	Version command.Version `help:"Print the version."`
}

func reportFull(err error) {
	fmt.Fprintln(os.Stderr, "keywave-cluster: the database has no free connections, so this command waits. "+
		"Each one needs two: end other agents, raise max_connections, or use a pooler such as PgBouncer "+
		"with a higher max_client_conn.")
	fmt.Fprintln(os.Stderr, command.Printable(err.Error()))
}

func main() {
	var c commandLine
	parsed := kong.Parse(&c, kong.Description("Run agents on several machines that work in one directory."))
	ctx := command.UntilSignal(context.Background())
	cluster, err := postgres.OpenWith(ctx, c.Cluster, postgres.Options{PoolSize: 1, OnFull: reportFull})
	if err == nil {
		parsed.BindTo(ctx, (*context.Context)(nil))
		err = parsed.Run(cluster)
		cluster.Close()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "keywave-cluster:", command.Printable(err.Error()))
		os.Exit(1)
	}
}
