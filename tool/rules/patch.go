package rules

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// fileHeaders are the kinds of headers that name a file, as in "*** Update File: a.go".
var fileHeaders = []string{"*** Add File", "*** Update File", "*** Delete File", "*** Move to"}

// environmentHeader says where a patch applies, and names no file.
const environmentHeader = "*** Environment ID:"

// patchedFiles returns the files that patches name. It fails if they may change others too.
func patchedFiles(patches []string) ([]string, error) {
	var all []string
	for _, patch := range patches {
		files, err := filesInHeaders(patch)
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}

// filesInHeaders returns the files of one patch.
//
// An indented line can be a header, which Codex accepts, or the unchanged text around a change. So
// it may add a file, but it neither makes a patch fit nor keeps it from fitting.
func filesInHeaders(patch string) ([]string, error) {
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
		return nil, errors.New("the patch names no file")
	}
	return files, nil
}
