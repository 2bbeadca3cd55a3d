package schema

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// explainPatterns replaces an error of the compiler if the schema has patterns that Go cannot read.
// The compiler calls those invalid, but JSON Schema uses the syntax of JavaScript, in which they
// can be right.
func explainPatterns(err error) error {
	patterns := unreadablePatterns(err)
	if len(patterns) == 0 {
		return err
	}
	slices.Sort(patterns) // the compiler finds them in maps
	return fmt.Errorf("rewrite each pattern in the syntax of Go's package regexp, which cannot read %s",
		strings.Join(slices.Compact(patterns), "; "))
}

// unreadablePatterns describes each pattern that an error of the compiler objects to.
func unreadablePatterns(err error) []string {
	// A pattern that the schema of its draft does not check fails later, when it is compiled.
	uncompiled, found := errors.AsType[*jsonschema.InvalidRegexError](err)
	if found {
		location := strings.TrimPrefix(uncompiled.URL, schemaURL+"#")
		return []string{describePattern(uncompiled.Regex, location, uncompiled.Err)}
	}
	refused, found := errors.AsType[*jsonschema.SchemaValidationError](err)
	if !found {
		return nil
	}
	invalid, found := errors.AsType[*jsonschema.ValidationError](refused.Err)
	if !found {
		return nil
	}
	var patterns []string
	for _, cause := range appendInnermost(nil, invalid) {
		format, isFormat := cause.ErrorKind.(*kind.Format)
		if !isFormat || format.Want != "regex" {
			continue
		}
		location := "patternProperties" // the error about a name has no location
		if len(cause.InstanceLocation) > 0 {
			location = pathTo(cause.InstanceLocation)
		}
		patterns = append(patterns, describePattern(as[string](format.Got), location, format.Err))
	}
	return patterns
}

func describePattern(pattern, location string, cause error) string {
	return fmt.Sprintf("%#q in %s (%v)", pattern, location, cause)
}
