package schema

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json/jsontext"
)

// onJSONv2 reports whether encoding/json is built on encoding/json/v2, which is the default since
// Go 1.27. It then reads tags differently, and calls more methods. Comparing the types is more
// reliable than asking for the version of Go, because GOEXPERIMENT can change the default.
var onJSONv2 = reflect.TypeFor[json.RawMessage]() == reflect.TypeFor[jsontext.Value]()

// Go 1.26 with GOEXPERIMENT=jsonv2 treats two options differently than Go 1.27 does, so these
// functions try them out.
var (
	followsEmbed = sync.OnceValue(func() bool {
		var probe struct {
			Outer struct{ Inner int } `json:",embed"`
		}
		written, _ := json.Marshal(probe)
		return string(written) == `{"Inner":0}`
	})
	refusesFormat = sync.OnceValue(func() bool {
		var probe struct {
			Data []byte `json:",format:hex"`
		}
		_, err := json.Marshal(probe)
		return err != nil
	})
)

// A jsonTag is what encoding/json takes from the tag of a field.
type jsonTag struct {
	name      string // empty if the field keeps its Go name
	omits     bool   // omitempty or omitzero
	quoted    bool   // the option "string"
	embed     bool   // the option "embed", if it has an effect
	hasFormat bool   // the option "format", if it makes encoding/json fail
}

var (
	// validTagName matches the names that Go 1.26 takes from a tag. It ignores others.
	validTagName = regexp.MustCompile(`^[\pL\p{Nd}!#$%&()*+\-./:;<=>?@\[\]^_{|}~ ]+$`)

	leadingIdentifier = regexp.MustCompile(`^[\pL_][\pL\pN_]*`)
)

// parseJSONTag reads the value of the key "json" as the encoding/json of this program does.
func parseJSONTag(value string) jsonTag {
	name, rest, _ := strings.Cut(value, ",")
	options := strings.Split(rest, ",")
	tag := jsonTag{name: nameInTag(name)}
	if onJSONv2 {
		tag.hasFormat = strings.Contains(value, ",format:") && refusesFormat()
		for i, option := range options {
			options[i] = leadingIdentifier.FindString(option)
		}
		tag.embed = tag.name == "" && slices.Contains(options, "embed") && followsEmbed()
	}
	tag.omits = slices.Contains(options, "omitempty") || slices.Contains(options, "omitzero")
	tag.quoted = slices.Contains(options, "string")
	return tag
}

// nameInTag returns the name that encoding/json uses for the one that is written in a tag, or "".
func nameInTag(written string) string {
	switch {
	case validTagName.MatchString(written):
		return written
	case !onJSONv2:
		return ""
	case strings.ContainsAny(written, "\\'\"`"):
		return leadingIdentifier.FindString(written)
	}
	return strings.ToValidUTF8(written, "\uFFFD")
}
