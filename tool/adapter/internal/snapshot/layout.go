package snapshot

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// A layout says which parts of a type are copied.
type layout struct {
	staysShared bool

	// These are the indexes of a struct's fields, as in [reflect.Value.FieldByIndex].
	embeddedPointers [][]int // outer ones first
	encodedFields    [][]int
}

var layouts sync.Map // the *layout of each reflect.Type

func layoutOf(t reflect.Type) *layout {
	if known, found := layouts.Load(t); found {
		return known.(*layout)
	}
	l := &layout{staysShared: staysShared(t)}
	if t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct {
		l.staysShared = layoutOf(t.Elem()).staysShared
	}
	if t.Kind() == reflect.Struct {
		fields := l.collect(field{}, []reflect.Type{t})
		isOpaque := len(fields) == 0 // such as io.EOF, which is known by its address
		l.staysShared = l.staysShared || isOpaque
		for _, f := range fields {
			if !f.staysShared && !slices.ContainsFunc(fields, f.isHiddenBy) {
				l.encodedFields = append(l.encodedFields, f.index)
			}
		}
	}
	layouts.Store(t, l)
	return l
}

// A field is one that JSON encodes, unless another one hides it.
type field struct {
	index       []int
	name        string // in JSON
	isTagged    bool   // the name comes from a tag
	staysShared bool   // also if it is promoted from a struct that does
}

// isHiddenBy follows the rules of [json.Marshal] for fields with the same name.
func (f field) isHiddenBy(other field) bool {
	switch {
	case other.name != f.name, slices.Equal(other.index, f.index):
		return false
	case len(other.index) != len(f.index):
		return len(other.index) < len(f.index)
	}
	return other.isTagged || !f.isTagged
}

// collect returns the own and the promoted fields of the last struct in a chain of embedded ones,
// and adds the pointers on their way to l.
func (l *layout) collect(parent field, chain []reflect.Type) []field {
	var fields []field
	for declared := range chain[len(chain)-1].Fields() {
		tag := declared.Tag.Get("json")
		name, _, _ := strings.Cut(tag, ",")
		f := field{
			index:       slices.Concat(parent.index, declared.Index),
			name:        cmp.Or(name, declared.Name),
			isTagged:    name != "",
			staysShared: parent.staysShared || staysShared(declared.Type),
		}
		target := declared.Type
		isPointer := target.Kind() == reflect.Pointer
		if isPointer {
			target = target.Elem()
		}
		embedsStruct := declared.Anonymous && target.Kind() == reflect.Struct
		switch {
		case tag == "-", !declared.IsExported() && !embedsStruct:
		case f.isTagged, !embedsStruct:
			fields = append(fields, f)
		case !slices.Contains(chain, target): // a struct can embed a pointer to its own type
			if isPointer && !f.staysShared {
				l.embeddedPointers = append(l.embeddedPointers, f.index)
			}
			promoted := l.collect(f, append(chain, target))
			fields = append(fields, promoted...)
		}
	}
	return fields
}

// canRefer reports whether values of a type can refer to data that JSON encodes.
func canRefer(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.Map, reflect.Slice, reflect.Interface, reflect.Struct, reflect.Array:
		return true
	}
	return false
}

// staysShared reports whether copying could do harm. A lock that is copied while it is held stays
// locked for good, and a type that encodes itself may guard its data in ways of its own.
func staysShared(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer:
		return encodesItself(t.Elem()) || hasLock(t.Elem())
	case reflect.Map, reflect.Slice:
		return encodesItself(t) || hasLock(t.Elem())
	}
	return encodesItself(t) || hasLock(t)
}

func encodesItself(t reflect.Type) bool {
	_, streams := reflect.PointerTo(t).MethodByName("MarshalJSONTo") // its interface needs Go 1.27
	return streams || implements[json.Marshaler](t) || implements[encoding.TextMarshaler](t)
}

// hasLock also finds atomic values, and protobuf messages, which have a lock for the sake of go vet.
func hasLock(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Array:
		return hasLock(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if hasLock(field.Type) {
				return true
			}
		}
	}
	return implements[sync.Locker](t) || t.PkgPath() == "sync/atomic"
}

func implements[Interface any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[Interface]())
}
