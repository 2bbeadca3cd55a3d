package shell

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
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
			if !quoted && !isStatus(w) { // the value can be a pattern, which bash compares with any directory
				if err := a.read(arg{}); err != nil {
					return nil, err
				}
			}
			args = append(args, arg{option: !quoted || !startsPlainly(w), quoted: quoted})
			continue
		}
		if text, err := expand.Literal(a.config(), w); err != nil || !quoted && oddSet.MatchString(text) {
			return nil, cmp.Or(err, a.notFollowed(w))
		}
		steps := a.steps
		fields, err := expand.Fields(a.config(), w)
		pattern := a.steps > steps // a directory was listed
		if pattern && err == nil {
			fields, err = bashMatches(w, fields)
		}
		dash := pattern && !(startsPlainly(w) && isLiteral(w))
		if err = cmp.Or(err, a.count(len(fields))); err != nil {
			return nil, err
		}
		for _, text := range fields {
			args = append(args, arg{text: text, known: true, pattern: pattern, dash: dash})
		}
	}
	return args, nil
}

// oddSet matches patterns that bash and the parser treat differently.
var oddSet = regexp.MustCompile(`\[[^]]*\[`)

// isStatus reports whether a word has only numbers that bash sets and plain text, as in exit=$?.
func isStatus(w *syntax.Word) bool {
	rest := slices.DeleteFunc(slices.Clone(w.Parts), func(part syntax.WordPart) bool {
		p, ok := part.(*syntax.ParamExp)
		return ok && p.Exp == nil && p.Repl == nil &&
			slices.Contains([]string{"?", "#", "$", "PIPESTATUS"}, p.Param.Value)
	})
	return isQuoted(&syntax.Word{Parts: rest})
}

// isList reports whether a quoted text contains an expansion that can become any number of arguments, or none.
func isList(p *syntax.DblQuoted) (found bool) {
	syntax.Walk(p, func(n syntax.Node) bool {
		if p, ok := n.(*syntax.ParamExp); ok && p.Param != nil {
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
	known = true
	syntax.Walk(w, func(n syntax.Node) bool {
		if err != nil {
			return false
		}
		switch n := n.(type) {
		case nil, *syntax.SglQuoted, *syntax.DblQuoted:
			return true
		case *syntax.Word:
			if !hasOddTilde(n) {
				return true
			}
		case *syntax.Lit:
			if strings.Count(n.Value, "{") <= maxBraces {
				return true
			}
		case *syntax.ParamExp:
			if !isPlain(n) {
				err = a.notFollowed(n)
				return false
			}
			if name := n.Param.Value; isInherited(name) && a.vars[name] == "" && !slices.Contains(harmless, name) {
				a.ask = "it reads $" + name + ", and the environment can contain keys"
			}
			if _, ok := a.vars[n.Param.Value]; !ok || n.Index != nil || n.Short && hasBraces(w) || !hasPlainOperand(n) {
				known = false
			}
			return true
		case *syntax.CmdSubst:
			if known = false; !n.TempFile && !n.ReplyVar {
				err = a.subshell(n.Stmts...)
				return false
			}
		case *syntax.ProcSubst:
			if known = false; n.Op == syntax.CmdIn {
				err = a.subshell(n.Stmts...)
				return false
			}
		}
		err = a.notFollowed(n)
		return false
	})
	return known, err
}

// isInherited reports whether a variable can come from the environment, as http_proxy can too.
func isInherited(name string) bool {
	return name != strings.ToLower(name) || name != "_" && os.Getenv(name) != ""
}

// hasPlainOperand reports whether bash and the parser agree on what follows the operator of an
// expansion. Nothing may follow it, as in ${HOME:-}.
func hasPlainOperand(p *syntax.ParamExp) bool {
	if p.Repl != nil { // only bash gives a meaning to #, % and &
		from, to := p.Repl.Orig, p.Repl.With
		return from != nil && plainText.MatchString(from.Lit()) && (to == nil || plainText.MatchString(to.Lit()))
	}
	return p.Exp == nil || p.Exp.Word == nil || plainPattern.MatchString(p.Exp.Word.Lit())
}

var plainText = regexp.MustCompile(`^[\w.-]+$`)

// harmless lists inherited variables, and some that bash sets, whose values are not secret.
var harmless = []string{"HOME", "LANG", "OLDPWD", "PATH", "PIPESTATUS", "PWD", "RANDOM", "SHELL", "TMPDIR", "USER"}

// plainPattern matches what bash and the parser remove from a value in the same way.
var plainPattern = regexp.MustCompile(`^[\w./:,=*?-]+$`)

// hasBraces reports whether a word can have alternatives. Bash inserts them before it looks for the names of variables, so that
// $x{1,2} is $x1 and $x2.
func hasBraces(w *syntax.Word) bool {
	return slices.ContainsFunc(w.Parts, func(p syntax.WordPart) bool {
		text, ok := p.(*syntax.Lit)
		return ok && strings.Contains(text.Value, "{")
	})
}

// hasOddTilde reports whether bash, but not the parser, can replace a tilde by a directory.
func hasOddTilde(w *syntax.Word) bool {
	for i, p := range w.Parts {
		text, ok := p.(*syntax.Lit)
		if ok && (strings.Contains(text.Value, "=~") || strings.Contains(text.Value, ":~") || i == 0 && strings.HasPrefix(text.Value, "~:")) {
			return true
		}
	}
	return false
}

// isPlain reports whether an expansion only inserts a value, or a part of it. Others set variables, or run commands that the
// value contains. So does an index that is not a number.
func isPlain(p *syntax.ParamExp) bool {
	if p.Param == nil || p.Excl || p.Width || p.IsSet || p.Slice != nil || p.Names != 0 || p.Flags != nil || len(p.Modifiers) > 0 {
		return false
	}
	if p.Index != nil {
		if w, ok := p.Index.(*syntax.Word); !ok || !isNumber(w.Lit()) && w.Lit() != "@" {
			return false
		}
	}
	if p.Exp == nil {
		return true
	}
	switch p.Exp.Op {
	case syntax.AlternateUnset, syntax.AlternateUnsetOrNull, syntax.DefaultUnset, syntax.DefaultUnsetOrNull,
		syntax.RemSmallPrefix, syntax.RemLargePrefix, syntax.RemSmallSuffix, syntax.RemLargeSuffix:
		return true
	}
	return false
}

// config expands words as bash does at this point. It claims the directories that a pattern is compared with.
func (a *analysis) config() *expand.Config {
	return &expand.Config{
		Env: expand.FuncEnviron(func(name string) string { return a.vars[name] }),
		ReadDir2: func(dir string) ([]os.DirEntry, error) {
			if err := cmp.Or(a.count(1), a.read(arg{text: dir, known: true})); err != nil {
				return nil, err
			}
			return readDir(dir)
		},
	}
}
