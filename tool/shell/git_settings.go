package shell

import (
	"fmt"
	"path/filepath"

	"github.com/keywave-go/keywave/tool/internal/git"
	"github.com/keywave-go/keywave/tool/internal/links"
)

// checkGitSettings returns an error if git would take its settings from the project's files.
func (a *analysis) checkGitSettings(args []arg) error {
	starts := []string{a.dir}
	if a.dir == "" { // bash may have skipped a cd
		starts = a.entered
	}
	_, changes := gitOptions(args)
	for _, start := range starts {
		dir, exists := directoryAfter(start, changes)
		if !exists { // git fails before it reads any settings
			continue
		}
		folder, isEmbedded := git.Embedded(dir)
		if isEmbedded && !a.ruleNames(dir, args) {
			return fmt.Errorf("git takes %s for a bare repository, whose settings can run programs", folder)
		}
	}
	return nil
}

// ruleNames reports whether the rule for a git command has -C with this directory. Its author has
// meant a path from the root, so the same words do not count after a cd.
func (a *analysis) ruleNames(dir string, args []arg) bool {
	if !a.isAllowed("git", args) {
		return false
	}
	rule := longestRule(a.allowed, "git", args)
	_, changes := gitOptions(args[:len(rule)-1])
	named, _ := directoryAfter(a.root.Name(), changes)
	return len(changes) > 0 && named == dir
}

// directoryAfter returns where the values of git's -C lead from dir, without links.
func directoryAfter(dir string, changes []arg) (_ string, exists bool) {
	for _, to := range changes {
		path, err := systemPath(to.text)
		if err != nil {
			return "", false
		}
		if !filepath.IsAbs(path) {
			path = dir + "/" + path // not cleaned, because a name before ".." can be a link
		}
		dir, err = links.Resolve(path)
		if err != nil {
			return "", false
		}
	}
	return dir, true
}
