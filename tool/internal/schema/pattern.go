package schema

import (
	"errors"
	"fmt"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/message"
)

// explainPatterns rewords what an error of the compiler says about patterns that Go cannot read.
// The compiler calls those invalid, but JSON Schema uses the syntax of JavaScript, in which they
// can be right.
func explainPatterns(err error) error {
	// A pattern that the schema of its draft does not check fails later, when it is compiled.
	uncompiled, found := errors.AsType[*jsonschema.InvalidRegexError](err)
	if found {
		return fmt.Errorf("at %q: %s", uncompiled.URL, askToRewrite(uncompiled.Regex, uncompiled.Err))
	}
	refused, found := errors.AsType[*jsonschema.SchemaValidationError](err)
	if !found {
		return err
	}
	invalid, found := errors.AsType[*jsonschema.ValidationError](refused.Err)
	if !found {
		return err
	}
	relocateNameErrors(invalid) // the patterns of patternProperties are names
	for _, cause := range appendInnermost(nil, invalid) {
		format, isFormat := cause.ErrorKind.(*kind.Format)
		if isFormat && format.Want == "regex" {
			cause.ErrorKind = unreadablePattern{format}
		}
	}
	return err
}

// An unreadablePattern takes the place of the compiler's words about a pattern. The rest of the
// error stays, because it has the locations and any other mistakes.
type unreadablePattern struct{ *kind.Format }

func (p unreadablePattern) LocalizedString(*message.Printer) string {
	return askToRewrite(as[string](p.Got), p.Err)
}

func askToRewrite(pattern string, cause error) string {
	return fmt.Sprintf("the pattern %#q must be rewritten in Go's syntax (see package regexp/syntax): %v",
		pattern, cause)
}
