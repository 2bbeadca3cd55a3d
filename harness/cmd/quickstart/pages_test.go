package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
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
			// A whole program can stand in a package of tests, which saves linking another binary.
			code := words(strings.TrimPrefix(block[2], "package main\n"))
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
			assert.Contains(t, anchorsOf(pages[target]), anchor, name)
		}
	}
}

func anchorsOf(page string) []string {
	anchors := []string{""}
	for _, h := range heading.FindAllStringSubmatch(page, -1) {
		anchors = append(anchors, strings.ReplaceAll(notAnchor.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-"))
	}
	return anchors
}

func TestLinksOfDocCommentsLeadSomewhere(t *testing.T) {
	pages := read(t, "**/*.md")
	toPage := regexp.MustCompile(`keywave/blob/main/([\w./-]+\.md)#?([\w-]*)`)
	for name, source := range read(t, "**/*.go") {
		for _, l := range toPage.FindAllStringSubmatch(source, -1) {
			assert.NotEmpty(t, pages[l[1]], "%s: there is no %s", name, l[1])
			assert.Contains(t, anchorsOf(pages[l[1]]), l[2], name)
		}
	}
}

func TestFirstProgramsCompileWhenPasted(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("make exhaustive runs the compiler")
	}
	for name, page := range read(t, "{harness,codemode}/README.md") {
		file := filepath.Join(t.TempDir(), "main.go")
		require.NoError(t, os.WriteFile(file, []byte(codeBlock.FindStringSubmatch(page)[2]), 0o600))
		out, err := exec.Command("go", "build", "-o", os.DevNull, file).CombinedOutput()
		assert.NoError(t, err, "%s: %s", name, out)
	}
}
