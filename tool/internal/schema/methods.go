package schema

import (
	"encoding"
	"encoding/json"
	"reflect"

	"github.com/go-json-experiment/json/jsontext"
)

// These are the interfaces of encoding/json/v2, which Go 1.26 cannot import.
type (
	marshalerTo interface {
		MarshalJSONTo(*jsontext.Encoder) error
	}
	unmarshalerFrom interface {
		UnmarshalJSONFrom(*jsontext.Decoder) error
	}
)

// EncodesItself reports whether a type, or a pointer to it, has a method that encoding/json calls
// to write it.
func EncodesItself(t reflect.Type) bool {
	pointer := reflect.PointerTo(t)
	return custom(pointer, false) || isText(pointer, false)
}

// custom reports whether a type has a JSON encoding of its own.
func custom(t reflect.Type, input bool) bool {
	if pointee(t) == reflect.TypeFor[json.Number]() {
		return false // Go 1.27 gives it methods, but they keep the rules for numbers
	}
	if input {
		pointer := reflect.PointerTo(t)
		return implements[json.Unmarshaler](pointer) || onJSONv2 && implements[unmarshalerFrom](pointer)
	}
	return implements[json.Marshaler](t) || onJSONv2 && implements[marshalerTo](t)
}

// isText reports whether a type reads or writes itself as text.
func isText(t reflect.Type, input bool) bool {
	if input {
		return implements[encoding.TextUnmarshaler](reflect.PointerTo(t))
	}
	return implements[encoding.TextMarshaler](t) || onJSONv2 && implements[encoding.TextAppender](t)
}

func implements[Interface any](t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[Interface]())
}
