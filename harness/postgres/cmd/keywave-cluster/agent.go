package main

import (
	"context"
	"errors"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/agent"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/postgres"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/shell"
)

type agentCommand struct {
	Session   string `arg:"" help:"Name of the session. While another machine leads it, the command waits."`
	Task      string `arg:"" optional:"" help:"What to do. Without it, the session goes on where it was, and a new one is a conversation."`
	Workspace string `required:"" placeholder:"NAME" help:"Name of the directory, the same on all machines."`
	agent.Flags
	agent.WaitFlag
}

func (*agentCommand) Help() string {
	return "The key of the model's server is read from OPENAI_API_KEY. If the URL of the cluster has a password, set " +
		"KEYWAVE_CLUSTER and not the flag: the commands that the model runs can read the flags of this one. " +
		"--help-all shows more flags."
}

func (c *agentCommand) Run(ctx context.Context, cluster *postgres.Cluster) error {
	root, err := keys.OpenRoot(c.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	workspace, err := newWorkspace(c.Workspace, root)
	if err != nil {
		return err
	}
	domain := joinedDomain{
		process:   exec.NewDomain(),
		machine:   agent.MachineDomain(root, 0), // maxWait covers this wait too
		cluster:   cluster.Domain(c.Workspace),
		workspace: workspace,
		maxWait:   c.MaxWait.Duration,
	}
	host, err := agent.New(c.Flags, agent.Setup{
		Task: c.Task, Out: screen.Stdout(), Lines: true,
		Root: root, Place: "workspace " + c.Workspace,
		Domain: domain, Name: "session " + c.Session,
		Shell:   []shell.Option{shell.LeaseTime(cluster.LeaseTime())},
		Secrets: []string{"KEYWAVE_CLUSTER", "PGPASSWORD"},
	})
	if err != nil {
		return err
	}
	defer host.Close()
	host.Again = "run the command again without a task"
	for {
		if err := c.lead(ctx, cluster, host); !errors.Is(err, session.ErrLocked) || ctx.Err() != nil {
			return err
		}
		host.Screen.Note("This machine has lost the lead of the session. It goes on when it leads again.")
	}
}

func (c *agentCommand) lead(ctx context.Context, cluster *postgres.Cluster, host *agent.Host) error {
	waits := time.AfterFunc(time.Second, func() {
		host.Screen.Note("Another machine leads the session, or the database cannot be reached. This one waits.")
	})
	defer waits.Stop()
	return cluster.Lead(ctx, c.Session, func(ctx context.Context, log *session.Log) error {
		waits.Stop()
		return host.Run(ctx, log)
	})
}
