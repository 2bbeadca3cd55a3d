package shell

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/keywave-go/keywave/tool/internal/links"
)

// A field is an argument before its wildcards are matched with the names of files. A backslash
// precedes each character that was quoted, if it could have a meaning in a pattern.
type field string

var (
	patternCharacter = regexp.MustCompile(`[\\*?[\]!^-]`)
	escapedCharacter = regexp.MustCompile(`\\(.)`)
)

// quote returns the field that matches only this text.
func quote(text string) field { return field(patternCharacter.ReplaceAllString(text, `\$0`)) }

func (f field) text() string { return escapedCharacter.ReplaceAllString(string(f), `$1`) }

// bare returns the field without its quoted characters. Their backslashes stay in their place.
func (f field) bare() string { return escapedCharacter.ReplaceAllString(string(f), `\`) }

var (
	wildcard = regexp.MustCompile(`[*?]|\[[^/]+\]`)

	beforeWildcard = regexp.MustCompile(`^(\\.|[^\\*?[])*`)

	// plainSet matches a set such as [abc], [!.], [-1] or [a-z_-]. It has no quotes and no classes.
	plainSet = regexp.MustCompile(`\[[!^-]?([[:alnum:]]-[[:alnum:]]|[\w.,:=+@])+-?\]`)

	// asGoPattern respells plain sets for [path.Match], and leaves quoted characters alone.
	asGoPattern = strings.NewReplacer(`\\`, `\\`, `\[`, `\[`, `\-`, `\-`, `[!`, `[^`, `[-`, `[\-`, `-]`, `\-]`)
)

func (f field) hasWildcard() bool { return wildcard.MatchString(f.bare()) }

// isPlain reports whether each "[" of a pattern begins a plain set.
func (f field) isPlain() bool { return !strings.Contains(plainSet.ReplaceAllString(f.bare(), ""), "[") }

// start returns the text with which every match of a pattern begins, even if that is not plain.
func (f field) start() string { return field(beforeWildcard.FindString(string(f))).text() }

// matches reports whether a field without a slash matches a name.
func (f field) matches(name string) bool {
	if strings.HasPrefix(name, ".") && !strings.HasPrefix(string(f), ".") {
		return false
	}
	matched, _ := path.Match(asGoPattern.Replace(string(f)), name) // a plain one is valid
	return matched
}

// canMatchDots reports whether a field without a slash is a pattern that can match "..".
func (f field) canMatchDots() bool {
	startsWithDots := f.start() == "." || f.start() == ".."
	return f.hasWildcard() && startsWithDots && (!f.isPlain() || f.matches(".."))
}

func (f field) hasRange() bool {
	return strings.Contains(strings.Join(plainSet.FindAllString(f.bare(), -1), ""), "-")
}

// dependsOnCase reports whether letter case decides if a pattern matches a name. Before bash 5.0,
// a range can ignore it, because most locales sort the letters as aAbB.
func (f field) dependsOnCase(name string) bool {
	inLowerCase := field(strings.ToLower(string(f)))
	return f.matches(name) != inLowerCase.matches(strings.ToLower(name))
}

// match returns the arguments that a field becomes, and claims the directories that it is compared
// with.
func (a *analysis) match(f field) (args []arg, err error) {
	if !f.hasWildcard() {
		return []arg{{text: f.text(), known: true}}, nil
	}
	fromWildcard := beforeWildcard.ReplaceAllString(string(f), "")
	if strings.Contains(fromWildcard, "//") { // only some versions of bash keep both
		return nil, unusualPattern(f)
	}
	for name := range strings.SplitSeq(string(f), "/") {
		if field(name).canMatchDots() {
			return nil, fmt.Errorf("before bash 5.2, the pattern %s can also match the directory above", cite(f.text()))
		}
	}
	paths, err := a.matchPaths(f)
	if err != nil {
		return nil, err
	}
	if len(paths) == 0 {
		paths = []string{f.text()}
	}
	slices.Sort(paths)
	dash := !plainStart.MatchString(string(f))
	for _, text := range paths {
		args = append(args, arg{text: text, known: true, pattern: true, dash: dash})
	}
	return args, a.count(len(args))
}

func unusualPattern(f field) error {
	return fmt.Errorf("it has an unusual pattern, which is not analyzed: %s", cite(f.text()))
}

// matchPaths returns the paths that match a pattern.
func (a *analysis) matchPaths(f field) ([]string, error) {
	paths := []string{""}
	for part := range strings.SplitAfterSeq(string(f), "/") {
		var longer []string
		for _, dir := range paths {
			ends, err := a.matchPart(dir, field(part))
			if err != nil {
				return nil, err
			}
			for _, end := range ends {
				longer = append(longer, dir+end)
			}
		}
		paths = longer
	}
	return paths, nil
}

// matchPart returns what one part of a pattern can add to the path of a directory. Each part but
// the last one ends with a slash.
func (a *analysis) matchPart(dir string, part field) ([]string, error) {
	leadsOn := strings.HasSuffix(string(part), "/")
	if leadsOn && !part.hasWildcard() {
		return []string{part.text()}, nil // bash does not list the directories on its way either
	}
	if err := cmp.Or(a.count(1), a.read(arg{text: dir, known: true})); err != nil {
		return nil, err
	}
	at, err := a.absolute(dir)
	if err != nil || !isDirectory(at) {
		return nil, err
	}
	if part.hasWildcard() {
		return a.matchEntries(at, part)
	}
	if _, err := os.Lstat(at + "/" + part.text()); err != nil {
		return nil, nil
	}
	return []string{part.text()}, nil
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// matchEntries is matchPart for a part with a wildcard.
func (a *analysis) matchEntries(dir string, part field) (ends []string, err error) {
	withoutSlash, leadsOn := strings.CutSuffix(string(part), "/")
	pattern := field(withoutSlash)
	start, isPlain, hasRange := pattern.start(), pattern.isPlain(), pattern.hasRange()
	countsCharacters := strings.ContainsAny(pattern.bare(), "?[")
	entries, err := links.ReadDir(dir)
	for _, entry := range entries {
		name := entry.Name()
		a.matchesVary = a.matchesVary || (hasRange && pattern.dependsOnCase(name))
		switch {
		case !strings.HasPrefix(name, start): // so test[a-b-c] mostly stays as it is
		case !isPlain:
			return nil, unusualPattern(pattern)
		case countsCharacters && !isASCII(name):
			return nil, fmt.Errorf("the locale decides whether %s matches %q", cite(pattern.text()), name)
		case !pattern.matches(name):
		case !leadsOn:
			ends = append(ends, name)
		case !entry.Type().IsRegular(): // the next part finds out whether a link leads to a directory
			ends = append(ends, name+"/")
		}
	}
	return ends, err
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}
