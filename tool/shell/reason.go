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

// explainingRules follows a part of the command. If that leads to a question although the part has a
// rule, it adds why the rule is of no help.
func (a *analysis) explainingRules(hasRule func() bool, follow func() error) error {
	earlierAsk := a.ask
	a.ask = ""
	err := follow()
	isRuleOff := func() bool { return a.rulesAreOff && len(a.allowed) > 0 && hasRule() }
	if a.ask != "" && isRuleOff() {
		a.ask = withNoRule(a.ask)
	}
	a.ask = cmp.Or(a.ask, earlierAsk)
	if err != nil && isRuleOff() {
		return errors.New(withNoRule(err.Error()))
	}
	return err
}

// withNoRule adds noRuleApplies only once, although the parts of a command are nested.
func withNoRule(reason string) string {
	return strings.TrimSuffix(reason, noRuleApplies) + noRuleApplies
}

// spellsRule reports whether the assignments and redirections of a statement are for a program that
// a rule names. It goes by the text, because the analysis can end before it has expanded the words.
func (a *analysis) spellsRule(s *syntax.Stmt) bool {
	_, isSimple := s.Cmd.(*syntax.CallExpr)
	if !isSimple && len(s.Redirs) == 0 {
		return false
	}
	for n := range syntax.Preorder(s) {
		c, isCall := n.(*syntax.CallExpr)
		if isCall && a.wordsSpellRule(c.Args) {
			return true
		}
	}
	return false
}

// wordsSpellRule looks for a rule at the start of the words, or anywhere after a wrapper's name.
func (a *analysis) wordsSpellRule(words []*syntax.Word) bool {
	args := make([]arg, len(words))
	for i, w := range words {
		args[i] = arg{text: w.Lit(), known: true}
	}
	for i, x := range args {
		if matches(a.allowed, programName(x.text), args[i+1:]) {
			return true
		}
		_, isWrapped := wrappers[programName(args[0].text)]
		if !isWrapped {
			break
		}
	}
	return false
}
