// Package agent is the agent of the commands keywave and keywave-cluster: its flags, tools and
// safeguards, and the conversation. A command adds where the log is, and the domain.
package agent

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/harness/internal/screen"
	"github.com/keywave-go/keywave/harness/internal/stopnote"
	"github.com/keywave-go/keywave/harness/openai"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/files"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/shell"
)

// A Setup is what differs between the commands.
type Setup struct {
	Task     string
	Converse bool // on a terminal and without a Task, also a session that exists gets a prompt
	Out      screen.Output
	Root     *keys.Root
	Place    string // what the log records as the directory
	Domain   exec.Domain
	Name     string // of the agent, for others in the Domain
	Shell    []shell.Option
	Secrets  []string // variables that the programs of the agent must not get

	// Lines makes the agent read answers also from a pipe, and print a line for each event if the
	// output is no terminal.
	Lines bool
}

// A Host runs the agent of one session. It outlives the log, which a cluster opens again after an
// outage.
type Host struct {
	Screen *screen.Screen
	Again  string // how to continue the session with another command, if that is possible

	flags    Flags
	setup    Setup
	created  time.Time
	key      string
	servers  []mcp.Server
	client   *mcp.Client // nil before the first Run
	warnings serverWarnings
	files    *files.Workspace
	shell    *tool.Tool
	tools    *tool.Set
	config   harness.Config
	log      atomic.Pointer[session.Log] // of the current Run

	shown   sync.Map     // from an approved call to the hash of the text against which it was shown
	unasked atomic.Int64 // calls that were refused because nobody could be asked

	chat bool  // a prompt follows each turn
	task *task // nil: the prompt is next
}

// maxFailures ends a turn in which the model repeats itself, because that costs money. It counts
// steps in a row in which every call has failed.
const maxFailures = 10

// New checks the flags and reads the files that they name. It starts nothing.
func New(flags Flags, setup Setup) (_ *Host, err error) {
	out := setup.Out
	if flags.JSON {
		out.Writer = os.Stderr // for the messages to people
	}
	h := &Host{Screen: screen.New(out, setup.Lines), flags: flags, setup: setup, created: time.Now()}
	if err := h.readServers(); err != nil {
		return nil, err
	}
	// After the servers, because their file can name the variable for one of them.
	if h.key, err = command.TakeKey(flags.KeyFile, setup.Secrets...); err != nil {
		return nil, err
	}
	if err := flags.check(h.key); err != nil {
		return nil, err
	}
	if flags.Chat && !h.Screen.Interactive() {
		return nil, errors.New("--chat needs a terminal, without a pipe or a redirection")
	}
	return h, h.makeTools()
}

// Close ends the MCP servers.
func (h *Host) Close() {
	if h.client != nil {
		h.client.Close()
	}
	h.warnings.printing.Wait()
}

func (h *Host) readServers() error {
	if h.flags.MCP == "" {
		return nil
	}
	servers, warnings, err := mcp.ReadConfigIn(h.flags.Dir, h.flags.MCP)
	if err != nil && len(servers) == 0 {
		return err
	}
	if err != nil {
		h.Screen.Note("Some MCP servers are left out: " + err.Error())
	}
	for _, warning := range warnings {
		h.Screen.Note("warning: " + warning)
	}
	h.warnings.screen = h.Screen
	for i := range servers {
		servers[i].Log = h.warnings.logger()
		servers[i].CancelWait = cmp.Or(servers[i].CancelWait, mcp.DefaultCancelWait)
		servers[i].Scope = cmp.Or(servers[i].Scope, mcp.ScopeMachine)
	}
	h.servers = servers
	return nil
}

func (h *Host) makeTools() error {
	h.files = files.NewWorkspace(h.setup.Root, files.ConfirmSeen(h.confirmSeen))
	all, err := h.files.Tools()
	if err != nil {
		return err
	}
	h.setup.Shell = append(h.setup.Shell, shell.Allow(h.flags.Allow...), shell.Overlap(h.flags.Overlap...))
	if h.shell, err = shell.New(h.setup.Root, h.setup.Shell...); err != nil {
		return err
	}
	h.tools, err = tool.NewSet(append(all, h.shell)...)
	return err
}

// start connects to the MCP servers and configures the agent.
func (h *Host) start(ctx context.Context) error {
	system, err := h.instructions()
	if err != nil {
		return err
	}
	if len(h.servers) > 0 {
		h.Screen.Note("Connecting to the MCP servers. The first time, some are downloaded.")
	}
	h.Close() // if an outage has ended an earlier start
	h.client = mcp.Connect(h.tools, h.servers...)
	if err := h.client.Ready(ctx); ctx.Err() != nil {
		return context.Cause(ctx)
	} else if err != nil {
		h.Screen.Note("Some MCP servers are missing: " + err.Error())
	}
	f := h.flags
	h.config = harness.Config{
		Tools: h.tools, Pipeline: h.pipeline(), Name: h.setup.Name, Domain: h.setup.Domain,
		Admission: f.Admission.Open, Limit: int(f.Limit),
		Window: f.Window, MaxSteps: f.MaxSteps, MaxFailures: maxFailures,
	}
	// The question offers "always" until the agent ends, so it must not be restored from the log.
	answers := new(tool.Session)
	h.config.Pipeline.Session = func(context.Context) *tool.Session { return answers }
	if !h.printsLines() {
		h.config.Stream = h.Screen.Say
	}
	if f.Code {
		options := codemode.Options{Admission: f.Admission.Open, Limits: codemode.Limits{Parallel: int(f.Limit)}}
		if h.config.Tools, err = codemode.New(h.tools, js.New(), options); err != nil {
			return err
		}
	}
	model, err := openai.New(openai.Config{
		Model: f.Model, BaseURL: f.BaseURL, APIKey: h.key,
		System: strings.TrimSpace(system + "\n\n" + h.client.Instructions()),
		API:    openai.API(f.API), Patch: f.Request, Silence: f.Silence, Notices: notes{h.Screen},
	})
	if err != nil {
		return err
	}
	h.config.Model = stopnote.Answered(model)
	return nil
}

func (h *Host) printsLines() bool { return h.setup.Lines && !h.Screen.Live() && !h.flags.JSON }

// notes shows each write as a note.
type notes struct{ *screen.Screen }

func (n notes) Write(line []byte) (int, error) {
	n.Note(strings.TrimSpace(string(line)))
	return len(line), nil
}
