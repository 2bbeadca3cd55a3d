package shell

import (
	"cmp"
	"errors"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// noRuleApplies ends the reason for a question about a program that a rule of [Allow] names.
// Without it, the person would look for a mistake in the rule.
const noRuleApplies = "; no rule applies to a command with a variable, a substitution, " +
	"or a redirection to or from a file"

// explainingRules follows a part of the command. If that leads to a question although a rule names
// the program, it adds why the rule is of no help.
func (a *analysis) explainingRules(name string, args []arg, follow func() error) error {
	if !a.rulesAreOff || !matches(a.allowed, name, args) {
		return follow()
	}
	earlierAsk := a.ask
	a.ask = ""
	err := follow()
	if a.ask != "" {
		a.ask = withNoRule(a.ask)
	}
	a.ask = cmp.Or(a.ask, earlierAsk)
	if err != nil {
		return errors.New(withNoRule(err.Error()))
	}
	return nil
}

// withNoRule adds noRuleApplies only once, although rules can name a wrapper and its command.
func withNoRule(reason string) string {
	return strings.TrimSuffix(reason, noRuleApplies) + noRuleApplies
}

// asWritten returns the program and the arguments of a simple command, as far as they are bare
// words. The analysis can end at a redirection or an assignment, before it has expanded them.
func asWritten(cmd syntax.Command) (name string, args []arg) {
	c, isSimple := cmd.(*syntax.CallExpr)
	if !isSimple || len(c.Args) == 0 {
		return "", nil
	}
	for _, w := range c.Args[1:] {
		args = append(args, arg{text: w.Lit(), known: true})
	}
	return programName(c.Args[0].Lit()), args
}
