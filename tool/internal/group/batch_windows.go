package group

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf16"

	"golang.org/x/sys/windows"
)

// maxBatchLine is the length of the longest command line that cmd.exe takes.
const maxBatchLine = 8191

// prepareBatchFile makes a command start cmd.exe if its program is a batch file. Windows would do
// that too, but with a command line in which an argument such as a&b runs b.
func prepareBatchFile(cmd *exec.Cmd) error {
	if cmd.Err != nil {
		return nil // Start reports it
	}
	program, err := programPath(cmd)
	if err != nil {
		return err
	}
	extension := strings.ToLower(filepath.Ext(program))
	if extension != ".cmd" && extension != ".bat" {
		return nil
	}
	line, err := batchLine(program, cmd.Args[1:])
	if err != nil {
		return fmt.Errorf("%s is a batch file, and %w; "+
			"start the program behind it, such as node, directly", program, err)
	}
	system, err := windows.GetSystemDirectory()
	if err != nil {
		return err
	}
	cmd.Path = filepath.Join(system, "cmd.exe")
	cmd.SysProcAttr.CmdLine = line
	return nil
}

// programPath returns the file that a command runs, with its extension.
func programPath(cmd *exec.Cmd) (string, error) {
	path := filepath.FromSlash(cmd.Path)
	if filepath.VolumeName(path) == "" && !strings.HasPrefix(path, `\`) {
		path = filepath.Join(cmd.Dir, path)
	}
	path, err := filepath.Abs(path) // also drops dots and spaces at the end, as the system will
	if err != nil {
		return "", err
	}
	return exec.LookPath(path)
}

// batchLine returns the command line for a batch file that passes its arguments on with %*.
func batchLine(program string, args []string) (string, error) {
	if err := checkBatchArgument(program); err != nil {
		return "", fmt.Errorf("cmd.exe would change its path, which has %w", err)
	}
	command := `"` + program + `"`
	for i, arg := range args {
		if err := checkBatchArgument(arg); err != nil {
			// The error does not show the argument, which can be a key.
			return "", fmt.Errorf("cmd.exe would change argument %d, which has %w", i+1, err)
		}
		command += " " + quoteBatchArgument(arg)
	}
	// With these options, the registry can neither run a command first nor make "!" special.
	line := `cmd.exe /d /e:on /v:off /s /c "` + command + `"`
	if len(utf16.Encode([]rune(line))) > maxBatchLine {
		return "", fmt.Errorf("cmd.exe takes at most %d characters", maxBatchLine)
	}
	return line, nil
}

// checkBatchArgument refuses what quoteBatchArgument cannot protect. cmd.exe does not know \", so
// for it the text between an argument's own quotes stands outside of ours.
func checkBatchArgument(arg string) error {
	if strings.ContainsAny(arg, "\r\n\x1a") {
		return errors.New("a line break or Ctrl+Z")
	}
	if strings.Contains(arg, "%") { // variables are expanded between quotes too
		return errors.New("a percent sign")
	}
	if strings.Count(arg, `"`)%2 != 0 {
		return errors.New("an odd number of quotes")
	}
	for i, part := range strings.Split(arg, `"`) {
		if i%2 == 1 && strings.ContainsAny(part, "&|<>^()") {
			return errors.New("one of & | < > ^ ( ) between quotes")
		}
	}
	return nil
}

var (
	plainArgument          = regexp.MustCompile(`^[\w@+./:\\-]+$`)
	backslashesBeforeQuote = regexp.MustCompile(`(\\+)("|$)`)
)

// quoteBatchArgument quotes an argument by the rules of the C runtime.
func quoteBatchArgument(arg string) string {
	if plainArgument.MatchString(arg) {
		return arg // batch files compare options with their quotes
	}
	arg = backslashesBeforeQuote.ReplaceAllString(arg, "$1$1$2")
	return `"` + strings.ReplaceAll(arg, `"`, `\"`) + `"`
}
