package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"slices"
	"syscall"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/tool/internal/group"
)

// run runs a command, and ends all processes that it has started.
func run(ctx context.Context, bash, dir, command string, o options) (output, error) {
	text := new(capture)
	pipe, err := newOutputPipe(text)
	if err != nil {
		return output{}, err
	}
	cmd := bashCommand(bash, command)
	cmd.Dir, cmd.Env = dir, append(environment(), machine.Env()...)
	cmd.Env = append(cmd.Env, "PWD="+bashPath(dir)) // bash believes a PWD with links
	cmd.Env = append(cmd.Env, o.env...)
	cmd.Stdout, cmd.Stderr = pipe.writeEnd, pipe.writeEnd
	cmd.WaitDelay = group.Grace // on Windows, Wait also waits until the command is copied to stdin
	processes, unwatch, err := start(ctx, cmd, o.leaseTime)
	pipe.writeEnd.Close() // the command has its own copy, and ours would keep the output from ending
	if err != nil {
		pipe.close()
		return output{}, explainFailedStart(err, dir, command)
	}
	stop := text.report(ctx)
	interrupted, err := wait(ctx, cmd, pipe, processes, o.timeout)
	out := output{ExitCode: cmd.ProcessState.ExitCode(), TimedOut: interrupted}
	out.KilledBackground = !interrupted && processes.Lingers()
	processes.Close()
	pipe.close() // not before Lingers, which would miss a job that has died of the closed pipe
	killed := unwatch()
	stop()
	out.Output, out.condensed = text.result()
	out.LeftOut = out.missing(command, o.timeout, text.isTooLong())
	soFar := cmp.Or(out.condensed, out.Output)
	var exit *osexec.ExitError
	switch {
	case ctx.Err() != nil:
		return output{}, endedEarly(soFar, context.Cause(ctx))
	case killed && out.ExitCode < 0:
		return output{}, endedEarly(soFar, errStopped)
	case out.ExitCode < 0 && !out.TimedOut && cmd.ProcessState != nil:
		// bash replaces itself with the last program, so nobody else reports that one's crash.
		out.add(fmt.Sprintf("\n[%v]", cmd.ProcessState))
		return out, nil
	case err == nil, out.TimedOut, errors.As(err, &exit), errors.Is(err, osexec.ErrWaitDelay):
		return out, nil
	}
	return output{}, err
}

// explainFailedStart replaces the errors of the system that would mislead the model.
func explainFailedStart(err error, dir, command string) error {
	if errors.Is(err, syscall.E2BIG) {
		return fmt.Errorf("the command has %d bytes, which is too long: %s; "+
			"write long texts to a file first, or use several commands", len(command), commandLimits)
	}
	_, dirErr := os.Stat(dir)
	if errors.Is(dirErr, os.ErrNotExist) { // the system's error would say that bash is missing
		return fmt.Errorf("the working directory %s no longer exists, so no command can run", dir)
	}
	return err
}

const commandLimits = "Linux takes less than 128 KiB, and macOS 1 MiB with the environment"

var errStopped = errors.New("the host was stopped for too long, so the command was killed")

// start starts a command, with a watchdog if its lease can expire. The function that it returns
// ends the watchdog, and reports whether that has killed the command.
func start(ctx context.Context, cmd *osexec.Cmd, lease time.Duration) (*group.Group, func() bool, error) {
	if err := cmp.Or(exec.LeaseError(ctx), ctx.Err()); err != nil {
		return nil, nil, err
	}
	if lease > 0 {
		return group.StartWatched(cmd, cmd.Path, lease/2)
	}
	processes, err := group.Start(cmd, group.Detached)
	return processes, func() bool { return false }, err
}

// wait waits for a command and its output, and reports whether the timeout or a cancel has
// interrupted it.
func wait(
	ctx context.Context,
	cmd *osexec.Cmd,
	pipe *outputPipe,
	processes *group.Group,
	timeout time.Duration,
) (bool, error) {
	exited := make(chan error, 1)
	go func() {
		err := cmd.Wait()
		pipe.awaitWriters()
		exited <- err
	}()
	select {
	case err := <-exited:
		return false, err
	case <-ctx.Done():
	case <-time.After(timeout):
		// The command can have finished while this process was stopped, or have left a program
		// behind that keeps the output open.
		if !processes.Running() {
			return false, <-exited
		}
	}
	// Without its lease a command gets no time to clean up: another host may have its claims.
	if exec.LeaseError(ctx) != nil {
		processes.Kill()
	} else {
		processes.Terminate()
	}
	defer time.AfterFunc(group.Grace, processes.Kill).Stop()
	return true, <-exited
}

// endedEarly returns the error of a command that was ended, with its output so far.
func endedEarly(text string, cause error) error {
	if text == "" {
		return cause
	}
	return fmt.Errorf("%s\n[The command was ended: %w]", text, cause)
}

// environment returns the variables of a command. An editor would wait for a person until the
// timeout, so echo takes its place: it leaves the file as it is, and says so.
func environment() []string {
	env := slices.Concat(os.Environ(), Env())
	for _, name := range []string{"EDITOR", "VISUAL", "GIT_EDITOR", "GIT_SEQUENCE_EDITOR"} {
		env = append(env, name+"=echo No editor was opened. Set "+name+" to a script to change")
	}
	return env
}
