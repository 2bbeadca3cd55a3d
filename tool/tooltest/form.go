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
	name       string
	arguments  any // decoded
	slots      []slot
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

// form gives a slot to each value for which there are choices. It keeps only the first item of each
// list, because fewer values are easier to fit.
func (v varier) form(call tool.Call, choicesFor func(argument, value string) []string) *form {
	f := &form{name: call.Name, arguments: decode(call.Arguments), vocabulary: v.vocabulary}
	var visit func(name string, value any, set func(any))
	visit = func(name string, value any, set func(any)) {
		given := v.values[name]
		switch value := value.(type) {
		case string, json.Number:
			choices := scalarsIn(decode(encode(given)))
			if len(given) == 0 {
				choices = choicesFor(name, fmt.Sprint(value))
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
	f.slots = append(f.slots, slot{text, numeric, choices, setOf(column), set})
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

// values returns those of the original call.
func (f *form) values() []string {
	values := make([]string, len(f.slots))
	for i, s := range f.slots {
		values[i] = s.value
	}
	return values
}

// call returns the call with one value for each slot.
func (f *form) call(values []string) tool.Call {
	for i, s := range f.slots {
		if s.numeric {
			s.set(json.Number(values[i]))
		} else {
			s.set(values[i])
		}
	}
	return tool.Call{Name: f.name, Arguments: encode(f.arguments)}
}

// variations returns the calls in which one slot has another value.
func (f *form) variations() []tool.Call {
	lists := make([][]tool.Call, len(f.slots))
	for i, s := range f.slots {
		values := f.values()
		for _, choice := range s.choices {
			values[i] = choice
			lists[i] = append(lists[i], f.call(values))
		}
	}
	return interleave(lists)
}

// nearest returns the choices for a slot, first those that stand nearest to the anchors.
func (f *form) nearest(slot int, anchors ...string) []string {
	choices := slices.Clone(f.slots[slot].choices)
	scores := map[string]float64{}
	for _, choice := range choices {
		for _, anchor := range anchors {
			scores[choice] += f.vocabulary.layout.nearness(anchor, choice)
		}
	}
	slices.SortStableFunc(choices, func(a, b string) int { return cmp.Compare(scores[b], scores[a]) })
	// The ids of all tables can look alike, so those from the same column get every second place.
	column := filter(choices, func(choice string) bool { return f.slots[slot].column[choice] })
	return distinct(interleave([][]string{column, choices}))
}

// partner returns the one among other slots whose original value stands nearest to that of a slot.
func (f *form) partner(slot int, others []int) int {
	nearness := func(other int) float64 {
		return f.vocabulary.layout.nearness(f.slots[other].value, f.slots[slot].value)
	}
	return slices.MaxFunc(others, func(a, b int) int { return cmp.Compare(nearness(a), nearness(b)) })
}

// form returns the form of a call with all values of the same kinds.
func (s *source) form(call tool.Call) *form {
	if s.forms[call] == nil {
		s.forms[call] = s.varier.form(call, s.varier.vocabulary.sameKind)
	}
	return s.forms[call]
}
