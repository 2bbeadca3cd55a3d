package rules

import (
	"fmt"
	"slices"
	"strings"
)

// fileHeaders are the kinds of headers that name a file, as in "*** Update File: a.go".
var fileHeaders = []string{"*** Add File", "*** Update File", "*** Delete File", "*** Move to"}

// environmentHeader says where a patch applies, and names no file.
const environmentHeader = "*** Environment ID:"

// patchedFiles returns the files that a patch names, or an error if it may change others too.
//
// An indented line can be a header, which Codex accepts, or the unchanged text around a change. So
// it counts only beside a header that is not indented, and only if its kind is known.
func patchedFiles(patch string) ([]string, error) {
	var files []string
	hasUnindentedHeader := false
	for line := range strings.Lines(patch) {
		isUnindented := strings.HasPrefix(line, "***")
		line = strings.TrimSpace(line)
		kind, file, hasFile := strings.Cut(line, ": ")
		switch {
		case hasFile && slices.Contains(fileHeaders, kind):
			files = append(files, strings.TrimSpace(file))
			hasUnindentedHeader = hasUnindentedHeader || isUnindented
		case strings.HasPrefix(line, environmentHeader):
		case isUnindented && strings.Contains(line, ":"):
			return nil, fmt.Errorf("the patch has an unknown header, %.60q", line)
		}
	}
	if !hasUnindentedHeader {
		return nil, nil // it can be a unified diff of a page that shows a patch
	}
	return files, nil
}
