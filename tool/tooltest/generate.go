package tooltest

import (
	"encoding/json"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// A message is what a model asks for at once.
type message struct {
	calls []tool.Call
	words []string // in their arguments: few, so that the calls often mean the same thing
}

// A source generates messages.
type source struct {
	tools  []*tool.Tool
	words  []string
	values map[string][]any // of arguments with these names

	// succeeded has calls of each tool that have succeeded. Most messages contain one of them, because calls that fail show
	// little.
	succeeded [][]message

	// probed has the examples of each tool and their variations, whose arguments fit together.
	probed map[string][]tool.Call

	// forms has other values for the arguments of calls. It is nil in a test without examples.
	forms  map[tool.Call]*form
	varier varier
}

func (s *source) messages() *rapid.Generator[message] {
	return rapid.Custom(func(t *rapid.T) message {
		var known message
		if len(s.succeeded) > 0 {
			known = rapid.SampledFrom(rapid.SampledFrom(s.succeeded).Draw(t, "known tool")).Draw(t, "known call")
		} else {
			known.words = rapid.Permutation(s.words).Draw(t, "words")
			known.words = known.words[:min(len(known.words), rapid.IntRange(2, 3).Draw(t, "length"))]
		}
		tools := rapid.SliceOfN(rapid.SampledFrom(s.tools), 1, 3).Draw(t, "tools")
		spellings := 1 + 3*rapid.IntRange(0, 1).Draw(t, "spellings")
		useProbed := len(s.probed) > 0 && rapid.Bool().Draw(t, "variations")
		calls := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) tool.Call {
			if len(known.calls) > 0 && rapid.IntRange(0, 2).Draw(t, "known") == 2 {
				return known.calls[0]
			}
			called := rapid.SampledFrom(tools).Draw(t, "tool")
			if probed := s.probed[called.Name]; len(probed) > 0 && useProbed {
				return rapid.SampledFrom(probed).Draw(t, "variation")
			}
			g := &generator{T: t, words: rapid.Permutation(known.words).Draw(t, "words"), values: s.values, spellings: spellings}
			return g.call(called)
		}), 2, 8).Draw(t, "calls")
		return message{calls, known.words}
	})
}

// A schema is a JSON Schema. What this package does not know of it can make arguments invalid. Such a call is refused, and
// does no harm.
type schema = map[string]any

// A generator draws arguments.
type generator struct {
	*rapid.T
	words       []string
	used        int              // how many words the call has
	spellings   int              // how many ways there are to write a word
	values      map[string][]any // of properties with these names
	definitions schema           // contains what references name
}

func (g *generator) call(t *tool.Tool) tool.Call {
	if err := json.Unmarshal(t.Parameters, &g.definitions); err != nil {
		g.Fatalf("parameters of %s: %v", t.Name, err)
	}
	arguments, err := json.Marshal(g.value(g.definitions, 0))
	if err != nil {
		g.Fatalf("arguments of %s: %v", t.Name, err)
	}
	return tool.Call{Name: t.Name, Arguments: string(arguments)}
}

// maxDepth is where optional parts end, for schemas that contain themselves.
const maxDepth = 4

func (g *generator) value(s schema, depth int) any {
	if constant, ok := s["const"]; ok {
		return constant
	}
	if values, ok := s["enum"].([]any); ok && len(values) > 0 {
		return rapid.SampledFrom(values).Draw(g.T, "value")
	}
	if name, ok := s["$ref"].(string); ok {
		return g.value(lookup(g.definitions, name), depth+1)
	}
	for _, key := range []string{"anyOf", "oneOf"} {
		if choices, ok := s[key].([]any); ok && len(choices) > 0 {
			chosen, _ := rapid.SampledFrom(choices).Draw(g.T, "choice").(schema)
			return g.value(chosen, depth+1)
		}
	}
	kind, _ := s["type"].(string)
	if kinds, ok := s["type"].([]any); ok && len(kinds) > 0 {
		kind, _ = rapid.SampledFrom(kinds).Draw(g.T, "type").(string)
	}
	switch kind {
	case "object":
		return g.object(s, depth)
	case "array":
		least := number(s, "minItems", 0)
		most := min(least+2, number(s, "maxItems", least+2))
		if depth >= maxDepth {
			most = least
		}
		items, _ := s["items"].(schema)
		list := make([]any, rapid.IntRange(least, most).Draw(g.T, "length"))
		for i := range list {
			list[i] = g.value(items, depth+1)
		}
		return list
	case "integer", "number":
		least := number(s, "minimum", min(0, number(s, "maximum", 0)))
		return rapid.IntRange(least, min(least+3, number(s, "maximum", least+3))).Draw(g.T, "number")
	case "boolean":
		return rapid.Bool().Draw(g.T, "flag")
	case "null":
		return nil
	}
	return g.textMatching(s)
}

// textMatching returns a word, unless the schema has a pattern that wants something else, as that
// of a field with the JSON option "string" does. It makes no text from the pattern itself, because
// that could be a path beyond the world or a huge number.
func (g *generator) textMatching(s schema) string {
	word := g.text()
	pattern, hasPattern := s["pattern"].(string)
	if !hasPattern {
		return word
	}
	matching := filter([]string{word, strconv.Quote(word), "1", "2", "true", "false"}, func(text string) bool {
		matches, _ := regexp.MatchString(pattern, text) // A pattern that Go lacks matches nothing.
		return matches
	})
	if len(matching) == 0 || matching[0] == word {
		return word
	}
	return rapid.SampledFrom(matching).Draw(g.T, "text")
}

func (g *generator) object(s schema, depth int) any {
	object := map[string]any{}
	properties, _ := s["properties"].(schema)
	required, _ := s["required"].([]any)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		if slices.Contains(required, any(name)) || depth < maxDepth && rapid.IntRange(0, 3).Draw(g.T, name) == 3 {
			property, _ := properties[name].(schema)
			if values := g.values[name]; len(values) > 0 {
				object[name] = g.given(values, property)
				continue
			}
			object[name] = g.value(property, depth+1)
		}
	}
	if others, ok := s["additionalProperties"].(schema); ok && len(properties) == 0 && depth < maxDepth { // a map
		for range rapid.IntRange(0, 2).Draw(g.T, "length") {
			object[g.text()] = g.value(others, depth+1)
		}
	}
	return object
}

// given returns one of the user's Values, and in some messages another spelling of it.
func (g *generator) given(values []any, s schema) any {
	value := rapid.SampledFrom(values).Draw(g.T, "value")
	text, isText := value.(string)
	hasFixedForm := s["pattern"] != nil || s["enum"] != nil
	if !isText || hasFixedForm || g.spellings == 1 {
		return value
	}
	return rapid.SampledFrom(spellingsOf(text)).Draw(g.T, "spelling")
}

// text returns the next word, and in some messages another spelling of it. So a call moves nothing to its own place.
func (g *generator) text() string {
	word := g.words[g.used%len(g.words)]
	g.used++
	return rapid.SampledFrom([]string{word, "./" + word, word + "/", strings.ToUpper(word)}[:g.spellings]).Draw(g.T, "spelling")
}

// lookup returns what a reference such as #/$defs/name means.
func lookup(definitions schema, reference string) schema {
	found := definitions
	for name := range strings.SplitSeq(strings.TrimPrefix(strings.TrimPrefix(reference, "#"), "/"), "/") {
		if name != "" {
			found, _ = found[name].(schema)
		}
	}
	return found
}

// maxBound stands for all larger bounds of a schema. The largest int64 itself would overflow,
// because a float64 rounds it up to 2^63. This is the float64 just below that.
const maxBound = math.MaxInt - 1023

// number returns a bound of the schema, such as its maximum, as far as an int can hold it.
func number(s schema, key string, otherwise int) int {
	bound, ok := s[key].(float64)
	if !ok {
		return otherwise
	}
	bound = min(bound, maxBound)
	bound = max(bound, math.MinInt)
	return int(bound)
}
