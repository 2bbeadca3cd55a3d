package files

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// namedClasses has the members of the classes such as [:digit:], as pairs of a first and a last
// one.
var namedClasses = map[string]string{
	"alnum": "09AZaz", "alpha": "AZaz", "blank": "  \t\t", "cntrl": "\x00\x1f\x7f\x7f",
	"digit": "09", "graph": "!~", "lower": "az", "print": " ~", "punct": "!/:@[`{~",
	"space": "\t\n\r\r  ", "upper": "AZ", "xdigit": "09AFaf",
}

// toGlob translates a pattern of git for package doublestar, which gives a meaning to braces and
// reads brackets differently. It is not ok if the pattern can match nothing.
func toGlob(pattern string) (glob string, ok bool) {
	var b strings.Builder
	for pattern != "" {
		part, rest := pattern[:1], pattern[1:]
		switch {
		case part == `\` && rest != "":
			part, rest = pattern[:2], pattern[2:]
		case part == "{" || part == "}":
			part = `\` + part
		case part == "[":
			part, rest, ok = translateBrackets(rest)
			if !ok {
				return "", false
			}
		}
		b.WriteString(part)
		pattern = rest
	}
	return b.String(), true
}

// translateBrackets translates what follows a "[", and returns the rest behind its "]".
func translateBrackets(pattern string) (class, rest string, ok bool) {
	class, rest = "[", pattern
	if strings.HasPrefix(rest, "!") || strings.HasPrefix(rest, "^") {
		class, rest = `[!\/`, rest[1:]
	}
	for first := true; rest != ""; first = false {
		if rest[0] == ']' && !first {
			return class + "]", rest[1:], class != "["
		}
		inner, after, _ := strings.Cut(rest, "]")
		if len(inner) > 2 && strings.HasPrefix(inner, "[:") && strings.HasSuffix(inner, ":") {
			pairs, known := namedClasses[inner[2:len(inner)-1]]
			if !known {
				return "", "", false
			}
			for i := 0; i < len(pairs); i += 2 {
				class += characterRange(rune(pairs[i]), rune(pairs[i+1]))
			}
			rest = after
			continue
		}
		var low rune
		low, rest = nextCharacter(rest)
		high := low
		if len(rest) > 1 && rest[0] == '-' && rest[1] != ']' {
			high, rest = nextCharacter(rest[1:])
		}
		class += characterRange(low, max(low, high))
	}
	return "", "", false
}

func nextCharacter(pattern string) (r rune, rest string) {
	pattern = strings.TrimPrefix(pattern, `\`)
	r, size := utf8.DecodeRuneInString(pattern)
	return r, pattern[size:]
}

// characterRange returns a range for a class, without the slash, which brackets never match.
func characterRange(low, high rune) string {
	switch {
	case low > high:
		return ""
	case low <= '/' && '/' <= high:
		return characterRange(low, '/'-1) + characterRange('/'+1, high)
	}
	return fmt.Sprintf(`\%c-\%c`, low, high)
}
