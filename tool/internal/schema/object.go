package schema

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/internal/rawjson"
)

// An object is a JSON object that keeps its order, because models write arguments in that order.
type object struct {
	members []member
	changed bool
}

type member struct {
	name  string
	value json.RawMessage
}

// editObject returns raw with the changes of edit. Any value but an object stays as it is.
func editObject(raw json.RawMessage, edit func(*object)) json.RawMessage {
	if jsontext.Value(raw).Kind() != '{' {
		return raw
	}
	var o object
	for name, value := range rawjson.Entries(jsontext.Value(raw)) {
		o.members = append(o.members, member{name, json.RawMessage(value)})
	}
	edit(&o)
	if !o.changed {
		return raw
	}
	var encoded [][]byte
	for _, m := range o.members {
		name, _ := jsontext.AppendQuote(nil, m.name) // it came from JSON
		encoded = append(encoded, fmt.Appendf(name, ":%s", m.value))
	}
	return fmt.Appendf(nil, "{%s}", bytes.Join(encoded, []byte(",")))
}

func (o *object) index(name string) int {
	return slices.IndexFunc(o.members, func(m member) bool { return m.name == name })
}

func (o *object) get(name string) json.RawMessage {
	i := o.index(name)
	if i < 0 {
		return nil
	}
	return o.members[i].value
}

func (o *object) set(name string, value json.RawMessage) {
	if o.index(name) < 0 {
		o.members = append(o.members, member{name: name})
	}
	o.setAt(o.index(name), value)
}

func (o *object) setAt(i int, value json.RawMessage) {
	o.changed = o.changed || !bytes.Equal(o.members[i].value, value)
	o.members[i].value = value
}

// add sets a member that is missing or null, as a nil map or slice makes it.
func (o *object) add(name, value string) {
	old := o.get(name)
	if old == nil || string(old) == "null" {
		o.set(name, json.RawMessage(value))
	}
}

func (o *object) remove(names ...string) {
	o.members = slices.DeleteFunc(o.members, func(m member) bool { return slices.Contains(names, m.name) })
	o.changed = true
}

// hasType reports whether a schema names the type, alone or in a list.
func (o *object) hasType(name string) bool {
	return bytes.Contains(o.get("type"), []byte(`"`+name+`"`))
}
