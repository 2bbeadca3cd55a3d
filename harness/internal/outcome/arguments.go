package outcome

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxArguments is how many characters [ShortArguments] returns, unless the first one has more.
const maxArguments = 32

var (
	plainName = regexp.MustCompile(`^[\pL\pM\pN_.-]{1,24}$`)

	// A longer value is left out instead of cut, because it can be a key or a private text.
	shortValue = regexp.MustCompile(`^[\pL\pM\pN_.#:/+ -]{1,16}$`)

	// A tool that fills in a form or sets a variable gets a password as "text" or "value".
	secretName = regexp.MustCompile(
		`(?i)pass|pw|secret|token|key|auth|cred|cookie|card|cv[cv]|otp|code|^pin|pin$|text|value`)
)

// ShortArguments returns the first short arguments of a call in the model's order, such as
// "bin=A2 qty=1". They tell apart calls that have no subject.
//
// It cannot recognize every secret. So use it only in views that a person opens, and not in an
// agent's output, which often ends up in the log of a CI run.
func ShortArguments(arguments string) string {
	d := json.NewDecoder(strings.NewReader(arguments))
	opening, _ := d.Token()
	if opening != json.Delim('{') || !json.Valid([]byte(arguments)) {
		return ""
	}
	shown := ""
	for d.More() { // the JSON is valid, so nothing fails here
		name, _ := d.Token()
		var value json.RawMessage
		_ = d.Decode(&value)
		longer := strings.TrimSpace(shown + " " + shortArgument(name.(string), value))
		if shown != "" && utf8.RuneCountInString(longer) > maxArguments {
			break
		}
		shown = longer
	}
	return shown
}

// shortArgument returns "name=value", or "" if the argument is not to be shown.
func shortArgument(name string, raw json.RawMessage) string {
	value := string(raw) // a number keeps all its digits
	if value == "null" || !plainName.MatchString(name) || secretName.MatchString(name) {
		return ""
	}
	_ = json.Unmarshal(raw, &value) // it succeeds only for a string
	if !shortValue.MatchString(value) {
		return ""
	}
	if strings.Contains(value, " ") {
		value = strconv.Quote(value)
	}
	return name + "=" + value
}
