package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/malformed"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/openai"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/harness/web"
)

// PageStaysOpen is printed when only the web page keeps a command from ending.
const PageStaysOpen = "The page stays open until you press Ctrl+C."

// Run does the task, continues the session in the log, or holds a conversation. If the log was
// lost meanwhile, another Run with the reopened log goes on where this one was.
func (h *Host) Run(ctx context.Context, log *session.Log) error {
	if err := h.prepare(ctx, log); err != nil {
		return err
	}
	if h.flags.Web {
		page, err := web.OpenLog(log)
		if err != nil {
			return err
		}
		defer page.Close()
		h.Screen.Note("Watch the agent in a browser on this machine:\n" + page.URL)
	}
	defer h.warnOfRefusals()
	if h.flags.JSON || h.printsLines() {
		defer h.printEvents(log)()
	}
	agent, err := harness.New(ctx, log, h.config)
	if err != nil {
		return err
	}
	if h.chat {
		return h.converse(ctx, agent, log)
	}
	err = advise(h.turn(ctx, agent, log), h.Again)
	if h.flags.Web && ctx.Err() == nil && log.Sync() == nil {
		if err != nil {
			h.Screen.Note(err.Error())
		}
		h.Screen.Note(PageStaysOpen)
		<-ctx.Done()
	}
	return err
}

// warnOfRefusals has the last word, because the model's answer and the exit code suggest success.
func (h *Host) warnOfRefusals() {
	if n := h.unasked.Swap(0); n > 0 {
		fmt.Fprintf(os.Stderr, "warning: calls refused because nobody could be asked: %d; "+
			"use --allow, --yes, or a terminal without a pipe or a redirection\n", n)
	}
}

// prepare takes up the session in a log. The first time, it also decides what to do.
func (h *Host) prepare(ctx context.Context, log *session.Log) error {
	for _, note := range view(log, h.recap) {
		h.Screen.Note(note)
	}
	if err := h.enter(ctx, log); err != nil {
		return err
	}
	h.log.Store(log)
	log.View(h.restore)
	if h.config.Model != nil {
		return nil
	}
	given := h.setup.Task != ""
	h.chat = h.flags.Chat || !given && h.Screen.Interactive() && (h.setup.Converse || Empty(log))
	if !given && !h.chat && Empty(log) {
		return errors.New("there is nothing to continue: to start a session, say what the agent shall do")
	}
	if err := log.Sync(); err != nil { // a task counts from an event that no outage can undo
		return err
	}
	if given || !h.chat {
		h.task = &task{h.setup.Task, view(log, lastSeq)}
	}
	return h.start(ctx)
}

// converse runs a turn for each message of the person, until they leave.
func (h *Host) converse(ctx context.Context, agent *harness.Agent, log *session.Log) error {
	h.Screen.Note(fmt.Sprintf("%s in %s. Ctrl+C interrupts, Ctrl+D ends.", h.flags.Model, h.setup.Root.Name()))
	if h.task == nil && view(log, wasBlocked) {
		h.Screen.Note("The provider has blocked the last turn, so " + afterBlock + ".")
	} else if h.task == nil && view(log, unfinished) {
		h.Screen.Note("To continue the last turn, press Enter.")
	} else if all := log.Messages(); h.task == nil && len(all) > 0 { // it may end with a question
		h.Screen.Note("\n" + all[len(all)-1].Text())
	}
	for ; ; h.task = nil {
		if err := h.nextTask(ctx, log); err == io.EOF {
			h.sayHowToReturn(log)
			return nil
		} else if err != nil {
			return err
		}
		turn, stop := command.Interruptible(ctx)
		err := h.turn(turn, agent, log)
		stop()
		switch broken := log.Sync(); {
		case ctx.Err() != nil || broken != nil:
			return cmp.Or(err, broken, context.Cause(ctx))
		case errors.Is(err, command.ErrInterrupted):
			h.Screen.Note("Interrupted. Say what to do instead, or press Enter to go on.")
		case err != nil:
			h.Screen.Note("error: " + advise(err, "press Enter").Error())
		}
	}
}

func (h *Host) sayHowToReturn(log *session.Log) {
	switch {
	case h.Again == "" || Empty(log):
	case view(log, wasBlocked):
		h.Screen.Note("To write another message later, " + h.Again + ", but with --chat.")
	default:
		h.Screen.Note("To go on later, " + h.Again + ". Add --chat for a conversation.")
	}
}

// nextTask prompts until there is something to do.
func (h *Host) nextTask(ctx context.Context, log *session.Log) error {
	for h.task == nil {
		text, err := h.Screen.Prompt(ctx)
		switch {
		case err != nil:
			return err
		case text == "exit" || text == "/exit":
			return io.EOF
		case text != "" || view(log, unfinished):
			h.task = &task{text, view(log, lastSeq)}
		}
	}
	return nil
}

func unfinished(v *session.View) bool {
	return unread(v) || len(v.Turns) > 0 && v.Turns[len(v.Turns)-1].Reason != session.EndDone
}

// afterBlock does not suggest "go on". The model would miss the blocked words, which may be a no.
const afterBlock = "write another message that says what you want, " +
	"or begin a new session if that keeps failing"

// wasBlocked reports whether a filter has ended the last turn. A log has only the text of its
// error.
func wasBlocked(v *session.View) bool {
	n := len(v.Turns)
	return n > 0 && strings.Contains(v.Turns[n-1].Text, harness.ErrFiltered.Error())
}

func unread(v *session.View) bool { return len(v.Pending) > 0 }

// turn does the current task, and shows it.
func (h *Host) turn(ctx context.Context, agent *harness.Agent, log *session.Log) (err error) {
	if !h.printsLines() {
		defer func() {
			if used := view(log, screen.Tokens); used != "" {
				fmt.Fprintln(os.Stderr, used) // scripts take the answer from the end of the output
			}
		}()
		defer h.Screen.Follow(log)()
		if !h.Screen.Live() {
			defer screen.ReportWaits(os.Stderr, log)()
		}
	}
	before, answer := view(log, lastSeq), ""
	if view(log, h.task.needsTelling) {
		answer, err = ask(ctx, agent, log, h.task.text)
	} else {
		answer, err = agent.Continue(ctx)
	}
	for err == nil && view(log, unread) { // told from another machine
		answer, err = agent.Continue(ctx)
	}
	switch {
	case err != nil:
	case view(log, lastSeq) == before:
		h.Screen.Note("The agent has answered already:\n" + answer + "\nTo go on, give it a new task.")
	case strings.TrimSpace(answer) == "":
		h.Screen.Note("The model has ended its turn with an empty answer.")
	}
	return err
}

// ask gives the agent a new task. The note about a stop waits until now, because a person who only
// presses Enter wants the stopped task to continue.
func ask(ctx context.Context, agent *harness.Agent, log *session.Log, text string) (string, error) {
	isBlank := strings.TrimSpace(text) == "" // Ask refuses it, and the note would stay
	if !isBlank && view(log, stopnote.IsDue) {
		if err := agent.Note(stopnote.Text); err != nil {
			return "", err
		}
	}
	return agent.Ask(ctx, text)
}

// afterMalformed names several remedies, because providers do not say why the model has failed.
const afterMalformed = "the provider could not use what the model wrote; if that keeps happening, " +
	"ask for smaller steps, raise the provider's limit with --request, " +
	"or shorten a long conversation with --window"

// advise adds to the error of a turn what can help, if anything can. Again says how to repeat the
// turn.
func advise(err error, again string) error {
	switch {
	case errors.Is(err, openai.ErrTooManyTools):
		return fmt.Errorf("%w; use --code, or list tools under disabledTools in the file of --mcp, "+
			"in the entry of their server", err)
	case errors.Is(err, harness.ErrFiltered):
		return fmt.Errorf("%w; %s", err, afterBlock)
	case malformed.IsMarked(err) && again == "":
		return fmt.Errorf("%w; %s", err, afterMalformed)
	case malformed.IsMarked(err):
		return fmt.Errorf("%w; %s; to try again, %s", err, afterMalformed, again)
	case again == "":
		return err
	case errors.Is(err, harness.ErrCutOff):
		return fmt.Errorf("%w; ask for the rest, or raise the provider's limit with --request; "+
			"if the context is full, set --window", err)
	case errors.Is(err, harness.ErrLimit):
		return fmt.Errorf("%w; if the agent is on the right track, %s", err, again)
	case errors.Is(err, context.Canceled), errors.Is(err, openai.ErrUnavailable):
		return fmt.Errorf("%w; to go on, %s", err, again)
	}
	return err
}

// printEvents prints each new event of a log, until stop is called.
func (h *Host) printEvents(log *session.Log) (stop func()) {
	printer := screen.Printer{After: view(log, lastSeq), JSON: h.flags.JSON, Arguments: true}
	ctx, cancel := context.WithCancel(context.Background())
	var printing sync.WaitGroup
	printing.Go(func() { _, _ = printer.Print(h.setup.Out, log.Follow(ctx)) }) // the turn reports a broken log
	return func() { cancel(); printing.Wait() }
}
