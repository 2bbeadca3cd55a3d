// Package snapshot copies the result of a call while that call holds its claims. MCP servers encode
// a result later, when the next call may already be changing the data that it refers to.
//
// Encoding the result early would be simpler, but middleware that masks a result looks for its Go
// type, and would silently let the encoded form pass.
package snapshot

import "reflect"

// Of returns a value of the same type that shares no plain data with the original.
//
// It follows only what package json would encode, because the call may not have claimed the rest.
// Other fields keep their values, as in an assignment. Values that encode themselves or contain a
// lock stay shared, with all that they refer to.
func Of[T any](value T) T {
	copies{}.detach(reflect.ValueOf(&value).Elem())
	return value
}

// copies has the copy of each pointer, map and slice seen so far. That ends cycles, and keeps equal
// references equal, for middleware that masks a record in only one of its places.
type copies map[reference]reflect.Value

type reference struct {
	layout  *layout
	address uintptr
	length  int // of a slice
}

// detach replaces what v refers to by copies. v itself must already be part of the copy.
func (c copies) detach(v reflect.Value) {
	if canRefer(v.Type()) {
		c.detachBy(v, layoutOf(v.Type()))
	}
}

func (c copies) detachBy(v reflect.Value, layout *layout) {
	if layout.staysShared {
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		c.detachFields(v, layout)
	case reflect.Array:
		c.detachElements(v)
	case reflect.Interface:
		if !v.IsNil() && canRefer(v.Elem().Type()) {
			content := shallowCopy(v.Elem())
			c.detach(content)
			v.Set(content)
		}
	default:
		if !v.IsNil() {
			v.Set(c.copyOf(v, layout))
		}
	}
}

// copyOf returns the copy of a pointer, map or slice. Each is recorded before it is filled, so that
// a cycle finds it.
func (c copies) copyOf(v reflect.Value, layout *layout) reflect.Value {
	original := reference{layout: layout, address: v.Pointer()}
	if v.Kind() == reflect.Slice {
		original.length = v.Len()
	}
	copied, isKnown := c[original]
	if isKnown {
		return copied
	}
	switch v.Kind() {
	case reflect.Pointer:
		copied = shallowCopy(v.Elem()).Addr()
		c[original] = copied
		if copied.Elem().Kind() == reflect.Struct {
			c.detachFields(copied.Elem(), layout)
		} else {
			c.detach(copied.Elem())
		}
	case reflect.Slice:
		copied = reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		c[original] = copied
		reflect.Copy(copied, v)
		c.detachElements(copied)
	case reflect.Map:
		copied = reflect.MakeMapWithSize(v.Type(), v.Len())
		c[original] = copied
		member := reflect.New(v.Type().Elem()).Elem()
		for entry := v.MapRange(); entry.Next(); {
			member.SetIterValue(entry)
			c.detach(member)
			copied.SetMapIndex(entry.Key(), member)
		}
	}
	return copied
}

func (c copies) detachElements(list reflect.Value) {
	if !canRefer(list.Type().Elem()) { // saves visiting each byte of a file
		return
	}
	for i := range list.Len() {
		c.detach(list.Index(i))
	}
}

func (c copies) detachFields(v reflect.Value, layout *layout) {
	for _, f := range layout.fields {
		member := v.Field(f.index)
		if !member.CanSet() { // JSON encodes an embedded struct even if its type is not exported
			member = reflect.NewAt(member.Type(), member.Addr().UnsafePointer()).Elem()
		}
		if f.partial != nil {
			c.detachBy(member, f.partial)
		} else {
			c.detach(member)
		}
	}
}

func shallowCopy(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	return copied
}
