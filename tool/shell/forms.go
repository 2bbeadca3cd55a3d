package shell

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// The parser is not bash, and on unusual text the two disagree, even about what is a command and
// what is quoted. So the analysis follows only commands that are made of the forms in this file.
// Their scanner does not use the parser, because it would inherit the parser's mistakes.

// A place is a set of the surroundings in which text can stand.
type place int

const (
	topLevel     place = 1 << iota
	substitution       // within $(…) or <(…)
	doubleQuotes

	unquoted = topLevel | substitution
	anywhere = unquoted | doubleQuotes
)

// A form is a kind of text that the parser and all versions of bash read alike.
type form struct {
	name    string
	example string
	where   place
	pattern string // matches the form
	next    string // matches what must follow it, if that matters
}

const (
	variableName = `([A-Za-z_]\w*|\d)`
	operand      = `[\w ./:,=*?-]*`
	rangeEnd     = `(0|[1-9]\d*)` // only bash 4 and later keep leading zeros
	backquote    = "`"
)

// forms lists all that is trusted. At each point of a command, the first form that fits counts.
var forms = []form{
	{"comment", ` # it's a note`, topLevel, `[ \t\n;]#([^\n]*[^\\\n])?`, `\n`},
	// Before version 5.2, bash looks for the end of a substitution without really parsing it.
	{"comment of words", ` # a note`, substitution, `[ \t\n;]#[\pL\w \t.,:/*?!=+-]*`, `\n`},
	{"continued line", " \\\n", anywhere, `[ \t]\\\n`, `[\s\S]`}, // not at the end of the command
	{"line with only a backslash", "\n\\", anywhere, `\n\\`, `\n[\s\S]`},
	{"start of a block", `{`, unquoted, `\{`, `[ \t\n]`},
	{"end of a block", ` }`, unquoted, `[ \t\n;]\}`, `[ \t\n;&|<>)]`},
	{"white space", ` `, anywhere, `[ \t\n]`, ``},

	{"word", `src/*.go`, unquoted, `[^ \t\n;&|<>(){}\\'"$` + backquote + `#]` +
		`[^ \t\n;&|<>(){}\\'"$` + backquote + `]*`, ``},
	{"escaped character", `\;`, anywhere, `\\[^ \t\n]`, ``},
	{"escaped space", `\ `, anywhere, `\\[ \t]`, `[^{]`}, // bash ignores the "{" of "\ {}"

	{"single quotes", `'a $b'`, unquoted, `'[^']*'`, ``},
	{"quotes with escapes", `$'a\t\xef'`, unquoted, `\$'([^\\']|\\([nrte]|033|x1[bB]|x[89a-fA-F][[:xdigit:]]))*'`, ``},
	{"double quote", `"`, anywhere, `"`, ``},
	{"text in double quotes", `it's(1)`, doubleQuotes, `[^ \t\n\\"$` + backquote + `]+`, ``},

	{"variable", `$f`, anywhere, `\$(` + variableName + `|[?#@*])`, ``},
	{"variable in braces", `${f}`, anywhere, `\$\{` + variableName + `(\[[0-9@]\])?\}`, ``},
	// An expansion that fails, as ${#f[0]} and ${f/} can, makes bash skip the rest of its line.
	{"length of a variable", `${#f}`, anywhere, `\$\{#` + variableName + `\}`, ``},
	{"variable with a default", `${f:-a.txt}`, anywhere, `\$\{` + variableName + `:?[-+]` + operand + `\}`, ``},
	{"part of a variable", `${f%.go}`, anywhere, `\$\{` + variableName + `(##?|%%?)` + operand + `\}`, ``},
	{"variable with a replacement", `${f/a/b}`, anywhere, `\$\{` + variableName + `//?[\w .:,=*?-]` + operand + `\}`, ``},
	{"lone $ or $$", `$`, anywhere, `\$\$?`, `[ \t\n;|)\]\\/.,:]`},
	{"lone $ or $$ in double quotes", `$`, doubleQuotes, `\$\$?`, `["'+=^%<>&]`},

	{"simple braces", `{a,b.go}`, unquoted, `\{(\.?[\pL\w/,*?@:=+-])*\.?\}`, ``},
	{"range", `{1..10}`, unquoted, `\{(` + rangeEnd + `\.\.` + rangeEnd + `|[a-z]\.\.[a-z]|[A-Z]\.\.[A-Z])\}`, ``},

	// Two opening parentheses would begin arithmetic, and two "<" a here-document.
	{"start of a substitution", `$(`, anywhere, `\$\(`, `[^(]`},
	{"start of a process substitution", `<(`, unquoted, `[<>]\(`, `[^(]`},
	{"start of a subshell", `(`, unquoted, `\(`, `[^(]`},
	{"input", `<`, unquoted, `<<<|<`, `[^<]`},
	{"other operator", `|`, unquoted, `[;&|>)]`, ``},
}

// formPatterns has a pattern for each of the forms. Its first group is the form itself.
var formPatterns = compileForms()

func compileForms() (patterns []*regexp.Regexp) {
	for _, f := range forms {
		patterns = append(patterns, regexp.MustCompile(`^(`+f.pattern+`)`+f.next))
	}
	return patterns
}

// checkForms returns an error unless a command consists of trusted forms.
func checkForms(command string) error {
	// The parser drops some of these, and bash uses others as its own marks for quoted text.
	if at := strings.IndexFunc(command, isControl); at >= 0 {
		return fmt.Errorf("it has the control character %q, which is not analyzed", command[at])
	}
	open := []place{topLevel}
	rest := "\n" + command + "\n" // so that its ends are like those of any line
	for rest != "" {
		here := open[len(open)-1]
		text := nextForm(rest, here)
		if text == "" {
			return untrusted(command, rest)
		}
		open = placesAfter(text, open)
		rest = rest[len(text):]
	}
	return nil
}

func isControl(r rune) bool {
	return r <= unicode.MaxASCII && unicode.IsControl(r) && r != '\t' && r != '\n'
}

// nextForm returns the form with which a text begins, or "" if there is none.
func nextForm(text string, here place) string {
	for i, f := range forms {
		if f.where&here == 0 {
			continue
		}
		match := formPatterns[i].FindStringSubmatch(text)
		if match != nil {
			return match[1]
		}
	}
	return ""
}

// placesAfter returns the places that are open after a form, with the innermost one last.
func placesAfter(text string, open []place) []place {
	outer, here := open[:len(open)-1], open[len(open)-1]
	switch {
	case text == "$(":
		return append(open, substitution)
	case here == doubleQuotes && text == `"`:
		return outer
	case here == doubleQuotes:
		return open
	case text == `"`:
		return append(open, doubleQuotes)
	case text == "<(", text == ">(":
		return append(open, substitution)
	case text == "(":
		return append(open, here)
	case text == ")" && len(outer) > 0: // one without a partner belongs to case, which is not followed
		return outer
	}
	return open
}

// untrusted tells a person about the rest of a command, which begins with no trusted form.
func untrusted(command, rest string) error {
	begins := func(starts ...string) bool {
		return slices.ContainsFunc(starts, func(s string) bool { return strings.HasPrefix(rest, s) })
	}
	part, _, _ := strings.Cut(rest, "\n")
	kind := "unusual text"
	switch {
	case begins("<<"):
		kind = "a here-document"
	case begins(backquote):
		kind = "a command in backquotes"
	case begins("$((", "(("):
		kind = "arithmetic"
	case begins("\\\n"):
		kind = "a backslash that ends a word or the command"
		before := strings.TrimSuffix(command+"\n", rest) // nothing follows it that could show where it is
		part = before[strings.LastIndexAny(before, " \n")+1:] + part
	case begins("$", "#", "{", "}", `\`):
		kind = "an unusual use of " + rest[:1]
	}
	return fmt.Errorf("it has %s, which is not analyzed: %s", kind, cite(part))
}
