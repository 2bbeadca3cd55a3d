package shell

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
)

// runInput makes bash read a command of so many bytes from its input, and run it if it is whole.
// The variable is the one in which bash -c keeps its command anyway.
const runInput = `LC_ALL=C read -r -N %d BASH_EXECUTION_STRING || exit; ` +
	`exec </dev/null; eval -- "$BASH_EXECUTION_STRING"`

// bashCommand returns the process for a command. The command cannot be an argument: the runtime of
// Git's bash halves double backslashes in arguments, and cuts them at 8 KB.
func bashCommand(bash, command string) *exec.Cmd {
	cmd := exec.Command(bash, "-p", "-c", fmt.Sprintf(runInput, len(command)))
	cmd.Stdin = strings.NewReader(command)
	if strings.Contains(command, "\x00") {
		cmd.Err = errors.New("a command cannot contain a NUL byte")
	}
	return cmd
}

// bashPath returns an absolute path as bash spells it: /c/a for C:\a.
func bashPath(path string) string {
	if drive := filepath.VolumeName(path); len(drive) == 2 {
		path = "/" + strings.ToLower(drive[:1]) + path[2:]
	}
	return strings.TrimSuffix(filepath.ToSlash(path), "/")
}
