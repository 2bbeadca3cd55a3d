package agent

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/harness/internal/command"
	"github.com/keywave-go/keywave/tool/keys"
)

// WaitFlag is the flag of both commands that limits the wait in their domain. The limit applies to
// each call, so a message whose calls run one after another can take several times as long.
type WaitFlag struct {
	MaxWait waitLimit `hidden:"" group:"Calls:" default:"5m" help:"Give up a call that waits so long for other processes; 0: never."`
}

type waitLimit struct{ time.Duration }

// UnmarshalText is called by package kong.
func (w *waitLimit) UnmarshalText(text []byte) (err error) {
	w.Duration, err = time.ParseDuration(string(text))
	if err != nil || w.Duration < 0 {
		return fmt.Errorf("want a duration such as 90s or 10m, or 0, but got %q", text)
	}
	return nil
}

// MachineDomain returns the domain of the user's processes for calls in a directory. If that cannot
// be used, it warns and returns a domain of this process alone.
//
// The repository is looked for once, here. The commands of two agents wait for each other
//
//   - in one repository, even in different folders.
//   - in directories that are in no repository, if one contains the other.
//
// They run at the same time in a repository and a directory above it, such as the home directory
// or an outer repository. A search of the outer repository does not wait for an agent in a nested
// one, and git submodule update is not kept apart from it. See package machine.
func MachineDomain(root *keys.Root, maxWait time.Duration) exec.Domain {
	top, err := root.Follow(".")
	var domain *machine.Domain
	if err == nil {
		project := machine.Project(root.Name(), top.Key)
		domain, err = machine.Open(project, machine.MaxWait(maxWait), machine.Fallback(Warn))
	}
	if err != nil {
		WarnOfState("calls are not kept apart from those of other processes", err)
		return exec.NewDomain()
	}
	return domain
}

// Warn prints a warning.
func Warn(text string) { fmt.Fprintln(os.Stderr, "keywave: warning:", command.Printable(text)) }

// WarnOfState says what is lost because the state directory cannot be used. That is no error: a
// sandbox often has no home directory.
func WarnOfState(lost string, err error) {
	cause := err.Error()
	if !strings.Contains(cause, "KEYWAVE_STATE_DIR") {
		cause += "; set KEYWAVE_STATE_DIR to a directory that can be written"
	}
	Warn(lost + ": " + cause)
}
