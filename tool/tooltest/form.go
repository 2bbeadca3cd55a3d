package tooltest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/keywave-go/keywave/tool"
)

// A form is a call whose arguments can be filled with other values.
type form struct {
	original   tool.Call
	arguments  any // decoded
	slots      []*slot
	vocabulary *vocabulary
}

// A slot is a text or a number in the arguments for which other values are known.
type slot struct {
	value   string
	numeric bool
	choices []string
	column  map[string]bool // the choices that stand between the same words as the value
	set     func(value any)
}

// values has other values for some slots of a form.
type values map[*slot]string

// form gives a slot to each value for which there are choices. It keeps only the first item of each
// list, because fewer values are easier to fit.
func (v varier) form(call tool.Call) *form {
	f := &form{original: call, arguments: decode(call.Arguments), vocabulary: v.vocabulary}
	var visit func(name string, value any, set func(any))
	visit = func(name string, value any, set func(any)) {
		given := v.values[name]
		switch value := value.(type) {
		case string, json.Number:
			choices := scalarsIn(decode(encode(given)))
			if len(given) == 0 {
				choices = v.vocabulary.sameKind(name, fmt.Sprint(value))
			}
			f.addSlot(value, choices, set)
		case map[string]any:
			if len(given) == 0 {
				for _, member := range sortedKeys(value) {
					visit(member, value[member], func(other any) { value[member] = other })
				}
			}
		case []any:
			if len(given) == 0 && len(value) > 0 {
				set(value[:1])
				visit(name, value[0], func(other any) { value[0] = other })
			}
		}
	}
	visit("", f.arguments, nil)
	return f
}

func (f *form) addSlot(value any, choices []string, set func(any)) {
	_, numeric := value.(json.Number)
	if numeric {
		choices = filter(choices, isNumber)
	}
	if len(choices) == 0 {
		return
	}
	text := fmt.Sprint(value)
	column := filter(choices, func(choice string) bool { return f.vocabulary.inOneColumn(text, choice) })
	f.slots = append(f.slots, &slot{text, numeric, choices, setOf(column), set})
}

// scalarsIn returns the texts and numbers in a decoded value.
func scalarsIn(value any) []string {
	var texts []string
	switch value := value.(type) {
	case string, json.Number:
		texts = []string{fmt.Sprint(value)}
	case []any:
		for _, item := range value {
			texts = append(texts, scalarsIn(item)...)
		}
	case map[string]any:
		for _, name := range sortedKeys(value) {
			texts = append(texts, scalarsIn(value[name])...)
		}
	}
	return texts
}

func (f *form) originalValues() []string {
	texts := make([]string, len(f.slots))
	for i, s := range f.slots {
		texts[i] = s.value
	}
	return texts
}

// call returns the original call with some values replaced.
func (f *form) call(changed values) tool.Call {
	for _, s := range f.slots {
		value, isChanged := changed[s]
		if !isChanged {
			value = s.value
		}
		if s.numeric {
			s.set(json.Number(value))
		} else {
			s.set(value)
		}
	}
	return tool.Call{Name: f.original.Name, Arguments: encode(f.arguments)}
}

// nearest returns some choices for a slot, first those that stand nearest to the anchors.
func (f *form) nearest(s *slot, anchors ...string) []string {
	choices := slices.Clone(s.choices)
	scores := map[string]float64{}
	for _, choice := range choices {
		for _, anchor := range anchors {
			scores[choice] += f.vocabulary.layout.nearness(anchor, choice)
		}
	}
	slices.SortStableFunc(choices, func(a, b string) int { return cmp.Compare(scores[b], scores[a]) })
	// The ids of all tables can look alike, so those from the same column get a share of the places.
	// So do the names of changed records, which can be far from everything.
	column := filter(choices, func(choice string) bool { return s.column[choice] })
	changed := filter(choices, func(choice string) bool { return f.vocabulary.changed[choice] })
	ordered := distinct(interleave([][]string{column, choices, changed}))
	return first(maxLikely, ordered)
}

// partner returns the changed slot whose original value leads soonest to that of s.
func (f *form) partner(s *slot, changed values) *slot {
	others := filter(f.slots, func(other *slot) bool {
		_, isChanged := changed[other]
		return isChanged
	})
	nearness := f.vocabulary.layout.nearness
	rivals := func(other *slot) int {
		own := nearness(other.value, s.value)
		isRival := func(choice string) bool { return nearness(other.value, choice) >= own }
		return len(filter(s.choices, isRival))
	}
	return slices.MinFunc(others, func(a, b *slot) int { return rivals(a) - rivals(b) })
}

// form returns the form of a call with all values of the same kinds.
func (s *source) form(call tool.Call) *form {
	if s.forms[call] == nil {
		s.forms[call] = s.varier.form(call)
	}
	return s.forms[call]
}
