package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

type runCommand struct {
	Messages  []string          `arg:"" name:"message" help:"File with the response of a provider, or - for standard input. Several messages run at the same time, like those of several agents."`
	Dir       string            `required:"" placeholder:"DIR" help:"Directory in which the file tools work."`
	Admission command.Admission `default:"waves" enum:"waves,keyed,rolling,first-fit,serial" help:"Which call may start next: ${enum}."`
	Limit     limit             `default:"8" help:"How many calls of a message run at the same time."`
	JSON      bool              `name:"json" help:"Print JSON."`

	SkipDependents bool `help:"After a change that failed, skip the later changes that conflict with it."`
	NoDomain       bool `help:"Do not wait for the calls of other keywave processes."`
}

type limit = command.Limit

// Run runs each message as the only answer of a model, so that it is recorded and drawn like the session of an agent.
func (c *runCommand) Run(ctx context.Context, out output) error {
	messages := make([][]tool.Call, len(c.Messages))
	for i, name := range c.Messages {
		var err error
		if messages[i], err = readCalls(name); err != nil {
			return err
		}
	}
	tools, root, err := fileTools(c.Dir)
	if err != nil {
		return err
	}
	defer root.Close()

	domain := openDomain(root, c.NoDomain, 0)
	logs, errs := make([]*session.Log, len(messages)), make([]error, len(messages))
	var running sync.WaitGroup
	for i, calls := range messages {
		logs[i] = session.OpenMemory()
		running.Go(func() {
			name := strings.TrimSuffix(filepath.Base(c.Messages[i]), ".json")
			errs[i] = c.run(ctx, logs[i], harness.Config{Tools: tools, Name: name, Domain: domain}, calls)
		})
	}
	running.Wait()
	if err := errors.Join(errs...); err != nil && ctx.Err() == nil {
		return err
	}
	return c.print(out, logs)
}

// print prints the results of the messages. It returns errCalls if a call has failed.
func (c *runCommand) print(out output, logs []*session.Log) (err error) {
	failed := false
	for i, log := range logs {
		log.View(func(v *session.View) {
			if c.JSON {
				err = errors.Join(err, writeJSON(out, v))
			} else if len(v.Turns) > 0 {
				if len(logs) > 1 {
					fmt.Fprintln(out, c.Messages[i])
				}
				screen.DrawResults(out.screen(), v.Turns[0].Steps[0])
			}
			if len(v.Turns) == 0 { // cancelled before the first step
				failed = true
				return
			}
			for _, call := range v.Turns[0].Steps[0].Calls {
				failed = failed || call.Result == nil || call.Result.IsError
			}
		})
	}
	if !c.JSON {
		fmt.Fprintln(out, screen.Legend)
	}
	if err == nil && failed {
		return errCalls
	}
	return err
}

func (c *runCommand) run(ctx context.Context, log *session.Log, config harness.Config, calls []tool.Call) error {
	config.Limit, config.Admission = int(c.Limit), c.Admission.Open
	config.Pipeline = &tool.Pipeline{RepairArguments: true, SkipDependents: c.SkipDependents}
	config.Model = func(_ context.Context, r harness.Request) (session.Message, error) {
		if len(r.Messages) == 1 {
			return session.Message{Calls: calls}, nil
		}
		return session.Message{}, nil
	}
	agent, err := harness.New(ctx, log, config)
	if err != nil {
		return err
	}
	defer screen.ReportWaits(os.Stderr, log)()
	_, err = agent.Ask(ctx, "Run the message.")
	return err
}
