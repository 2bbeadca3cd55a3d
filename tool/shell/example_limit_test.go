//go:build unix

package shell_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/shell"
)

// limitCommands ends each command after the limit, whatever timeout the model has asked for.
func limitCommands(limit time.Duration) tool.Middleware {
	tooLong := fmt.Errorf("no command may run for more than %v", limit)
	return func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			if c.Tool.Name != "shell" {
				return next(ctx, c)
			}
			ctx, cancel := context.WithTimeoutCause(ctx, limit, tooLong)
			defer cancel()
			result, err := next(ctx, c)
			if !errors.Is(err, tooLong) {
				return result, err
			}
			// The error has the output so far. The code lets the model learn of the timeout
			// even if a program catches the error.
			const format = "The command was ended after %v, and may have had an effect.\n%v"
			result = tool.Text(fmt.Sprintf(format, limit, err))
			result.Code = tool.TimedOut
			return result, nil
		}
	}
}

// How do I keep a model from running a command for hours?
func Example_timeLimit() {
	root, remove := newRoot()
	defer remove()
	bash, err := shell.New(root)
	if err != nil {
		panic(err)
	}
	tools, err := tool.NewSet(bash)
	if err != nil {
		panic(err)
	}
	p := &tool.Pipeline{Middleware: []tool.Middleware{limitCommands(100 * time.Millisecond)}}
	results, err := p.Run(context.Background(), tools, []tool.Call{
		{Name: "shell", Arguments: `{"command": "sleep 3600", "timeout": 7200}`},
	})
	if err != nil {
		panic(err)
	}
	fmt.Println(results[0].Code, results[0].Text())
	// Output:
	// TIMED_OUT The command was ended after 100ms, and may have had an effect.
	// no command may run for more than 100ms
}
