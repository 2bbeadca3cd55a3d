package files

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestAnEmptySearchNamesTheLinksThatItHasPassed(t *testing.T) {
	ostest.NeedSymlinks(t)
	w := newWorld(t, "lib/a.go = needle", "app/own.txt = hay", "app/lib -> ../lib", "app/sub/b.txt -> ../../lib/a.go",
		"x -> missing", "y -> ..", "z -> lib", ".gitignore = z")
	for search, want := range map[tool.Call]string{
		call("grep", "pattern", "needle", "path", "app"):                  "2 links (app/lib, app/sub/b.txt)",
		call("grep", "pattern", "needle", "path", "app", "glob", "*.go"):  "2 links (app/lib, app/sub/b.txt)",
		call("grep", "pattern", "needle", "path", "app", "glob", "!lib"):  "1 link (app/sub/b.txt)",
		call("grep", "pattern", "needle", "path", "app", "glob", "sub/*"): "1 link (app/sub/b.txt)",
		call("grep", "pattern", "nothing"):                                "4 links (app/lib, app/sub/b.txt, x, …)",
		call("glob", "pattern", "app/*/*.go"):                             "1 link (app/lib)",
		call("glob", "pattern", "app/*.go"):                               "",
		call("glob", "pattern", "**/*.go"):                                "",
		call("grep", "pattern", "hay"):                                    "",
	} {
		text := w.run([]tool.Call{search})[0].Text()
		if want == "" {
			assert.NotContains(t, text, "link", search)
		} else {
			assert.Contains(t, text, "did not follow "+want, search)
		}
	}
	for _, link := range []string{"app/lib", "app/sub/b.txt"} {
		assert.Len(t, ok[grepValue](w, "grep", "pattern", "needle", "path", link).Matches, 1)
	}
}
