package schema

import (
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

// printer writes lengths and counts as JSON does. Ordinary English would group their digits.
var printer = message.NewPrinter(language.MustParse("en-US-u-va-posix"))

// appendInnermost appends the innermost causes of an error.
func appendInnermost(
	causes []*jsonschema.ValidationError,
	e *jsonschema.ValidationError,
) []*jsonschema.ValidationError {
	if len(e.Causes) == 0 {
		return append(causes, e)
	}
	for _, cause := range e.Causes {
		causes = appendInnermost(causes, cause)
	}
	return causes
}

// describe says what is wrong with one value of the arguments.
func (c *Compiled) describe(e *jsonschema.ValidationError, arguments any) string {
	switch k := e.ErrorKind.(type) {
	case *kind.Minimum:
		return c.describeNumber(e, arguments, k.Got, k.Want)
	case *kind.Maximum:
		return c.describeNumber(e, arguments, k.Got, k.Want)
	case *kind.ExclusiveMinimum:
		return c.describeNumber(e, arguments, k.Got, k.Want)
	case *kind.ExclusiveMaximum:
		return c.describeNumber(e, arguments, k.Got, k.Want)
	case *kind.MultipleOf:
		return c.describeNumber(e, arguments, k.Got, k.Want)
	case *kind.AdditionalProperties: // this list and the next come from maps
		slices.Sort(k.Properties)
	case *kind.Required:
		slices.Sort(k.Missing)
	}
	return clip.Shorten(e.ErrorKind.LocalizedString(printer), 200)
}

// describeNumber quotes a number and its bound as the arguments and the schema have them. The
// validator rounds both, so two numbers could read the same, and computing the exact digits of a
// bound such as 1e999999 is slow.
func (c *Compiled) describeNumber(e *jsonschema.ValidationError, arguments any, value, bound *big.Rat) string {
	keyword := e.ErrorKind.KeywordPath()[0]
	got := quoteArgument(valueAt(arguments, e.InstanceLocation), value)
	want := quoteBound(keywordsAt(c.source, e.SchemaURL), keyword, bound)
	return fmt.Sprintf("%s: got %s, want %s", keyword, got, want)
}

// quoteArgument returns the text that was found in the arguments, if that is the value. It can be
// another item, because version 6.0.2 of the validator counts those after a tuple from 0.
func quoteArgument(found any, value *big.Rat) string {
	written := as[json.Number](found)
	parsed := number(jsontext.Value(written))
	if parsed == nil || parsed.Cmp(value) != 0 {
		return decimal(value)
	}
	return string(written)
}

// quoteBound returns the text of a keyword's bound.
func quoteBound(keywords Shape, keyword string, bound *big.Rat) string {
	if keywords[keyword] == true { // in draft 4, exclusiveMinimum is a flag beside minimum
		keyword = strings.ToLower(strings.TrimPrefix(keyword, "exclusive"))
	}
	written, found := keywords[keyword].(json.Number)
	if !found { // the schema refers to that of a draft, whose bounds are small
		return decimal(bound)
	}
	// The last digit can be the one that differs. So a bound is cut only if it is longer than any
	// argument that rawjson.Check accepts.
	const longestArgument = 1000
	return clip.Shorten(string(written), longestArgument)
}

// decimal returns all digits of a number that was read from JSON.
func decimal(n *big.Rat) string {
	places, _ := n.FloatPrec()
	return n.FloatString(places)
}

// pathTo returns the start of a JSON pointer. It reads no more names than it shows, because
// arguments that contain themselves can be wrong at each of thousands of levels.
func pathTo(names []string) string {
	const most = 100
	if len(names) == 0 {
		return "the arguments"
	}
	var path jsontext.Pointer
	for _, name := range names {
		if len(path) > most {
			break
		}
		path = path.AppendToken(name)
	}
	return clip.Shorten(string(path), most)
}
