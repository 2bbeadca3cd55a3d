package main

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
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

// A test in bench/internal/compare checks the benchmarks' page against the code.
func TestREADMEHasTheFiguresOfTheBenchmarks(t *testing.T) {
	pages := read(t, "{README.md,bench/README.md}")
	readme, benchmarks := pages["README.md"], pages["bench/README.md"]

	// The benchmarks list serial, rolling pool, first-fit, waves and keyed, down or across a table.
	down := func(label string) []string {
		rows := rowsFrom(t, benchmarks, label)
		return []string{rows[0][2], rows[3][2], rows[4][2]}
	}
	across := func(label string) []string {
		row := rowsFrom(t, benchmarks, label)[0]
		return []string{row[1], row[4], row[5]}
	}
	measured := map[string][]string{
		"9,235 recorded":                down("9,235 recorded"),
		"5,000 random":                  down("5,000 random"),
		"213 shop tasks, simple claims": across("simple claims"),
		"the same, exact claims":        across("exact claims"),
	}
	const rounding = 0.0051
	for label, figures := range measured {
		stated := rowsFrom(t, readme, label)[0][1:]
		assert.InDeltaSlice(t, numbers(t, figures), numbers(t, stated), rounding, label)
	}
}

// rowsFrom returns the cells of a table, from the row that begins with label to its end.
func rowsFrom(t *testing.T, page, label string) [][]string {
	start := strings.Index(page, "| "+label)
	require.NotEqual(t, -1, start, "no row begins with %q", label)
	table, _, _ := strings.Cut(page[start:], "\n\n")
	var rows [][]string
	for line := range strings.Lines(table) {
		rows = append(rows, strings.Split(strings.Trim(line, "|\n"), "|"))
	}
	return rows
}

func numbers(t *testing.T, cells []string) []float64 {
	var values []float64
	for _, cell := range cells {
		value, err := strconv.ParseFloat(strings.TrimSpace(cell), 64)
		require.NoError(t, err)
		values = append(values, value)
	}
	return values
}
