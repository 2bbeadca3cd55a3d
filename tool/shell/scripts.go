package shell

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// check returns an error if an argument is a program that may do more than read.
func (v *invocation) check(x arg) error {
	ok := true
	switch v.text {
	case "SED":
		ok = x.known && sedOnlyEdits(x.text, v.underRule)
	case "AWK":
		script := x.text
		if v.underRule {
			script = withoutConditions(script)
		}
		ok = x.known && !awkCanWrite.MatchString(script)
	case "JQ":
		ok = x.known && !jqCanImport.MatchString(x.text)
	case "PRINTF":
		ok = x.known && !printfCanSet.MatchString(x.text)
	case "SETTING": // without a dot it can be a command, such as edit
		isLast := slices.Index(v.all, x) == len(v.all)-1 // even an option behind it is a new value
		ok = strings.Contains(x.text, ".") && isLast
	case "FORMAT":
		ok = strings.HasPrefix(x.text, "+")
	}
	if !ok {
		return fmt.Errorf("%s is not known to only read with %q", v.name, x.text)
	}
	return nil
}

// awkCanWrite matches what every awk program contains that writes files, runs programs, or reads files that are not in its
// arguments, or the environment.
var awkCanWrite = regexp.MustCompile(`>([^=]|$)|[|@]|system|getline|ARG|ENVIRON|SYMTAB`)

// withoutConditions replaces the operators of an awk program that only look like redirections:
// "||", and ">" before the first print.
func withoutConditions(script string) string {
	script = strings.ReplaceAll(script, "\\\n", "")
	before, after, _ := strings.Cut(strings.ReplaceAll(script, "||", " "), "print")
	return strings.ReplaceAll(before, ">", " ") + " " + after
}

var (
	jqCanImport  = regexp.MustCompile(`\b(import|include|modulemeta)\b|(^|[^.\w])env\b|ENV`) // files from anywhere, or the environment
	printfCanSet = regexp.MustCompile(`%[^%a-zA-Z\\]*[hjlLqtz]*n`)                           // a variable, also PATH
)

var (
	sedAddress = regexp.MustCompile(`^[0-9$,~+! \t]+`)
	sedCommand = regexp.MustCompile(`^[pPdDnNgGhHxlqQ=][ \t]*[0-9]*[ \t]*([;}\n]|$)`)
	sedFlags   = regexp.MustCompile(`^[gpiImM0-9]*[ \t]*([;}\n]|$)`)
	sedAddText = regexp.MustCompile(`(?s)^[aic](\\.|[^\\\n])+\n?$`)
	sedSet     = regexp.MustCompile(`^\[\^?(` + sedBrackets + `|\]?` + sedMembers + `)\]`)
)

const (
	sedClass   = `\[:[a-z]+:\]`
	sedMembers = `([^]\\[]|` + sedClass + `)*`

	// sedBrackets matches the members of a set such as [][(){}]. Before ":", "." or "=", its "[" would
	// not be a member, but begin a class, and sed would look further for the end of the set.
	sedBrackets = `\]\[(([^]\\[:.=]|` + sedClass + `)` + sedMembers + `)?`
)

// sedDelimiters are those that all versions of sed treat alike.
const sedDelimiters = `/|#,:;@!%~=_+-&?.*"'`

// sedOnlyEdits reports whether a sed script neither reads or writes other files nor runs commands. It does not know all of
// sed. With addsText, its last command may be a, i or c.
func sedOnlyEdits(script string, addsText bool) bool {
	for s, ok := script, true; ; {
		if s = strings.TrimLeft(s, "; \t\n{}"); s == "" {
			return true
		}
		for { // addresses
			s = s[len(sedAddress.FindString(s)):]
			if s == "" || s[0] != '/' {
				break
			}
			if s, ok = afterDelimiter(s[1:], '/', true); !ok {
				return false
			}
			s = strings.TrimLeft(s, "I")
		}
		if strings.HasPrefix(s, "{") {
			continue
		}
		if addsText && sedAddText.MatchString(s) {
			return true
		}
		end := sedCommand
		if s != "" && (s[0] == 's' || s[0] == 'y') && len(s) > 2 {
			if s, ok = afterOperands(s); !ok {
				return false
			}
			end = sedFlags
		}
		if !end.MatchString(s) {
			return false
		}
		s = s[len(end.FindString(s)):]
	}
}

// afterOperands returns what follows the two operands of a command s or y.
func afterOperands(command string) (rest string, ok bool) {
	isRegexp, delimiter := command[0] == 's', command[1]
	if strings.IndexByte(sedDelimiters, delimiter) < 0 {
		return "", false
	}
	rest, ok = afterDelimiter(command[2:], delimiter, isRegexp)
	if !ok {
		return "", false
	}
	rest, ok = afterDelimiter(rest, delimiter, false)
	operands := strings.TrimSuffix(command, rest)
	if !isRegexp && strings.Contains(operands, "[") { // BusyBox sees a set in y too
		return "", false
	}
	return rest, ok
}

// afterDelimiter returns what follows the next delimiter in a sed script.
func afterDelimiter(s string, delimiter byte, isRegexp bool) (rest string, ok bool) {
	for s != "" {
		skip := 1
		switch {
		case s[0] == delimiter:
			return s[1:], true
		case strings.HasPrefix(s, `\c`): // in GNU sed 4.10, it also takes a delimiter that follows it
			return "", false
		case s[0] == '\\':
			skip = 2
		case isRegexp && s[0] == '[':
			set := sedSet.FindString(s)
			if !endsAlike(set, delimiter) {
				return "", false
			}
			skip = len(set)
		}
		s = s[min(skip, len(s)):]
	}
	return "", false
}

// endsAlike reports whether all versions of sed find the same delimiter after a match of sedSet.
func endsAlike(set string, delimiter byte) bool {
	if set == "" || set == "[]" || set == "[^]" { // a "]" at the start is a member, not the end
		return false
	}
	_, afterBracket, _ := strings.Cut(set, "]") // BusyBox ends a set with its first class
	return strings.IndexByte(afterBracket, delimiter) < 0
}
