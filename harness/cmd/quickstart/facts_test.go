package main

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
)

var (
	targetDefinition = regexp.MustCompile(`(?m)^([\w-]+):`)
	targetMention    = regexp.MustCompile("`make (\\w[\\w-]*)")
)

func TestPagesAndMakefilesHaveTheSameTargets(t *testing.T) {
	targets := map[string]bool{}
	for _, makefile := range read(t, "{Makefile,.ci/*.mk}") {
		for _, definition := range targetDefinition.FindAllStringSubmatch(makefile, -1) {
			targets[definition[1]] = true
		}
	}
	pages := read(t, "**/*.md")
	for name, page := range pages {
		for _, mention := range targetMention.FindAllStringSubmatch(page, -1) {
			assert.True(t, targets[mention[1]], "%s: there is no make %s", name, mention[1])
		}
	}
	for target := range targets {
		mention := regexp.MustCompile("`(make )?" + target + "`")
		listed := mention.MatchString(pages[".github/CONTRIBUTING.md"])
		assert.True(t, listed, "CONTRIBUTING.md does not list make %s", target)
	}
}
