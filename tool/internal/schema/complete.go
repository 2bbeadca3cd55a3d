package schema

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/internal/rawjson"
)

// Complete returns the schema of an object in a form that providers accept, with the same meaning.
// OpenAI wants properties at the top and items for an array. Ollama, llama.cpp and older MCP
// clients cannot read a boolean as a schema, and llama.cpp refuses a reference to the top.
//
// An object below the top gets no properties. A validator would accept the same values, but models
// and grammars take an empty list of properties to mean that the object must be empty.
//
// schema is valid JSON without white space. What needs no change keeps its bytes.
func Complete(schema json.RawMessage) json.RawMessage {
	// Where this keyword stands, items would take over the elements that it decides about.
	mayAddItems := !bytes.Contains(schema, []byte(`"unevaluatedItems":`))
	completed := editor(func(s *object) {
		if s.hasType("array") && mayAddItems {
			s.add("items", "{}")
		}
	}).schema(asObject(schema), 0)
	return withoutReferencesToTop(completed)
}

// WithoutBooleans makes only the change of [Complete] that older MCP clients need.
func WithoutBooleans(schema json.RawMessage) json.RawMessage {
	return editor(func(*object) {}).schema(schema, 0)
}

// asObject says that arguments are an object with properties, if their schema leaves that open.
func asObject(schema json.RawMessage) json.RawMessage {
	return editObject(withoutBoolean(schema), func(s *object) {
		s.add("type", `"object"`)
		if s.hasType("object") {
			s.add("properties", "{}")
		}
	})
}

func withoutBoolean(schema json.RawMessage) json.RawMessage {
	switch string(schema) {
	case "true":
		return json.RawMessage(`{}`)
	case "false":
		return json.RawMessage(`{"not":{}}`)
	}
	return schema
}

// withoutReferencesToTop makes such references lead to a copy of the top in "$defs".
func withoutReferencesToTop(schema json.RawMessage) json.RawMessage {
	if !bytes.Contains(schema, []byte(`"$ref":"#"`)) {
		return schema
	}
	name := "top"
	for bytes.Contains(schema, []byte(`"`+name+`":`)) {
		name += "_"
	}
	redirected := editor(func(s *object) {
		if string(s.get("$ref")) == `"#"` {
			s.set("$ref", json.RawMessage(`"#/$defs/`+name+`"`))
		}
	}).schema(schema, 0)
	if bytes.Equal(redirected, schema) {
		return schema
	}
	// Below an "$id", "#" means that part. And a copy must not repeat such a name.
	belowTop := editObject(schema, func(s *object) { s.remove("$id") })
	for _, keyword := range []string{`"$id":"`, `"$anchor":"`, `"$dynamicAnchor":"`} {
		if bytes.Contains(belowTop, []byte(keyword)) {
			return schema
		}
	}
	top := editObject(redirected, func(s *object) { s.remove("$schema", "$id", "$defs", "definitions") })
	return editObject(redirected, func(s *object) {
		s.add("$defs", "{}")
		s.set("$defs", editObject(s.get("$defs"), func(defs *object) { defs.set(name, top) }))
	})
}

// An editor changes each schema within a schema, and replaces those that are booleans.
type editor func(*object)

// editDepth bounds how deep edits go, because each level is read once for each level above it.
const editDepth = 64

// schema edits a schema, or a list of them.
func (edit editor) schema(raw json.RawMessage, depth int) json.RawMessage {
	if depth > editDepth {
		return raw
	}
	if jsontext.Value(raw).Kind() == '[' {
		var list [][]byte
		for _, element := range rawjson.Entries(jsontext.Value(raw)) {
			list = append(list, edit.schema(json.RawMessage(element), depth+1))
		}
		return fmt.Appendf(nil, "[%s]", bytes.Join(list, []byte(",")))
	}
	return editObject(withoutBoolean(raw), func(s *object) {
		for i, m := range s.members {
			s.setAt(i, edit.keyword(m, depth+1))
		}
		edit(s)
	})
}

// keyword edits the schemas in the value of a keyword. Other values, such as a default, are data.
func (edit editor) keyword(m member, depth int) json.RawMessage {
	switch m.name {
	case "properties", "patternProperties", "dependentSchemas", "$defs", "definitions":
		return editObject(m.value, func(named *object) {
			for i, m := range named.members {
				named.setAt(i, edit.schema(m.value, depth))
			}
		})
	case "items", "prefixItems", "contains", "propertyNames", "anyOf", "oneOf", "allOf", "not", "if", "then", "else":
		return edit.schema(m.value, depth)
	case "additionalProperties", "additionalItems", "unevaluatedProperties", "unevaluatedItems":
		if jsontext.Value(m.value).Kind() == '{' { // a boolean is the usual form here
			return edit.schema(m.value, depth)
		}
	}
	return m.value
}
