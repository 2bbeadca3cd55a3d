package shell

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/tool/internal/git"
)

// gitReach says why a reading git command can show something from outside of the root although
// its paths stay inside. It returns "" if it cannot.
func (a *analysis) gitReach(v *invocation) string {
	if !v.marks["PROJECT"] {
		return ""
	}
	for _, name := range git.Redirects {
		if os.Getenv(name) != "" {
			return "$" + name + " can lead git out of the working directory"
		}
	}
	top, found := git.Top(a.dir)
	_, err := a.root.Follow(top)
	topIsOutside := found && err != nil
	switch {
	case v.name == "git config" && readsPublicSetting(v):
		return ""
	case v.name == "git config" && !slices.Contains(v.used, "--local"):
		return "it reads git's settings in your home directory, which can contain keys"
	case topIsOutside && !keepsToItsDirectory(v):
		return "git can read all of " + top + ", which is more than the working directory"
	case found && showsRewrittenURLs(v, top):
		return "git rewrites URLs with your setting url.insteadOf, which can contain keys"
	}
	return ""
}

func showsRewrittenURLs(v *invocation, top string) bool {
	if !strings.HasPrefix(v.name, "git remote") || len(v.all) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	return git.RewritesURLs(ctx, top)
}

// publicSetting matches settings of git whose values are no secrets.
var publicSetting = regexp.MustCompile(
	`(?i)^(user\.(name|email)|init\.defaultBranch|pull\.(ff|rebase)|core\.(autocrlf|eol|hooksPath))$`)

// readsPublicSetting reports whether git config asks for one such setting.
func readsPublicSetting(v *invocation) bool {
	return len(v.all) > 0 && publicSetting.MatchString(v.all[len(v.all)-1].text) &&
		v.usesOnly("--get --global --local --system --bool")
}

// With these options, git shows no files other than those at its paths. Others do, such as
// status -v, log -L and log --follow.
const (
	commitOptions = "-n --max-count --oneline --graph --decorate --format --pretty --date --since " +
		"--until --author --grep --all --no-merges --first-parent --reverse --no-color"
	changeOptions = "-b -p -s -u -U -w -z --branch --short --porcelain --untracked-files --cached " +
		"--staged --patch --stat --numstat --shortstat --name-only --name-status --check --quiet " +
		"--exit-code --unified --no-ext-diff"
)

// anyObject matches operands that can name a file anywhere in the repository, such as :/,
// HEAD:README.md, HEAD^{tree} or a hash.
var anyObject = regexp.MustCompile(`:|\^\{tree|(^|\.\.|\^|-g)[0-9a-fA-F]{4,}($|\.\.|\^)`)

// keepsToItsDirectory reports whether a git command shows only branches, commit messages, and
// files below the working directory or at its paths.
func keepsToItsDirectory(v *invocation) bool {
	if slices.ContainsFunc(v.plain, func(x arg) bool { return anyObject.MatchString(x.text) }) {
		return false
	}
	hasPaths := v.separated > 0 || slices.ContainsFunc(v.plain, func(x arg) bool { return x.text == "." })
	onlyAtPaths := hasPaths && v.usesOnly(commitOptions+" "+changeOptions)
	switch strings.TrimPrefix(v.name, "git ") {
	case "branch", "tag", "rev-parse", "merge-base", "describe", "show-ref", "grep", "ls-files":
		return true
	case "log":
		return onlyAtPaths || v.usesOnly(commitOptions)
	case "status", "diff", "show":
		return onlyAtPaths
	}
	return false
}
