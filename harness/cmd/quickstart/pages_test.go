package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	repository = os.DirFS("../../..")

	codeBlock = regexp.MustCompile("(?s)```(\\w*)\n(.*?)```")
	link      = regexp.MustCompile(`(?m)(?:\]\(|^\[\w+\]: |src="|srcset=")([^)"\n]+)`)
	heading   = regexp.MustCompile(`(?m)^#+ (.*)`)
	notAnchor = regexp.MustCompile(`[^\w -]`)
)

// read returns the texts of the files that match a pattern, by their paths.
func read(t *testing.T, pattern string) map[string]string {
	if _, err := fs.Stat(repository, "bench/peers"); err != nil {
		t.Skip("a downloaded module lacks the nested modules that the pages refer to")
	}
	names, err := doublestar.Glob(repository, pattern)
	require.NoError(t, err)
	require.NotEmpty(t, names)
	texts := map[string]string{}
	for _, name := range names {
		data, err := fs.ReadFile(repository, name)
		require.NoError(t, err)
		texts[name] = string(data)
	}
	return texts
}

func TestPagesQuoteCodeThatIsCompiled(t *testing.T) {
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	var sources []string
	for _, text := range read(t, "**/*.go") {
		sources = append(sources, words(text))
	}
	for name, page := range read(t, "**/*.md") {
		for _, block := range codeBlock.FindAllStringSubmatch(page, -1) {
			code := words(block[2])
			quoted := func(source string) bool { return strings.Contains(source, code) }
			assert.True(t, block[1] != "go" || slices.ContainsFunc(sources, quoted), "%s: no Go file has\n%s", name, block[2])
		}
	}
}

func TestLinksOfPagesLeadSomewhere(t *testing.T) {
	pages := read(t, "**/*.md")
	for name, page := range pages {
		for _, l := range link.FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
			if strings.HasPrefix(l[1], "https://") {
				continue
			}
			file, anchor, _ := strings.Cut(l[1], "#")
			target := name
			if file != "" {
				target = path.Join(path.Dir(name), file)
			}
			_, err := fs.Stat(repository, target)
			assert.NoError(t, err, name)
			anchors := []string{""}
			for _, h := range heading.FindAllStringSubmatch(pages[target], -1) {
				anchors = append(anchors, strings.ReplaceAll(notAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-"))
			}
			assert.Contains(t, anchors, anchor, name)
		}
	}
}
