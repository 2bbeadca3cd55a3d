package snapshot

import (
	"reflect"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/tool/internal/schema"
)

// A layout says which parts of a type are copied.
type layout struct {
	staysShared bool
	fields      []field // of a struct, or of the one that a pointer refers to
}

// A field is one that JSON encodes, or an embedded struct with such fields.
type field struct {
	index   int
	partial *layout // if the outer struct hides some of its fields; otherwise that of its type applies
}

var layouts sync.Map // the *layout of each reflect.Type

func layoutOf(t reflect.Type) *layout {
	known, found := layouts.Load(t)
	if !found {
		// Calls that race here must agree on one layout, because copies are found by it.
		known, _ = layouts.LoadOrStore(t, newLayout(t))
	}
	return known.(*layout)
}

func newLayout(t reflect.Type) *layout {
	if pointee(t).Kind() != reflect.Struct {
		return &layout{staysShared: staysShared(t)}
	}
	return structLayout(t, schema.EncodedFields(pointee(t)))
}

// structLayout returns the layout of a struct or its pointer, given the fields that JSON encodes.
func structLayout(t reflect.Type, encoded [][]int) *layout {
	isOpaque := len(encoded) == 0 // such as io.EOF, which is known by its address
	l := &layout{staysShared: isOpaque || staysShared(t)}
	for declared := range pointee(t).Fields() {
		f := field{index: declared.Index[0]}
		var within [][]int // the rest of each index that begins at this field
		for _, index := range encoded {
			if index[0] == f.index {
				within = append(within, index[1:])
			}
		}
		if len(within) == 0 {
			continue
		}
		isEmbedded := len(within[0]) > 0
		if isEmbedded && !slices.EqualFunc(within, schema.EncodedFields(pointee(declared.Type)), slices.Equal) {
			f.partial = structLayout(declared.Type, within)
		}
		l.fields = append(l.fields, f)
	}
	return l
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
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
		return schema.EncodesItself(t.Elem()) || hasLock(t.Elem())
	case reflect.Map, reflect.Slice:
		return schema.EncodesItself(t) || hasLock(t.Elem())
	}
	return schema.EncodesItself(t) || hasLock(t)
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
	isLock := reflect.PointerTo(t).Implements(reflect.TypeFor[sync.Locker]())
	return isLock || t.PkgPath() == "sync/atomic"
}
