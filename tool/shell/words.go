package shell

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// An arg is an argument of a program, as far as it is known before the command runs.
type arg struct {
	text   string
	known  bool
	option bool // it is not known, and can be an option or several arguments
	quoted bool // it is one argument, whatever its value is

	pattern bool // it comes from a pattern, which can match other names after an earlier call
	dash    bool // such a name can be an option
	claimed bool // it is not known, but is a file that the command has claimed

	mayBeValue bool // it looks like an option, but follows one that only a rule covers
}

func allKnown(args []arg) bool {
	return !slices.ContainsFunc(args, func(x arg) bool { return !x.known })
}

// words returns the arguments that words become.
func (a *analysis) words(words []*syntax.Word) (args []arg, err error) {
	for _, w := range words {
		known, err := a.inspect(w)
		if err != nil {
			return nil, err
		}
		quoted := isQuoted(w)
		if !known {
			if !quoted && a.canBePattern(w) { // the value can be a pattern, which bash compares with any directory
				if err := a.read(arg{}); err != nil {
					return nil, err
				}
			}
			args = append(args, arg{option: !quoted || !startsPlainly(w), quoted: quoted})
			continue
		}
		predicted, err := a.arguments(w)
		if err != nil {
			return nil, err
		}
		args = append(args, predicted...)
	}
	return args, nil
}

// canBePattern reports whether a word that is not known can have a wildcard. Words such as exit=$?
// cannot.
func (a *analysis) canBePattern(w *syntax.Word) bool {
	rest := slices.DeleteFunc(slices.Clone(w.Parts), func(part syntax.WordPart) bool {
		p, ok := part.(*syntax.ParamExp)
		return ok && a.hasNoWildcard(p)
	})
	return !isQuoted(&syntax.Word{Parts: rest})
}

// hasNoWildcard reports whether an expansion is a number that bash sets, or a part of a known value
// without wildcards.
func (a *analysis) hasNoWildcard(p *syntax.ParamExp) bool {
	if p.Exp == nil {
		isStatus := slices.Contains([]string{"?", "#", "$", "PIPESTATUS"}, p.Param.Value)
		return p.Repl == nil && (isStatus || p.Length)
	}
	value, isSet := a.vars[p.Param.Value]
	cuts := strings.ContainsAny(p.Exp.Op.String(), "#%")
	return isSet && cuts && !strings.ContainsAny(value, `*?[\`)
}

// isList reports whether a quoted text contains an expansion that can become any number of arguments, or none.
func isList(p *syntax.DblQuoted) (found bool) {
	syntax.Walk(p, func(n syntax.Node) bool {
		if p, ok := n.(*syntax.ParamExp); ok {
			found = found || p.Param.Value == "@" || p.Index != nil
		}
		return true
	})
	return found
}

// isQuoted reports whether a word becomes one argument, whatever the values in it are.
func isQuoted(w *syntax.Word) bool {
	return !slices.ContainsFunc(w.Parts, func(p syntax.WordPart) bool {
		switch p := p.(type) {
		case *syntax.Lit:
			return strings.ContainsAny(p.Value, "{*?[")
		case *syntax.SglQuoted:
			return false
		case *syntax.DblQuoted:
			return isList(p)
		}
		return true
	})
}

// startsPlainly reports whether a word begins with a text that no option begins with.
func startsPlainly(w *syntax.Word) bool {
	part := w.Parts[0]
	if quoted, ok := part.(*syntax.DblQuoted); ok && len(quoted.Parts) > 0 {
		part = quoted.Parts[0]
	}
	text, ok := part.(*syntax.Lit)
	return ok && plainStart.MatchString(text.Value)
}

var plainStart = regexp.MustCompile(`^[A-Za-z0-9_./]`)

// inspect follows the commands in a word. It reports whether its value is known.
func (a *analysis) inspect(w *syntax.Word) (known bool, err error) {
	braces := strings.Count(bareParts(w), "{")
	if braces > maxBraces {
		return false, a.notFollowed(w)
	}
	if mayHaveBash3 && a.exposesBraces(w) {
		return false, fmt.Errorf("the bash of macOS can misread the braces in %s", cite(a.source(w)))
	}
	known = true
	syntax.Walk(w, func(n syntax.Node) bool {
		if err != nil {
			return false
		}
		switch n := n.(type) {
		case nil, *syntax.Word, *syntax.Lit, *syntax.SglQuoted, *syntax.DblQuoted:
			return true
		case *syntax.ParamExp:
			isKnown := a.inspectVariable(n)
			// Bash inserts alternatives before it looks for names, so that $x{1,2} is $x1 and $x2.
			canBeAnother := n.Short && braces > 0
			known = known && isKnown && !canBeAnother
			return false
		case *syntax.CmdSubst:
			known, err = false, a.substitution(n.Stmts)
			return false
		case *syntax.ProcSubst:
			if n.Op == syntax.CmdIn {
				known, err = false, a.substitution(n.Stmts)
				return false
			}
		}
		err = a.notFollowed(n)
		return false
	})
	return known, err
}

// mayHaveBash3 says whether the system comes with bash 3.2. Elsewhere, its faults are no reason to
// ask about commands such as "$(grep -E "a{2,3}" b)".
var mayHaveBash3 = runtime.GOOS == "darwin"

// exposesBraces reports whether bash 3.2 can expand braces that belong to a command within a word.
// It looks for them inside <(…) too, and takes the second quote of "$(cat "{a,b}")" for the end of
// the first.
func (a *analysis) exposesBraces(w *syntax.Word) bool {
	hasCommand := slices.ContainsFunc(w.Parts, func(part syntax.WordPart) bool {
		_, isProcess := part.(*syntax.ProcSubst)
		_, isQuoted := part.(*syntax.DblQuoted)
		return isProcess || (isQuoted && strings.Contains(a.source(part), "$("))
	})
	return hasCommand && braceList.MatchString(hidesBraces.ReplaceAllString(a.source(w), ""))
}

var (
	// hidesBraces matches what that bash takes for quoted text or a variable.
	hidesBraces = regexp.MustCompile(`(?s)\\.|'[^']*'|"(\\.|[^"\\])*"|\$\{\w+\}`)
	braceList   = regexp.MustCompile(`(?s)\{.*(,|\.\.).*\}`)
)

// inspectVariable follows the use of a variable, and reports whether it inserts a known value.
// Only a whole value counts, because what bash cuts from one depends on its version and locale.
func (a *analysis) inspectVariable(p *syntax.ParamExp) (known bool) {
	name := p.Param.Value
	_, isSet := a.vars[name]
	if !isSet && isInherited(name) && !slices.Contains(harmless, name) {
		a.ask = "it reads $" + name + ", and the environment can contain keys"
	}
	isWhole := p.Exp == nil && p.Repl == nil && p.Index == nil && !p.Length
	return isSet && isWhole
}

// isInherited reports whether a variable can come from the environment, as http_proxy can too.
func isInherited(name string) bool {
	return name != strings.ToLower(name) || name != "_" && os.Getenv(name) != ""
}

// harmless lists inherited variables, and some that bash sets, whose values are not secret.
var harmless = []string{"HOME", "LANG", "OLDPWD", "PATH", "PIPESTATUS", "PWD", "RANDOM", "SHELL", "TMPDIR", "USER"}
