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

	// plainSet matches a set such as [abc], [!.] or [a-z_-]. It has no quotes and no classes.
	plainSet = regexp.MustCompile(`\[[!^]?(\w-\w|[\w.,:=+@])+-?\]`)

	// asGoPattern respells plain sets for [path.Match], and leaves quoted characters alone.
	asGoPattern = strings.NewReplacer(`\\`, `\\`, `\[`, `\[`, `\-`, `\-`, `[!`, `[^`, `-]`, `\-]`)
)

func (f field) hasWildcard() bool { return wildcard.MatchString(f.bare()) }

// isPlain reports whether each "[" of a pattern begins a plain set, and no "//" follows a wildcard.
// Some versions of bash keep those slashes, and others do not.
func (f field) isPlain() bool {
	withoutSets := plainSet.ReplaceAllString(f.bare(), "?")
	fromWildcard := strings.TrimLeftFunc(withoutSets, func(r rune) bool { return r != '*' && r != '?' })
	return !strings.Contains(withoutSets, "[") && !strings.Contains(fromWildcard, "//")
}

// matches reports whether a field without a slash matches a name.
func (f field) matches(name string) bool {
	if strings.HasPrefix(name, ".") && !strings.HasPrefix(string(f), ".") {
		return false
	}
	matched, _ := path.Match(asGoPattern.Replace(string(f)), name) // a plain pattern is valid
	return matched
}

// match returns the arguments that a field becomes, and claims the directories that it is compared
// with.
func (a *analysis) match(f field) (args []arg, err error) {
	if !f.hasWildcard() {
		return []arg{{text: f.text(), known: true}}, a.count(1)
	}
	if !f.isPlain() {
		return nil, fmt.Errorf("it has an unusual pattern, which is not analyzed: %s", cite(f.text()))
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

// matchPaths returns the paths that match a plain pattern.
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
		return matchEntries(at, part)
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
func matchEntries(dir string, part field) (ends []string, err error) {
	name, leadsOn := strings.CutSuffix(string(part), "/")
	pattern := field(name)
	if pattern.matches(".") || pattern.matches("..") {
		return nil, fmt.Errorf("before bash 5.2, the pattern %s also matches . or ..", cite(pattern.text()))
	}
	countsCharacters := strings.ContainsAny(pattern.bare(), "?[")
	entries, err := links.ReadDir(dir)
	for _, entry := range entries {
		switch name := entry.Name(); {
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
