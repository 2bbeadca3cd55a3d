package claims

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

const (
	maxGuesses    = 256 // paths of one call
	maxPathLength = 4096
)

// pathNames are the ends of the names of arguments that usually have a path, such as file_path.
var pathNames = []string{
	"path", "file", "filename", "file_name", "dir", "directory", "directories", "folder", "cwd",
	"source", "destination",
}

// namesAPath ignores letter case and the s of a plural.
func namesAPath(argument string) bool {
	const enough = 16 // bytes for the longest of pathNames
	argument = strings.ToLower(argument[max(0, len(argument)-enough):])
	singular := strings.TrimSuffix(argument, "s")
	return slices.ContainsFunc(pathNames, func(end string) bool {
		return strings.HasSuffix(argument, end) || strings.HasSuffix(singular, end)
	})
}

// guessPaths returns claims on the local paths in the arguments of a call. A wrong guess costs a
// wait, and a missed path is no worse off than without the guess.
//
// No claim covers the files below a directory. A slow tool that is given a project or the home
// directory would stop all work there, also that of a client which it starts itself.
func (s *Server) guessPaths(arguments []byte, access plan.Access) (all []plan.Claim) {
	seen := map[string]bool{}
	for name, text := range link.Texts(arguments) {
		path, isPath := s.asPath(name, text)
		if isPath && !seen[path] {
			seen[path] = true
			all = append(all, s.dirs.whereverItLeads(path, access)...)
		}
		if len(seen) == maxGuesses {
			break
		}
	}
	for i := range all {
		all[i].Tree = false
	}
	return all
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
	return path, strings.HasPrefix(text, "./") || strings.HasPrefix(text, "../") || namesAPath(name)
}
