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

// appendViolations appends a line for each innermost cause of an error.
func (c *Compiled) appendViolations(lines []string, e *jsonschema.ValidationError, arguments any) []string {
	name, isAboutName := e.ErrorKind.(*kind.PropertyNames)
	if isAboutName {
		// The line has no path, because it is not known which object has the key.
		key := fmt.Sprintf("the key %q", clip.Shorten(name.Property, longestPath))
		for _, cause := range appendInnermost(nil, e) {
			lines = append(lines, key+": "+c.describe(cause, name.Property))
		}
		return lines
	}
	if len(e.Causes) == 0 {
		return append(lines, pathTo(e.InstanceLocation)+": "+c.describe(e, arguments))
	}
	for _, cause := range e.Causes {
		lines = c.appendViolations(lines, cause, arguments)
	}
	return lines
}

// relocateNameErrors gives each error about the name of a property the location of its parent
// error. That is the object that has the property, or a value around it. The error's own location is
// random, because version 6.0.3 of the validator does not copy it, and overwrites it later.
func relocateNameErrors(parent *jsonschema.ValidationError) {
	for _, e := range parent.Causes {
		_, isAboutName := e.ErrorKind.(*kind.PropertyNames)
		if isAboutName {
			e.InstanceLocation = parent.InstanceLocation
		}
		relocateNameErrors(e)
	}
}

// describe says what is wrong with one value of the arguments.
func (c *Compiled) describe(e *jsonschema.ValidationError, arguments any) string {
	switch k := e.ErrorKind.(type) {
	case *kind.Minimum:
		return c.describeNumber(e, arguments, k.Want)
	case *kind.Maximum:
		return c.describeNumber(e, arguments, k.Want)
	case *kind.ExclusiveMinimum:
		return c.describeNumber(e, arguments, k.Want)
	case *kind.ExclusiveMaximum:
		return c.describeNumber(e, arguments, k.Want)
	case *kind.MultipleOf:
		return c.describeNumber(e, arguments, k.Want)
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
func (c *Compiled) describeNumber(e *jsonschema.ValidationError, arguments any, bound *big.Rat) string {
	keyword := e.ErrorKind.KeywordPath()[0]
	got := as[json.Number](valueAt(arguments, e.InstanceLocation))
	want := quoteBound(keywordsAt(c.source, e.SchemaURL), keyword, bound)
	return fmt.Sprintf("%s: got %s, want %s", keyword, got, want)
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

// longestPath is how many bytes of a path or a key a violation shows.
const longestPath = 100

// pathTo returns the start of a JSON pointer. It reads no more names than it shows, because
// arguments that contain themselves can be wrong at each of thousands of levels.
func pathTo(names []string) string {
	if len(names) == 0 {
		return "the arguments"
	}
	var path jsontext.Pointer
	for _, name := range names {
		if len(path) > longestPath {
			break
		}
		path = path.AppendToken(name)
	}
	return clip.Shorten(string(path), longestPath)
}
