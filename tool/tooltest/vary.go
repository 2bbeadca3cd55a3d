package tooltest

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/keywave-go/keywave/tool"
)

// A varier makes variations of example calls. It changes one argument at a time, so that the
// others still fit together.
type varier struct {
	vocabulary  *vocabulary
	values      map[string][]any
	spellings   func(string) []string // the user's; can be nil
	definitions schema                // of the current tool
}

// A variation is another value for an argument.
type variation struct {
	value any

	// newMode says that it changes what the call does, as a flag does, and not only its target.
	newMode bool
}

// calls returns variations of those examples that call a tool.
func (v varier) calls(tested *tool.Tool, examples []tool.Call) []tool.Call {
	_ = json.Unmarshal(tested.Parameters, &v.definitions) // Without a schema, only values vary.
	var once, twice [][]variation
	for _, example := range examples {
		if example.Name == tested.Name {
			once = append(once, v.vary("", decode(example.Arguments), v.definitions))
		}
	}
	variations := interleave(once)
	// A flag such as cascade may have no effect on the record that the example happens to name.
	for _, varied := range first(maxVariations, variations) {
		if varied.newMode {
			twice = append(twice, v.vary("", varied.value, v.definitions))
		}
	}
	var calls []tool.Call
	for _, varied := range interleave([][]variation{variations, interleave(twice)}) {
		calls = append(calls, tool.Call{Name: tested.Name, Arguments: encode(varied.value)})
	}
	return distinct(calls)
}

// vary returns other values for the argument with a name.
func (v varier) vary(name string, value any, s schema) []variation {
	s = v.resolve(s)
	if given := v.values[name]; len(given) > 0 {
		return v.varyGiven(value, given)
	}
	if choices, ok := s["enum"].([]any); ok {
		return variationsOf(choices, true)
	}
	switch value := value.(type) {
	case map[string]any:
		return v.varyObject(value, s)
	case []any:
		return v.varyArray(name, value, s)
	case bool:
		return []variation{{!value, true}}
	case json.Number:
		others := v.vocabulary.similar(name, value.String())
		if n, err := value.Int64(); err == nil {
			others = append(others, strconv.FormatInt(n+1, 10))
		}
		return variationsOf(numbersIn(others), false)
	case string:
		others := v.vocabulary.similar(name, value)
		return variationsOf(interleave([][]string{others, v.respell(value)}), false)
	}
	return nil
}

// varyGiven keeps to the user's Values, and to other spellings of them.
func (v varier) varyGiven(current any, given []any) []variation {
	lists := [][]variation{variationsOf(given, false)}
	var ofGiven []string
	for _, value := range given {
		if text, ok := value.(string); ok {
			ofGiven = append(ofGiven, v.respell(text)...)
		}
	}
	if text, ok := current.(string); ok {
		lists = append(lists, variationsOf(v.respell(text), false))
	}
	return append(interleave(lists), variationsOf(ofGiven, false)...)
}

func (v varier) respell(text string) []string {
	others := spellingsOf(text)[1:]
	if v.spellings == nil {
		return others
	}
	return slices.Concat(v.spellings(text), others)
}

func (v varier) varyObject(object map[string]any, s schema) []variation {
	properties, _ := s["properties"].(schema)
	required, _ := s["required"].([]any)
	names := slices.Concat(slices.Sorted(maps.Keys(object)), slices.Sorted(maps.Keys(properties)))
	var lists [][]variation
	for _, name := range distinct(names) {
		property, _ := properties[name].(schema)
		var list, ofMember []variation
		if object[name] == nil {
			ofMember = variationsOf(v.guess(name, property, 0), true)
		} else {
			ofMember = v.vary(name, object[name], property)
		}
		if object[name] != nil && !slices.Contains(required, any(name)) {
			smaller := maps.Clone(object)
			delete(smaller, name)
			list = append(list, variation{smaller, true})
		}
		for _, member := range ofMember {
			changed := maps.Clone(object)
			changed[name] = member.value
			list = append(list, variation{changed, member.newMode})
		}
		lists = append(lists, list)
	}
	return interleave(lists)
}

// varyArray replaces the last item, or adds one: a declaration may look at the first item only.
func (v varier) varyArray(name string, array []any, s schema) []variation {
	if len(array) == 0 {
		return variationsOf(v.guess(name, s, 0), true)
	}
	items, _ := s["items"].(schema)
	last := len(array) - 1
	var list []variation
	for _, item := range v.vary(name, array[last], items) {
		replaced := append(slices.Clone(array[:last]), item.value)
		longer := append(slices.Clone(array), item.value)
		list = append(list, variation{replaced, item.newMode}, variation{longer, false})
	}
	return list
}

// guess returns values for an argument that the example does not have.
func (v varier) guess(name string, s schema, depth int) []any {
	s = v.resolve(s)
	if given := v.values[name]; len(given) > 0 {
		return given
	}
	if choices, ok := s["enum"].([]any); ok {
		return choices
	}
	if constant, ok := s["const"]; ok {
		return []any{constant}
	}
	var values []any
	switch {
	case depth >= maxDepth:
	case hasType(s, "boolean"):
		values = []any{true, false}
	case hasType(s, "integer"), hasType(s, "number"):
		least := strconv.Itoa(max(1, number(s, "minimum", 1)))
		values = numbersIn(distinct(append(v.vocabulary.guesses(name), least)))
	case hasType(s, "array"):
		items, _ := s["items"].(schema)
		for _, item := range v.guess(name, items, depth+1) {
			values = append(values, []any{item})
		}
	case hasType(s, "object"):
		values = v.guessObjects(s, depth)
	default:
		for _, text := range v.vocabulary.guesses(name) {
			values = append(values, text)
		}
	}
	return values
}

// guessObjects returns one object with the required members, which calls then varies further.
func (v varier) guessObjects(s schema, depth int) []any {
	properties, _ := s["properties"].(schema)
	required, _ := s["required"].([]any)
	object := map[string]any{}
	for _, member := range required {
		name, _ := member.(string)
		property, _ := properties[name].(schema)
		values := v.guess(name, property, depth+1)
		if len(values) == 0 {
			return nil
		}
		object[name] = values[0]
	}
	return []any{object}
}

// resolve follows references, and takes the first alternative that is not null.
func (v varier) resolve(s schema) schema {
	for range maxDepth {
		if reference, ok := s["$ref"].(string); ok {
			s = lookup(v.definitions, reference)
		}
		anyOf, _ := s["anyOf"].([]any)
		oneOf, _ := s["oneOf"].([]any)
		for _, choice := range slices.Concat(anyOf, oneOf) {
			alternative, _ := choice.(schema)
			properties, _ := s["properties"].(schema)
			if len(properties) == 0 && !hasType(alternative, "null") {
				s = alternative
				break
			}
		}
	}
	return s
}

func hasType(s schema, name string) bool {
	several, _ := s["type"].([]any)
	return s["type"] == name || slices.Contains(several, any(name))
}

func variationsOf[E any](values []E, newMode bool) []variation {
	list := make([]variation, len(values))
	for i, value := range values {
		list[i] = variation{value, newMode}
	}
	return list
}

func numbersIn(texts []string) []any {
	var numbers []any
	for _, text := range filter(texts, isNumber) {
		numbers = append(numbers, decode(text))
	}
	return numbers
}

func isNumber(text string) bool {
	_, ok := decode(text).(json.Number)
	return ok
}
