package shell

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// runInput makes bash read a command of so many bytes from its input, and run it if it is whole.
// The variable is the one in which bash -c keeps its command anyway.
const runInput = `LC_ALL=C read -r -N %d BASH_EXECUTION_STRING || exit; ` +
	`exec </dev/null; eval -- "$BASH_EXECUTION_STRING"`

// bashCommand returns the process for a command. The command cannot be an argument: the runtime of
// Git's bash halves double backslashes in arguments, and cuts them at 8 KB.
func bashCommand(bash, command string) *exec.Cmd {
	cmd := exec.Command(bash, "--norc", "-p", "-c", fmt.Sprintf(runInput, len(command)))
	cmd.Stdin = strings.NewReader(command)
	if strings.Contains(command, "\x00") {
		cmd.Err = errors.New("a command cannot contain a NUL byte")
	}
	return cmd
}

// findBash returns the bash on the PATH, or that of Git, whose installer does not put it there.
func findBash() (string, error) {
	for _, dir := range slices.Concat(filepath.SplitList(os.Getenv("PATH")), gitDirectories()) {
		if !filepath.IsAbs(dir) || hasLauncherOfWSL(dir) {
			continue
		}
		if bash, err := exec.LookPath(filepath.Join(dir, "bash.exe")); err == nil {
			return bash, nil
		}
	}
	return "", fmt.Errorf("%w; install Git for Windows (winget install Git.Git), "+
		"because the bash of WSL does not work with the paths of Windows", exec.ErrNotFound)
}

// gitDirectories returns where Git's bash can be. The one in bin, unlike the one in usr\bin, puts
// programs such as cat on the PATH.
func gitDirectories() (dirs []string) {
	if git, err := exec.LookPath("git"); err == nil { // in cmd or in mingw64\bin
		dirs = append(dirs, filepath.Join(git, `..\..\bin`), filepath.Join(git, `..\..\..\bin`))
	}
	return append(dirs,
		filepath.Join(os.Getenv("ProgramFiles"), `Git\bin`),
		filepath.Join(os.Getenv("LocalAppData"), `Programs\Git\bin`),
		filepath.Join(os.Getenv("UserProfile"), `scoop\apps\git\current\bin`))
}

func hasLauncherOfWSL(dir string) bool {
	name := strings.ToLower(filepath.Base(dir))
	return name == "system32" || name == "sysnative" || name == "windowsapps"
}
