package shell

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// ownVariable matches the names that neither bash nor the programs of the table give a meaning to.
var ownVariable = regexp.MustCompile(`^[a-z_][a-z0-9_]*$`)

// bashVariable matches the names that bash sets or obeys, also if they are not exported.
var bashVariable = regexp.MustCompile(`^(BASH|COMP|EPOCH|FUNC|GLOB|HIST|KEYWAVE|LANG|LC_|MAIL|` +
	`POSIX|PROMPT|READLINE|SHELL|TERM|TEXTDOMAIN)|^(CDPATH|CHILD_MAX|COLUMNS|COPROC|DIRSTACK|ENV|` +
	`E?UID|EXECIGNORE|GROUPS|HOME|HOST(FILE|NAME|TYPE)|IFS|IGNOREEOF|LINENO|LINES|MACHTYPE|` +
	`MAPFILE|(OLD)?PWD|OPT(ARG|ERR|IND)|OSTYPE|PATH|PIPESTATUS|PPID|PS[0-4]|REPLY|S?RANDOM|` +
	`SECONDS|SHLVL|TIMEFORMAT|TMOUT|TMPDIR|TZ)$`)

// isOwn reports whether a variable means something only to the command that sets it. Programs do
// not see one that the environment lacks, because bash does not export it.
func isOwn(name string) bool {
	exported := func(entry string) bool { return strings.HasPrefix(entry, name+"=") }
	_, inherited := os.LookupEnv(name) // on Windows in any letter case, which bash changes for some
	return ownVariable.MatchString(name) || syntax.ValidName(name) && !inherited &&
		!bashVariable.MatchString(name) && !slices.ContainsFunc(environment(), exported)
}

// assign sets a variable. An empty value is one that is not known.
func (a *analysis) assign(name, value string) error {
	a.rulesAreOff = true
	if !isOwn(name) {
		return fmt.Errorf("it sets %s, which can change what commands do", name)
	}
	delete(a.vars, name)
	isKnown := value != "" && len(value) <= maxLength // a loop can double it again and again
	if isKnown && name != "_" {                       // bash sets _ after each command
		a.vars[name] = value
	}
	return nil
}

// usesOwnAssignment reports whether the assignments of a simple command can change what other words
// mean.
func usesOwnAssignment(s *syntax.Stmt) bool {
	c, ok := s.Cmd.(*syntax.CallExpr)
	if !ok {
		return false
	}
	if len(c.Args) == 0 { // bash then assigns before it expands a redirection
		return slices.ContainsFunc(s.Redirs, func(r *syntax.Redirect) bool { return !isLiteral(r.Word) })
	}
	at := slices.IndexFunc(c.Assigns, func(set *syntax.Assign) bool { return set.Name.Value == "IFS" })
	if at < 0 {
		return false
	}
	// IFS applies to the later assignments, and in bash 3.2 to the redirections. Before some other
	// builtins than read, it even stays set if the environment has POSIXLY_CORRECT.
	expands := func(set *syntax.Assign) bool { return set.Value != nil && !isLiteral(set.Value) }
	isOnlyForRead := c.Args[0].Lit() == "read" && !slices.ContainsFunc(c.Assigns[at+1:], expands)
	return !isOnlyForRead || (mayHaveBash3 && hasUnquotedVariable(s))
}

func hasUnquotedVariable(s *syntax.Stmt) bool {
	for n := range syntax.Preorder(s) {
		w, isWord := n.(*syntax.Word)
		if isWord && slices.ContainsFunc(w.Parts, isVariable) {
			return true
		}
	}
	return false
}

func isVariable(part syntax.WordPart) bool {
	_, ok := part.(*syntax.ParamExp)
	return ok
}

// harmlessVariables can be set for a single command. An empty value stands for any.
var harmlessVariables = map[string]string{
	"LC_ALL": "", "LANG": "", "NO_COLOR": "", "TZ": "", "IFS": "", "GIT_PAGER": "cat", "PAGER": "cat", "GIT_OPTIONAL_LOCKS": "0",
}

func isHarmless(name, value string) bool {
	want, ok := harmlessVariables[name]
	return ok && (want == "" || want == value)
}
