package files

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/keywave-go/keywave/plan"
)

const ignoreFile = ".gitignore"

// searches classifies a call that searches a path. It also reads the ignore files in the directories above.
func (w *workspace) searches(at *place, path string, ignored bool) (plan.Call, error) {
	c, err := w.find(at, orRoot(path), plan.Read)
	if at.err != nil || ignored {
		return c, err
	}
	root, err := w.root.Follow(".")
	if err != nil {
		return c, err
	}
	if len(c.Claims) > 1 { // there are links, and other ignore files count if a directory replaces one of them
		c.Claims = append(c.Claims, root.Claims(plan.Read)...)
	}
	for key := at.Key; key != root.Key; {
		key = key[:strings.LastIndexByte(key, '/')]
		c.Claims = append(c.Claims, plan.Claim{Key: key + "/" + ignoreFile, Access: plan.Read, Tree: true})
		if w.allowGit { // otherwise, only exclusive calls change a repository
			c.Claims = append(c.Claims, plan.Claim{Key: key + "/.git", Access: plan.Read, Tree: true})
		}
	}
	return c, nil
}

// A rule is a line of an ignore file.
type rule struct {
	dir      string // of the file
	toRoot   string // if the file is above the root, dir is "." and this is the way down, such as "web/"
	pattern  string // for paths below dir
	literal  string // a part of every name that matches, which is quicker to test
	keep     bool   // the line starts with "!"
	dirsOnly bool
}

// isIgnored reports whether a path is ignored. The last rule that matches decides, and rules of deeper directories come
// later.
func isIgnored(rules []rule, rel string, isDir bool) bool {
	name := path.Base(rel)
	for _, r := range slices.Backward(rules) {
		if (isDir || !r.dirsOnly) && strings.Contains(name, r.literal) &&
			doublestar.MatchUnvalidated(r.pattern, r.toRoot+below(r.dir, rel)) {
			return !r.keep
		}
	}
	return false
}

// below returns a path relative to a directory that contains it.
func below(dir, rel string) string {
	if dir == "." {
		return rel
	}
	return strings.TrimPrefix(rel, dir+"/")
}

// parseIgnore reads the ignore file of a directory as gitignore(5) says.
func parseIgnore(dir, text string) []rule {
	var rules []rule
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		line = strings.TrimRight(line, "\r\n")
		if trimmed := strings.TrimRight(line, " "); trimmed != line {
			if line = trimmed; strings.HasSuffix(line, `\`) {
				line += " "
			}
		}
		if line == "" || line[0] == '#' || len(line) > maxRule {
			continue
		}
		r := rule{dir: dir}
		line, r.keep = strings.CutPrefix(line, "!")
		line, r.dirsOnly = strings.CutSuffix(line, "/")
		if !strings.Contains(line, "/") {
			line = "**/" + line
		}
		line = strings.TrimPrefix(line, "/")
		if strings.HasSuffix(line, "/**") { // what is in the directory, not the directory
			line += "/*"
		}
		pattern, ok := toGlob(line)
		r.pattern, r.literal = pattern, literalOf(line)
		if ok && line != "**/" && doublestar.ValidatePattern(r.pattern) {
			rules = append(rules, r)
		}
	}
	return rules
}

// wildcards matches what is not literal in a pattern. All from the first to the last bracket counts.
var wildcards = regexp.MustCompile(`\\[^/]?|\[.*\]|[*?]`)

// literalOf returns the longest literal part of the last name in a pattern without braces.
func literalOf(pattern string) string {
	if class := strings.IndexByte(pattern, '['); 0 <= class && class < strings.LastIndexByte(pattern, '/') {
		return "" // the slash can be in a class
	}
	return slices.MaxFunc(wildcards.Split(path.Base(pattern), -1), func(a, b string) int { return len(a) - len(b) })
}

// withRules returns rules with those of a directory. Like git, it does not follow a link.
func (w *workspace) withRules(ctx context.Context, rules []rule, dir string) []rule {
	name := path.Join(dir, ignoreFile)
	if info, err := w.root.Lstat(name); err != nil || info.Size() > maxIgnore {
		return rules
	}
	data, err := w.load(ctx, name)
	if err != nil {
		return rules
	}
	return append(slices.Clip(rules), parseIgnore(dir, string(data))...)
}
