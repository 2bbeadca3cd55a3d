package shell

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// option follows an option, which can be several letters.
func (a *analysis) option(v *invocation, text string) error {
	if isNumber(text[1:]) && v.marks["-#"] {
		return nil
	}
	if v.name == "find" && text == "-exec" {
		return a.findExec(v)
	}
	name, value, attached := text, "", false
	letter := false
	switch {
	case v.marks["WORDS"]:
		name = "-" + text
	case strings.HasPrefix(text, "--"):
		name, value, attached = strings.Cut(text, "=")
	default:
		letter = true
		name, value = text[:2], text[2:]
		attached = value != ""
	}
	kind, ok := v.options[name]
	if !ok && v.underRule && v.ruleCovers(text) {
		if !attached {
			doubtFirst(v.args)
		}
		return nil
	}
	if !ok || letter && strings.HasPrefix(value, "-") || letter && attached && kind != "" && v.marks["APART"] {
		return fmt.Errorf("%s %s is not known to only read", v.name, text)
	}
	v.used = append(v.used, name)
	switch kind {
	case "=", "==", "@", "%":
		x, values := arg{text: value, known: true}, 1
		if kind == "==" {
			values = 2
		}
		for i := range values {
			if i > 0 || !attached {
				x = v.next()
				if err := a.separateValue(v, name, x); err != nil {
					return err
				}
			}
			if !x.known && v.takesFormat(name) { // see gitCanDoMore
				return fmt.Errorf("the format of %s is not known before it runs", v.name)
			}
			if v.printsLinkTarget(name, x) {
				a.claimRoot()
			}
			if !x.quoted {
				if err := a.open(v, x, false); err != nil {
					return err
				}
			}
		}
		switch kind {
		case "@":
			return a.readValue(v, x)
		case "%":
			v.given = true
			return v.check(x)
		}
		return nil
	case "+":
		return nil
	case "?":
		if !attached && len(v.args) > 0 && v.args[0].known && !strings.HasPrefix(v.args[0].text, "-") {
			v.next()
		}
		return nil
	case "!":
		v.given = true
	case ".":
		v.here = true
	case "&":
		a.claimRoot()
	case "*":
		v.here = true
		if err := a.read(arg{text: a.root.Name(), known: true}); err != nil {
			return err
		}
		a.ask = "it can follow links that lead out of the working directory"
	}
	if letter && attached {
		return a.option(v, "-"+value)
	}
	return nil
}

func (v *invocation) takesFormat(option string) bool {
	isGit := strings.HasPrefix(v.name, "git ")
	return option == "--format" || (isGit && (option == "--group" || option == "--sort"))
}

// targetType matches %Y in a format of find, also with a width. %TY is a year.
var targetType = regexp.MustCompile(`%[^a-zA-Z]*Y`)

// printsLinkTarget reports whether an option's value can make find look at what links lead to.
func (v *invocation) printsLinkTarget(option string, value arg) bool {
	isFormat := v.name == "find" && option == "--printf"
	return isFormat && (!value.known || targetType.MatchString(value.text))
}

// separateValue follows the argument after an option that takes a value.
func (a *analysis) separateValue(v *invocation, option string, x arg) error {
	if !v.surelyTakes(option, x) {
		return fmt.Errorf("%s may not take what follows %s as its value", v.name, option)
	}
	if v.doubtful {
		return a.coverFreed(v, x)
	}
	return nil
}

// surelyTakes reports whether every version of a program takes an argument as the value of the
// option before it.
func (v *invocation) surelyTakes(option string, x arg) bool {
	switch {
	case v.name == "grep" && option == "--context":
		return false // on BSD, it takes only a value that follows "="
	case option == "-e", option == "--regexp", option == "--sort" && v.name != "rg":
		return true // their values often begin with a dash
	case v.marks["PROJECT"], v.name == "unzip":
		// Git looks for its options in several passes, and ripgrep 13 and unzip can also take a
		// value for one more option.
		return !x.option && !strings.HasPrefix(x.text, "-")
	}
	return true
}

// doubtFirst marks the arguments after an option that only a rule covers. The table does not say
// whether that option takes a value, which matters if the next argument looks like an option.
func doubtFirst(args []arg) {
	if len(args) > 0 && strings.HasPrefix(args[0].text, "-") {
		args[0].mayBeValue = true
	}
}

// coverDoubt allows for the case that the next argument is marked, and is really a value.
func (a *analysis) coverDoubt(v *invocation, x arg, ended bool) error {
	v.doubtful = x.mayBeValue || (v.doubtful && ended)
	switch {
	case x.mayBeValue:
		return a.read(x) // a value can be a path
	case v.doubtful:
		return a.coverFreed(v, x)
	}
	return nil
}

// coverFreed covers an argument that seems to be the value of a marked option, or to follow a
// marked "--". If the marked one is itself a value, this one is an option or an operand.
func (a *analysis) coverFreed(v *invocation, x arg) error {
	if strings.HasPrefix(x.text, "-") {
		return fmt.Errorf("%s can take %s for an option", v.name, cite(x.text))
	}
	return a.read(x)
}

// readValue claims the file in the value of an option.
func (a *analysis) readValue(v *invocation, x arg) error {
	switch v.name {
	case "tar":
		if !x.known || strings.Contains(x.text, ":") {
			return fmt.Errorf("tar can open a connection for %q", x.text)
		}
	case "unzip": // it matches patterns itself, and tries a name with two endings
		if strings.ContainsAny(x.text, "*?[") {
			return fmt.Errorf("unzip can open other files than %q", x.text)
		}
		withEnding := func(ending string) error { return a.read(arg{text: x.text + ending, known: x.known}) }
		return cmp.Or(withEnding(""), withEnding(".zip"), withEnding(".ZIP"))
	}
	return a.read(x)
}
