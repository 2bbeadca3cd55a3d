package tooltest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"strconv"
	"strings"
)

// A change is one difference between two results or two states.
type change struct {
	path          string // of a member of JSON, such as /orders/1/status; empty for a line of text
	before, after string // empty: it is not there
	record        string // the plain values around the member, among which is usually an id
}

// place identifies what has changed, whatever it has changed to.
func (c change) place() string { return cmp.Or(c.path, c.before, c.after) }

// text returns everything that can say what the change is about.
func (c change) text() string {
	return strings.Join([]string{strings.ReplaceAll(c.path, "/", " "), c.before, c.after, c.record}, " ")
}

// diff returns the members that differ if both texts are JSON, and otherwise the lines.
func diff(before, after string) []change {
	if before == after {
		return nil
	}
	changes := diffJSON(before, after)
	if len(changes) > 0 {
		return changes
	}
	return diffLines(strings.Split(before, "\n"), strings.Split(after, "\n"))
}

func diffJSON(before, after string) []change {
	a, b := rawMembers([]byte(before)), rawMembers([]byte(after))
	if a == nil || b == nil {
		return nil
	}
	return diffMembers("", "", a, b)
}

// diffMembers decodes only the members that differ, because most of a large state does not.
func diffMembers(path, record string, before, after map[string]json.RawMessage) []change {
	all := maps.Clone(before)
	maps.Copy(all, after)
	names := sortedKeys(all)
	for _, name := range names {
		if isScalar(all[name]) && len(record) < 200 {
			record += " " + canonical(all[name])
		}
	}
	var changes []change
	for _, name := range names {
		a, b := before[name], after[name]
		if bytes.Equal(a, b) {
			continue
		}
		c := change{path: path + "/" + name, record: record}
		inA, inB := rawMembers(a), rawMembers(b)
		if inA != nil && inB != nil {
			inner := diffMembers(c.path, record, inA, inB)
			if len(inner) > 0 {
				changes = append(changes, inner...)
				continue
			}
		}
		c.before, c.after = canonical(a), canonical(b)
		if c.before == c.after { // Only the spelling differs, or the order of members.
			c.before, c.after = string(a), string(b)
		}
		changes = append(changes, c)
	}
	return changes
}

func diffLines(before, after []string) []change {
	removed, added := without(before, after), without(after, before)
	if len(removed)+len(added) == 0 { // Only the order differs.
		removed, added = trimCommon(before, after, 0)
	}
	changes := make([]change, max(len(removed), len(added)))
	for i, line := range removed {
		changes[i].before = cmp.Or(line, "(empty)")
	}
	for i, line := range added {
		changes[i].after = cmp.Or(line, "(empty)")
	}
	return changes
}

// without returns the lines that remain when each of the others is taken away once.
func without(lines, others []string) []string {
	count := map[string]int{}
	for _, line := range others {
		count[line]++
	}
	var remaining []string
	for _, line := range lines {
		count[line]--
		if count[line] < 0 {
			remaining = append(remaining, line)
		}
	}
	return remaining
}

// trimCommon removes the common beginning and end of a and b, except for keep elements of each.
func trimCommon[E comparable](a, b []E, keep int) ([]E, []E) {
	shorter := min(len(a), len(b))
	head, tail := 0, 0
	for head < shorter && a[head] == b[head] {
		head++
	}
	for head+tail < shorter && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	head, tail = max(0, head-keep), max(0, tail-keep)
	return a[head : len(a)-tail], b[head : len(b)-tail]
}

// decode returns the value of JSON with exact numbers, or nil if the text is not JSON.
func decode(text string) any {
	if !json.Valid([]byte(text)) {
		return nil
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var value any
	_ = decoder.Decode(&value) // The text is valid.
	return value
}

// encode returns a value as JSON, or the reason why it has none.
func encode(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// canonical returns JSON in one spelling, and "" for a member that is not there.
func canonical(raw json.RawMessage) string {
	if raw == nil {
		return ""
	}
	return encode(decode(string(raw)))
}

// rawMembers returns the members of an object, or the items of an array by index, or else nil.
func rawMembers(text []byte) map[string]json.RawMessage {
	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) == nil {
		return members
	}
	var items []json.RawMessage
	if json.Unmarshal(text, &items) != nil {
		return nil
	}
	members = map[string]json.RawMessage{}
	for i, item := range items {
		members[strconv.Itoa(i)] = item
	}
	return members
}

// isScalar reports whether a value is a string or a number.
func isScalar(raw json.RawMessage) bool { return strings.IndexByte(`"-`+digits, raw[0]) >= 0 }
