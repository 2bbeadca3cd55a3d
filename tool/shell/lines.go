package shell

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Even a valid substitution can be a syntax error to bash 5.2, which runs its own rendering of the
// text. The command then resumes at its next line, so a cd or an assignment in between is lost.
// Nobody knows all texts that fail in this way, so the analysis expects it of any substitution.

// lines follows the statements at the top of a command. To bash, a statement that spans several
// lines, such as a loop, is a part of one line.
func (a *analysis) lines(stmts []*syntax.Stmt) error {
	for i, s := range stmts {
		if a.ifSkipped != nil && a.lineEndsBetween(stmts[i-1], s) {
			a.scope = common(a.scope, *a.ifSkipped)
			a.ifSkipped = nil
		}
		if err := a.stmt(s); err != nil {
			return err
		}
	}
	return nil
}

func (a *analysis) lineEndsBetween(s, next *syntax.Stmt) bool {
	if !s.Semicolon.IsValid() {
		return true
	}
	between := a.command[s.Semicolon.Offset():next.Pos().Offset()]
	continued := strings.Count(between, "\\\n") // checkForms refuses a comment that ends like this
	return strings.Count(between, "\n") > continued
}

// substitution follows the commands of $(…) or <(…).
func (a *analysis) substitution(stmts []*syntax.Stmt) error {
	// One scope stands for all substitutions of the line, because a loop can have thousands.
	earlier := a.scope
	if a.ifSkipped != nil {
		earlier = *a.ifSkipped
	}
	a.ifSkipped = new(common(earlier, a.scope))

	if len(stmts) == 0 { // an empty one must cost a step too, because the scope was copied
		return a.count(1)
	}
	return a.subshell(stmts...)
}
