package shell

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A wrapper is a program that runs the command in its arguments, and writes nothing itself.
type wrapper struct {
	flags    string // its options without a value
	valued   string // the letters of its options with a value
	operands int    // between its options and the command
}

var wrappers = map[string]wrapper{
	"env":     {},
	"nice":    {valued: "n"},
	"timeout": {flags: "--foreground --preserve-status", valued: "ks", operands: 1},
	"xargs":   {flags: "-0 -r -0r -r0 --null --no-run-if-empty", valued: "dILnP"},
}

// wrapper follows a wrapper and the command that it runs.
func (a *analysis) wrapper(name string, w wrapper, args []arg) error {
	values, command := w.split(args)
	for name == "env" && len(command) > 0 {
		variable, value, ok := strings.Cut(command[0].text, "=")
		a.rulesAreOff = a.rulesAreOff || ok
		if !ok || !isHarmless(variable, value) {
			break
		}
		command = command[1:]
	}
	own := args[:len(args)-len(command)]
	if len(command) == 0 || !allKnown(own) {
		return fmt.Errorf("%s is not known to only read", name)
	}
	a.relyOn(own...)
	if name == "xargs" {
		command = withInput(command, values)
	}
	if err := a.wrapped(command); err != nil {
		return fmt.Errorf("%s is not known to only read here: %w", name, err)
	}
	return nil
}

// split returns the values of the options by their letters, and the command. There is no command
// after an option that is not known.
func (w wrapper) split(args []arg) (values map[byte]string, command []arg) {
	values = map[byte]string{}
	for len(args) > 0 && strings.HasPrefix(args[0].text, "-") {
		option := args[0].text
		args = args[1:]
		switch {
		case slices.Contains(strings.Fields(w.flags), option):
		case len(option) < 2 || len(args) == 0 || !strings.Contains(w.valued, option[1:2]):
			return nil, nil
		case len(option) > 2:
			values[option[1]] = option[2:]
		default:
			values[option[1]], args = args[0].text, args[1:]
		}
	}
	return values, args[min(w.operands, len(args)):]
}

// withInput returns the command of xargs with the arguments that come from its input.
func withInput(command []arg, options map[byte]string) []arg {
	command = slices.Clone(command)
	mark, replaces := options['I']
	for i, x := range command {
		if replaces && (!x.known || x.pattern || strings.Contains(x.text, mark)) {
			command[i] = arg{option: true, quoted: (x.known || x.quoted) && !x.pattern}
		}
	}
	if replaces && len(options) == 1 { // options such as -n can turn -I off again
		return command
	}
	return append(command, arg{option: true})
}

// wrapped follows a command that another program runs, so that it is none of bash's own.
func (a *analysis) wrapped(command []arg) error {
	if len(command) == 0 || !command[0].known {
		return errUnknownName
	}
	a.relyOn(command[0])
	return a.external(programName(command[0].text), command[1:])
}

// findExec follows the command behind the option -exec of find.
func (a *analysis) findExec(v *invocation) error {
	found := arg{quoted: true, claimed: findsOnlyFiles(v.all[:len(v.all)-len(v.args)])}
	var command []arg
	for len(v.args) > 0 {
		switch x := v.next(); {
		case x.text == ";":
			return a.wrapped(command)
		case x.text == "+" && len(command) > 0 && command[len(command)-1] == found:
			// Four paths stand for any number: an option takes at most two, and if a program
			// of the table takes two operands, it takes more.
			return a.wrapped(append(command, found, found, found))
		case x.text == "+": // it ends the command in BusyBox, but is an argument in GNU and BSD
			return errors.New("a + in find -exec must follow {}")
		case x.text == "{}":
			command = append(command, found)
		case !x.known || strings.Contains(x.text, "{}"):
			return errors.New("the command of find -exec is not known before it runs")
		default:
			command = append(command, x)
		}
	}
	return errors.New("the command of find -exec has no end")
}

// These match arguments of find, each followed by a zero byte: a test with its value, and a list
// of tests that must all hold, which can have alternatives in parentheses.
const (
	findTest  = `((!|-not)\0)?-(i?name|i?path|type|(min|max)depth|size|mtime|mmin)\0[^\0]+\0`
	findTests = `(` + findTest + `|\(\0(` + findTest + `|-o\0)+\)\0)*`
)

var findFiles = regexp.MustCompile(
	`^([\w./][^\0]*\0)*` + findTests + `-type\0f\0` + findTests + `-exec\0$`)

// findsOnlyFiles reports whether the arguments up to -exec leave out links, which the command
// would follow to anywhere.
func findsOnlyFiles(args []arg) bool {
	var text strings.Builder
	for _, x := range args {
		text.WriteString(x.text + "\x00")
	}
	return findFiles.MatchString(text.String())
}
