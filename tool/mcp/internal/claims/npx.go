package claims

import (
	"path/filepath"
	"slices"
	"strings"
)

// npmValueFlags are the usual flags of npm whose value can be the next word. The value of any other
// flag is taken for the package, so a prefix after it is claimed, which costs only waiting.
var npmValueFlags = []string{"-p", "--package", "--registry", "--cache", "--loglevel"}

// withoutNpxPrefix returns a command without the directory that npx or npm exec gets as --prefix,
// which is often / or ~. They only look for packages there, whereas npm start and npm run work there.
func withoutNpxPrefix(words []string) []string {
	launcher := slices.IndexFunc(words, func(word string) bool {
		return isProgram(word, "npx") || isProgram(word, "npm")
	})
	if launcher < 0 {
		return words
	}
	isExec := isProgram(words[launcher], "npx")
	without := words
flags:
	for i := launcher + 1; i < len(words); i++ {
		previous, word := words[i-1], words[i]
		switch {
		case previous == "--prefix" || strings.HasPrefix(word, "--prefix="):
			without = slices.Concat(words[:i], words[i+1:])
		case slices.Contains(npmValueFlags, previous):
		case strings.HasPrefix(word, "-w") || strings.HasPrefix(word, "--workspace"):
			return words // the server starts in that workspace, below the prefix
		case !isExec && (word == "exec" || word == "x"):
			isExec = true
		case !strings.HasPrefix(word, "-"):
			break flags // a later --prefix can be the server's own
		}
	}
	if !isExec {
		return words
	}
	return without
}

// isProgram reports whether a word names a program, also by its path or as on Windows.
func isProgram(word, name string) bool {
	base := strings.ToLower(filepath.Base(word))
	return base == name || base == name+".cmd" || base == name+".exe"
}
