package schema

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// A field is a field of a struct as package encoding/json sees it. Its Index starts at the
// outermost struct.
type field struct {
	reflect.StructField
	name   string // in JSON
	tagged bool   // the name is from the tag
	omits  bool   // omitempty or omitzero
	quoted bool   // the option "string" applies

	// pointer is the Index of the innermost embedded pointer on the way to the field, or nil.
	pointer []int

	// unsettable says that the way to the field has a pointer which a decoder cannot allocate.
	unsettable bool

	// unsupported says why no schema can describe the field, or is nil.
	unsupported error
}

// EncodedFields returns the index of each field that encoding/json writes for a struct, in its order.
func EncodedFields(t reflect.Type) (indexes [][]int) {
	fields, _ := jsonFields(t) // they need not have a schema
	for _, f := range fields {
		indexes = append(indexes, f.Index)
	}
	return indexes
}

// jsonFields returns the fields that encoding/json reads and writes for a struct, in its order.
// That package does not export its rules, and they differ from those of [reflect.VisibleFields].
// The error is the first reason why no schema can describe them.
func jsonFields(t reflect.Type) (fields []field, err error) {
	taken := map[string]bool{}          // a name hides those in deeper structs
	expanded := map[reflect.Type]bool{} // a struct can embed a pointer to itself
	level := []field{{StructField: reflect.StructField{Type: t}}}
	for len(level) > 0 {
		var found, next []field
		for _, parent := range level {
			own, embedded := declaredFields(parent)
			found = append(found, own...)
			if !expanded[pointee(parent.Type)] {
				next = append(next, embedded...)
			}
			expanded[pointee(parent.Type)] = true
		}
		for _, f := range found {
			if f.unsupported != nil { // the option has its effect even if the name is hidden
				err = cmp.Or(err, fmt.Errorf("field %s: %w", f.Name, f.unsupported))
			}
			if taken[f.name] {
				continue
			}
			taken[f.name] = true
			rivals := rivalsFor(f.name, found)
			if len(rivals) == 1 {
				fields = append(fields, rivals[0])
			} else if rivals[0].Name != rivals[1].Name { // otherwise Go hides them too
				err = cmp.Or(err, fmt.Errorf("%s and %s have the JSON name %q, so neither gets a value",
					rivals[0].Name, rivals[1].Name, f.name))
			}
		}
		level = next
	}
	slices.SortFunc(fields, func(a, b field) int { return slices.Compare(a.Index, b.Index) })
	return fields, err
}

// rivalsFor returns the fields with a JSON name: those that have it from a tag, or else all.
func rivalsFor(name string, fields []field) []field {
	var tagged, untagged []field
	for _, f := range fields {
		if f.name == name && f.tagged {
			tagged = append(tagged, f)
		} else if f.name == name {
			untagged = append(untagged, f)
		}
	}
	if len(tagged) > 0 {
		return tagged
	}
	return untagged
}

// declaredFields returns the fields of the struct in parent, and the structs that it embeds.
func declaredFields(parent field) (own, embedded []field) {
	for declared := range pointee(parent.Type).Fields() {
		written := declared.Tag.Get("json")
		isStruct := pointee(declared.Type).Kind() == reflect.Struct
		embedsStruct := declared.Anonymous && isStruct
		if written == "-" || !declared.IsExported() && !embedsStruct {
			continue
		}
		tag := parseJSONTag(written)
		isPointer := declared.Type.Kind() == reflect.Pointer
		f := field{
			StructField: declared,
			name:        declared.Name,
			tagged:      tag.name != "",
			omits:       tag.omits,
			quoted:      tag.quoted && isScalar(pointee(declared.Type)),
			pointer:     parent.pointer,
			unsettable:  parent.unsettable || isPointer && !declared.IsExported(),
			unsupported: unsupportedOption(tag, pointee(declared.Type)),
		}
		f.Index = slices.Concat(parent.Index, declared.Index)
		if f.tagged {
			f.name = tag.name
		}
		flattened := embedsStruct && !f.tagged || tag.embed && isStruct
		if !flattened {
			own = append(own, f)
			continue
		}
		if isPointer {
			f.pointer = f.Index
		}
		embedded = append(embedded, f)
	}
	return own, embedded
}

// unsupportedOption returns an error if a field of type t would not get its arguments with this tag.
func unsupportedOption(tag jsonTag, t reflect.Type) error {
	isStringMap := t.Kind() == reflect.Map && t.Key().Kind() == reflect.String
	takesUnknownMembers := isStringMap || t == reflect.TypeFor[json.RawMessage]()
	switch {
	case tag.hasFormat:
		return errors.New(`encoding/json refuses the option "format": ` +
			`remove it, or use a type with an UnmarshalText method`)
	case tag.embed && takesUnknownMembers:
		return errors.New(`the option "embed" is supported only for a struct: ` +
			`replace it with a name for the field`)
	}
	return nil
}

// pointee returns T for *T, and any other type as it is.
func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer && t.Name() == "" {
		return t.Elem()
	}
	return t
}

func isScalar(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Bool, reflect.String, reflect.Float32, reflect.Float64:
		return true
	}
	return isInteger(t)
}

func isInteger(t reflect.Type) bool {
	return reflect.Int <= t.Kind() && t.Kind() <= reflect.Uintptr
}
