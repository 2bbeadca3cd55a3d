package main

import (
	"context"
	"fmt"
	"os"

	"github.com/keywave-go/keywave/harness/internal/agent"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/harness/web"
	"github.com/keywave-go/keywave/tool/keys"
)

type logCommand struct {
	File   string `arg:"" optional:"" help:"Log of an agent. Without it: the last session of the current directory."`
	Follow bool   `short:"f" help:"Wait for new events, and print a line for each."`
	Web    bool   `help:"Show the session in a browser, also while it grows."`
	JSON   bool   `name:"json" help:"Print JSON: the whole session, or with --follow one event on each line."`
}

func (c *logCommand) Run(ctx context.Context, out output) error {
	if err := c.findFile(); err != nil {
		return err
	}
	if c.Follow {
		if _, err := (screen.Printer{JSON: c.JSON, ForLog: true}).Print(out, session.Follow(ctx, c.File)); err != nil {
			return fmt.Errorf("read session log %s: %w", c.File, err)
		}
		return nil
	}
	var v session.View
	for e, err := range session.Read(c.File) {
		if err == nil {
			err = v.Add(e)
		}
		if err != nil {
			if !c.JSON && !c.Web {
				screen.Draw(out.screen(), &v) // what stands before the damage
			}
			return fmt.Errorf("read session log %s: %w", c.File, err)
		}
	}
	if v.Seq == 0 {
		return fmt.Errorf("%s: the log is empty", c.File)
	}
	if c.Web {
		page, err := web.OpenFile(c.File)
		if err != nil {
			return err
		}
		defer page.Close()
		fmt.Fprintln(out, "Open this link in a browser on this machine:\n"+page.URL+"\n"+agent.PageStaysOpen)
		<-ctx.Done()
		return nil
	}
	if c.JSON {
		return writeJSON(out, &v)
	}
	screen.Draw(out.screen(), &v)
	if v.CurrentTurn() != nil && len(v.Questions()) == 0 && !session.Locked(c.File) {
		fmt.Fprintln(out, "The agent was interrupted.")
	}
	fmt.Fprintln(out, screen.Legend)
	return nil
}

// findFile chooses the last log of the current directory if none is named.
func (c *logCommand) findFile() error {
	if c.File != "" {
		return nil
	}
	root, err := keys.OpenRoot(".")
	if err != nil {
		return err
	}
	defer root.Close()
	if c.File, err = lastLog(root.Name()); err == nil {
		fmt.Fprintln(os.Stderr, command.Line(c.File))
	}
	return err
}
