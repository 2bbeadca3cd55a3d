package claims

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

const (
	maxGuesses    = 256 // paths of one call
	maxPathLength = 4096
)

// pathArgument matches the names of arguments that usually have a path, such as file_path.
var pathArgument = regexp.MustCompile(
	`(?i)(path|file|file_?name|dir|directory|directories|folder|cwd|source|destination)s?$`)

// guessPaths returns claims on the local paths in the arguments of a call. A wrong guess costs a
// wait, and a missed path is no worse off than without the guess.
func (s *Server) guessPaths(arguments []byte, access plan.Access) (all []plan.Claim) {
	var paths []string
	eachText(link.Member[any](arguments), "", func(name, text string) {
		path, isPath := s.asPath(name, text)
		if isPath && len(paths) < maxGuesses && !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	})
	for _, path := range paths {
		all = append(all, s.dirs.whereverItLeads(path, access)...)
	}
	return all
}

// eachText visits the texts in decoded JSON, each with the name of the nearest member.
func eachText(value any, name string, visit func(name, text string)) {
	switch value := value.(type) {
	case string:
		visit(name, value)
	case []any:
		for _, element := range value {
			eachText(element, name, visit)
		}
	case map[string]any:
		for _, member := range slices.Sorted(maps.Keys(value)) {
			eachText(value[member], member, visit)
		}
	}
}

// asPath returns the path that the text of a named argument seems to be.
func (s *Server) asPath(name, text string) (path string, isPath bool) {
	if text == "" || len(text) > maxPathLength || strings.ContainsAny(text, "\n\x00") {
		return "", false
	}
	if strings.Contains(text, "://") {
		return pathOfURI(text)
	}
	path = s.expandHome(text)
	if filepath.IsAbs(path) {
		// A slash alone is more often a key or a web page, and would stop all work on the machine.
		cleaned := filepath.Clean(path)
		return path, filepath.Dir(cleaned) != cleaned
	}
	return path, strings.HasPrefix(text, "./") || strings.HasPrefix(text, "../") || pathArgument.MatchString(name)
}
