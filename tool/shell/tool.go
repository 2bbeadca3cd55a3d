package shell

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

// An Option is an option of [New], [Classify] and [Policy].
type Option func(*options)

type options struct {
	declared  [][]string
	allowed   [][]string
	timeout   time.Duration
	leaseTime time.Duration
	env       []string // further variables for one command
	err       error    // of the first option that cannot be used
}

func newOptions(opts []Option) options {
	o := options{timeout: 2 * time.Minute}
	for _, opt := range opts {
		opt(&o)
	}
	return o
}

// Overlap declares commands that may run beside calls that do not write to the project, such as "go test" or "npm run lint".
// They must bear to run at the same time as themselves and each other. [Policy] still asks about them,
// unless [Allow] names them too. Its rules are written like those of Allow. Nothing in them is
// expanded, so one with a pattern, a variable or an operator matches only those very characters.
//
// A rule covers all further arguments, also options that write. With "go test", the command
// "go test -coverprofile=c.out" can overlap a read of c.out.
func Overlap(commands ...string) Option {
	return func(o *options) {
		for _, command := range commands {
			// A rule also counts with its words taken literally, so they need no quotes.
			for _, words := range [][]string{parseRule(command), strings.Fields(command)} {
				if len(words) > 0 {
					o.declared = append(o.declared, words)
				}
			}
		}
	}
}

// Timeout bounds the time of a command that does not ask for more or less. The default is 2 minutes.
// To bound all commands, see "How long a command can run" in the package documentation.
func Timeout(d time.Duration) Option { return func(o *options) { o.timeout = d } }

// LeaseTime is for a domain whose leases expire after d, as those of package exec/line do. A host
// that is stopped, for example by Ctrl+Z, cannot end its commands. With LeaseTime a watchdog
// process kills them after half of d, rounded down to seconds but at least one, and so before
// another host gets their claims. It has no effect on Windows.
func LeaseTime(d time.Duration) Option { return func(o *options) { o.leaseTime = d } }

type arguments struct {
	Command string `json:"command" jsonschema:"a bash command; each call starts in the same directory, and what it leaves in the background ends with it"`
	Timeout int    `json:"timeout,omitempty" jsonschema:"seconds after which the command is ended"`
}

// unitNotice returns a line for a model that seems to give its timeout in milliseconds, or "". The
// value still counts as seconds, because a long job can really need hours.
func (in arguments) unitNotice() string {
	looksLikeMilliseconds := in.Timeout > 60*60 && in.Timeout%1000 == 0
	if !looksLikeMilliseconds {
		return ""
	}
	const format = "\n[The argument timeout is in seconds, not milliseconds. For %d ms, pass %d.]"
	return fmt.Sprintf(format, in.Timeout, in.Timeout/1000)
}

// New returns a tool named shell that runs bash commands in the root. It needs the root until its last call has ended.
func New(root *keys.Root, opts ...Option) (*tool.Tool, error) {
	bash, err := findBash()
	if err != nil {
		return nil, fmt.Errorf("the shell tool needs bash: %w", err)
	}
	o := newOptions(opts)
	if err := cmp.Or(o.err, mustBeWhole(root)); err != nil {
		return nil, err
	}
	return tool.New(tool.Spec[arguments, output]{
		Name:        "shell",
		Description: "Run a bash command. Commands that only read files can run at the same time.",
		Classify:    func(in arguments) (plan.Call, error) { return Classify(root, in.Command, opts...) },
		Run: func(ctx context.Context, in arguments) (output, error) {
			o := o
			if in.Timeout > 0 {
				o.timeout = time.Duration(min(in.Timeout, 24*60*60)) * time.Second
			}
			if call := tool.InvocationOf(ctx); call != nil && call.Class.Exclusive() {
				// Scripts rely on git status to refresh the index, as before git diff-index.
				o.env = []string{"GIT_OPTIONAL_LOCKS=" + cmp.Or(os.Getenv("GIT_OPTIONAL_LOCKS"), "1")}
			}
			out, err := run(ctx, bash, root.Name(), in.Command, o)
			notice := in.unitNotice()
			if err != nil && notice != "" { // with such a timeout, only a cancel ends a hung command
				err = fmt.Errorf("%w%s", err, notice)
			}
			return out, err
		},
		Failed: output.killed,
		Render: func(in arguments, out output) []tool.Block {
			return []tool.Block{{Text: out.text() + in.unitNotice()}}
		},
	})
}

// Policy returns the verdict on a call of the tool of [New], for [tool.Pipeline]. It allows a
// command if the analysis finds that it only reads below the root, and uses no variable of the
// environment that could contain a key, or if [Allow] says so. A person is asked about every other
// one.
//
// The analysis guards against a model's mistakes, and cannot be relied on to stop a command that
// was crafted to fool it. Any text that a model reads can tell it to write such a command. So run
// an agent that reads untrusted text, such as web pages or other people's issues, in a container or
// a sandbox.
func Policy(root *keys.Root, call *tool.Invocation, opts ...Option) tool.Verdict {
	var in arguments
	if err := json.Unmarshal(call.Arguments, &in); err != nil {
		return tool.Verdict{Reason: err.Error()}
	}
	a, err := analyze(root, in.Command, opts)
	switch {
	case err != nil:
		return tool.Verdict{Action: tool.Ask, Reason: err.Error(), Scope: in.Command}
	case a.ask != "":
		return tool.Verdict{Action: tool.Ask, Reason: a.ask, Scope: in.Command}
	}
	return tool.Verdict{Action: tool.Allow}
}

// Env returns variables that a host must add to the environment of a command for the answer of [Classify] to hold. Without
// them, git status writes the index, and bash and other programs can run what the environment
// names. PWD must be the root without links, as in the tool of [New].
func Env() []string {
	env := []string{
		"BASH_ENV=", "CDPATH=", "GIT_OPTIONAL_LOCKS=0", "GIT_PAGER=cat", "GIT_TERMINAL_PROMPT=0", "PAGER=cat",
		"RIPGREP_CONFIG_PATH=", "TAR_OPTIONS=",
	}
	n, _ := strconv.Atoi(os.Getenv("GIT_CONFIG_COUNT"))
	for _, setting := range []string{"core.fsmonitor", "log.showSignature"} {
		env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", n, setting), fmt.Sprintf("GIT_CONFIG_VALUE_%d=false", n))
		n++
	}
	return append(env, fmt.Sprintf("GIT_CONFIG_COUNT=%d", n))
}
