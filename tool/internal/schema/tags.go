package schema

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	infer "github.com/google/jsonschema-go/jsonschema"
)

// The tag jsonschema is a description in google/jsonschema-go, and a list of settings in
// invopop/jsonschema. Users bring structs of both kinds.

// An annotation is what the tags of a field add to its schema.
type annotation struct {
	description      string
	required         bool
	enum, defaults   []json.RawMessage
	minimum, maximum *float64
}

// startsWithSetting matches a tag that cannot be taken for a description if its settings are wrong.
var startsWithSetting = regexp.MustCompile(`^\S*=`)

// readTags returns the annotation of a field whose type has the schema s.
func readTags(tags reflect.StructTag, s *infer.Schema) (annotation, error) {
	tag := tags.Get("jsonschema")
	items := splitTag(tag)
	a, err := readSettings(items, jsonType(elementOf(s)))
	isProse := !slices.ContainsFunc(items, isSetting) || err != nil && !startsWithSetting.MatchString(tag)
	if isProse {
		a, err = annotation{description: tag}, nil
	}
	explicit := cmp.Or(tags.Get("jsonschema_description"), tags.Get("description"))
	mayBeFlag := isProse && !strings.Contains(tag, " ") // such as "optional"
	if a.description == "" || mayBeFlag && explicit != "" {
		a.description = explicit
	}
	return a, err
}

// splitTag splits a tag at the commas that have no backslash before them. What follows a
// description and is no setting belongs to it, so that a forgotten backslash loses nothing.
func splitTag(tag string) (items []string) {
	for item := range strings.SplitSeq(tag, ",") {
		if len(items) == 0 {
			items = append(items, item)
			continue
		}
		last := &items[len(items)-1]
		switch {
		case strings.HasSuffix(*last, `\`):
			*last = strings.TrimSuffix(*last, `\`) + "," + item
		case item == "":
		case strings.HasPrefix(strings.TrimSpace(*last), "description=") && !isSetting(item):
			*last += "," + item
		default:
			items = append(items, item)
		}
	}
	return items
}

// settingForms tells settings, also those that are not supported, from prose such as " 0=off" or
// " default=10 if omitted".
var settingForms = regexp.MustCompile(`(?s)^\s*(required|nullable)\s*$` +
	`|^\s*description=` +
	`|^\s*(enum|default|minimum|maximum)=\S*$` +
	`|^(enum|default|title|pattern|example)=` +
	`|^[A-Za-z_]{2,}=\S*$`)

func isSetting(item string) bool { return settingForms.MatchString(item) }

// readSettings reads the settings of a field whose values, or their elements, have a JSON type.
func readSettings(items []string, kind string) (a annotation, err error) {
	for _, item := range items {
		if !isSetting(item) {
			err = unsupported(item)
		} else {
			err = a.set(strings.TrimSpace(item), kind)
		}
		if err != nil {
			return a, fmt.Errorf("tag jsonschema: %w", err)
		}
	}
	if len(a.enum) == 1 && bytes.ContainsRune(a.enum[0], '|') { // every call would be refused
		return a, fmt.Errorf("tag jsonschema: %s is one value of enum: write enum=a,enum=b", a.enum[0])
	}
	return a, nil
}

func unsupported(item string) error {
	return fmt.Errorf("%q is not supported: use description, required, enum, default, minimum "+
		"and maximum, or set Parameters", item)
}

func (a *annotation) set(item, kind string) error {
	name, text, _ := strings.Cut(item, "=")
	switch {
	case item == "required":
		a.required = true
		return nil
	case name == "description":
		a.description = text
		return nil
	case name == "minimum", name == "maximum":
		return a.setBound(name, text, kind)
	case name != "enum" && name != "default":
		return unsupported(item)
	}
	value, fits := valueOf(text, kind)
	switch {
	case !fits:
		return fmt.Errorf("%q does not fit the type of the field: correct it, or set Parameters", item)
	case name == "enum":
		a.enum = append(a.enum, value)
	default:
		a.defaults = append(a.defaults, value)
	}
	return nil
}

func (a *annotation) setBound(name, text, kind string) error {
	_, isNumber := valueOf(text, "number")
	if !isNumber || kind != "integer" && kind != "number" {
		return fmt.Errorf("%q needs a number, and a field that is one", name+"="+text)
	}
	bound, _ := strconv.ParseFloat(text, 64) // valueOf has checked it
	if name == "minimum" {
		a.minimum = &bound
	} else {
		a.maximum = &bound
	}
	return nil
}

// valueOf returns the JSON for a text in a tag, and whether that is a value of the type.
func valueOf(text, kind string) (value json.RawMessage, fits bool) {
	switch kind {
	case "string":
		value, _ = json.Marshal(text) // a string cannot fail
		return value, true
	case "boolean":
		return json.RawMessage(text), text == "true" || text == "false"
	case "integer", "number":
		number, err := strconv.ParseFloat(text, 64)
		isWhole := number == math.Trunc(number)
		return json.RawMessage(text), err == nil && json.Valid([]byte(text)) && (isWhole || kind == "number")
	}
	return nil, false
}

// addTo adds the annotation to the schema of its field. Values and bounds of a list are those of
// its elements.
func (a annotation) addTo(s *infer.Schema) {
	s.Description = a.description
	element := elementOf(s)
	for _, value := range a.enum {
		element.Enum = append(element.Enum, value)
	}
	if a.enum != nil && slices.Contains(element.Types, "null") {
		element.Enum = append(element.Enum, nil)
	}
	// The bounds of the Go type stay if they are narrower.
	if a.minimum != nil {
		element.Minimum = new(max(*a.minimum, *cmp.Or(element.Minimum, a.minimum)))
	}
	if a.maximum != nil {
		element.Maximum = new(min(*a.maximum, *cmp.Or(element.Maximum, a.maximum)))
	}
	switch {
	case a.defaults == nil:
	case element != s:
		s.Default, _ = json.Marshal(a.defaults) // they are valid JSON
	default:
		s.Default = a.defaults[len(a.defaults)-1]
	}
}

// elementOf returns the schema of the elements of a list, and any other schema as it is.
func elementOf(s *infer.Schema) *infer.Schema { return cmp.Or(s.Items, s) }

// jsonType returns the type of a schema besides null, or "".
func jsonType(s *infer.Schema) string {
	if len(s.Types) > 0 {
		return s.Types[len(s.Types)-1] // null comes first
	}
	return s.Type
}
