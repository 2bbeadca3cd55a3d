package tooltest

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

// fewRecords is the largest number of changed records for which the log asks for another example.
const fewRecords = 3

// logReach says how far the calls of each changing tool have got.
func (c *checker[W]) logReach(t rapid.TB) {
	t.Helper()
	working := filter(c.probes, (*probe).works)
	ids := claimedIDs(working)
	for _, tested := range c.source.tools {
		own := filter(working, func(p *probe) bool { return p.call.Name == tested.Name })
		tables := changedRecords(own, ids)
		if len(tables) == 0 {
			if slices.ContainsFunc(own, (*probe).claimsWrite) || c.needsEarlierCall(tested) {
				t.Logf("tooltest: %s changed no record of a fresh world: "+
					"check that the digest shows its changes, or add an example", tested.Name)
			}
			continue
		}
		var counts []string
		most := 0
		for _, table := range sortedKeys(tables) {
			count := len(distinct(tables[table]))
			most = max(most, count)
			counts = append(counts, describeCount(count, table))
		}
		line := "changed " + strings.Join(counts, " and ")
		if most <= fewRecords {
			line += ": if it treats other records differently, add an example"
		}
		t.Logf("tooltest: %s %s", tested.Name, line)
	}
}

// An idSet has the arguments of which changing calls make keys. Those of other calls can be
// nonsense, if a tool returns its errors as plain text.
type idSet map[string]bool

func claimedIDs(probes []*probe) idSet {
	ids := idSet{}
	for _, p := range filter(probes, (*probe).writes) {
		for _, claim := range p.class.Claims {
			name := path.Base(claim.Key)
			ids[name] = ids[name] || !claim.Tree && slices.Contains(p.named, name)
		}
	}
	return ids
}

// has also accepts a name that looks like an id, but no mere number, which can be an index.
func (ids idSet) has(name string) bool {
	return ids[name] || strings.ContainsAny(name, digits) && !isDigits(name)
}

// logExposures names the changing tools that may read a record without claiming it.
func (c *checker[W]) logExposures(t rapid.TB) {
	t.Helper()
	writers := filter(c.probes, (*probe).writes)
	var edits []edit
	for _, p := range distinctBy(writers, (*probe).kind) {
		for _, change := range p.changes {
			edits = append(edits, edit{change, p})
		}
	}
	// A plain word or number among the arguments often means something else, such as an amount.
	isSure := func(e exposure) bool { return isDistinctive(shapeOf(e.id)) }
	sure := filter(exposures(edits, writers), isSure)
	toolOf := func(e exposure) string { return e.exposed.call.Name }
	for _, e := range distinctBy(sure, toolOf) {
		t.Logf("tooltest: %s can name %s while %s changes it: if it reads that record, claim it",
			toolOf(e), e.id, e.writer.call.Name)
	}
}

func describeCount(count int, table string) string {
	text := fmt.Sprintf("%d records", count)
	if count == 1 {
		text = "1 record"
	}
	if table != "" {
		text += " in " + table
	}
	return text
}

// changedRecords returns the records that the probes change, by table.
func changedRecords(probes []*probe, ids idSet) map[string][]string {
	tables := map[string][]string{}
	for _, p := range probes {
		for _, c := range p.changes {
			table, record := recordOf(c, ids)
			tables[table] = append(tables[table], record)
		}
	}
	return tables
}

// recordOf guesses which record a change belongs to. In JSON, its name is the first one in the path
// that is among the ids or has a digit, or else the second one. In other text, a record is a line.
func recordOf(c change, ids idSet) (table, record string) {
	if c.path == "" {
		return "", c.place()
	}
	names := strings.Split(c.path[1:], "/")
	i := slices.IndexFunc(names, func(name string) bool {
		return ids[name] || strings.ContainsAny(name, digits)
	})
	if i < 0 {
		i = min(1, len(names)-1)
	}
	return strings.Join(names[:i], "/"), names[i]
}
