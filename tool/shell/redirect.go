package shell

import (
	"errors"
	"fmt"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// redirect follows a redirection.
func (a *analysis) redirect(r *syntax.Redirect) error {
	// Before the operator, {x} sets a variable, and a very large number is an argument.
	if r.N != nil && !isDescriptor(r.N.Value) {
		return a.notFollowed(r)
	}
	if r.Op == syntax.WordHdoc {
		_, err := a.inspect(r.Word)
		return err
	}
	args, err := a.words([]*syntax.Word{r.Word})
	switch {
	case err != nil:
		return err
	case len(args) != 1 || !args[0].known:
		return errors.New("the file of a redirection is not known before it runs")
	}
	a.relyOn(args[0])
	to := args[0].text
	whole, err := a.value(r.Word)
	if err != nil {
		return a.notFollowed(r)
	}
	// With POSIXLY_CORRECT, bash neither splits nor matches the word, so an input is checked under
	// both names. POSIX has no braces, and does not say what becomes of a word with them.
	if whole != to {
		if r.Op != syntax.RdrIn || strings.Contains(whole, "{") {
			return a.notFollowed(r)
		}
		if err := a.readInput(whole); err != nil {
			return err
		}
	}
	switch r.Op {
	case syntax.RdrIn:
		return a.readInput(to)
	case syntax.RdrOut, syntax.AppOut, syntax.RdrClob, syntax.RdrAll, syntax.AppAll:
		if to == "/dev/null" {
			return nil
		}
	case syntax.DplOut, syntax.DplIn:
		closesErrors := r.N != nil && r.N.Value == "2" && r.Word.Lit() == "-"
		if closesErrors || isDescriptor(to) {
			return nil
		}
		if strings.HasPrefix(to, "-") { // see canFail
			return a.notFollowed(r)
		}
	}
	return fmt.Errorf("it writes %s", to)
}

// readInput claims the file that a redirection opens for reading.
func (a *analysis) readInput(name string) error {
	if strings.HasPrefix(name, "/dev/tcp") || strings.HasPrefix(name, "/dev/udp") {
		return errors.New("it opens a connection")
	}
	return a.readEntries(arg{text: name, known: true}) // diff can open a directory again, as /dev/stdin
}

// canFail reports whether a redirection can fail. 2>&1 cannot, because a command that closes its
// standard output is not followed.
func canFail(r *syntax.Redirect) bool {
	copiesOutput := r.Op == syntax.DplOut && r.Word.Lit() == "1"
	return !copiesOutput && r.Word.Lit() != "/dev/null"
}

func isDescriptor(s string) bool { return len(s) == 1 && isNumber(s) }
