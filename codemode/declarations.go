package codemode

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/keywave-go/keywave/tool"
)

// declarations declares tools in TypeScript: the object tools, with a function for each. The types come from the JSON Schemas.
// What TypeScript cannot say is unknown. The same tools always give the same text.
func declarations(tools []*tool.Tool) string {
	var b strings.Builder
	b.WriteString("declare const tools: {\n")
	for _, t := range tools {
		in, out := newSchema(t.Parameters), newSchema(t.Output)
		delete(in.root, "nullable") // arguments are always an object
		optional := "?"
		if len(texts(in.root["required"])) > 0 {
			optional = ""
		}
		b.WriteString(comment("  ", t.Description))
		fmt.Fprintf(&b, "  %s(args%s: %s): Promise<%s>;\n", property(t.Name), optional, in.typeOf(in.root, "  "), out.typeOf(out.root, "  "))
	}
	b.WriteString("};")
	return b.String()
}

// A schema is a JSON Schema that is translated to a type.
type schema struct {
	root map[string]any
	refs []string // references that are being resolved: the type of one of them has no end
	room int      // how long the text can still get: with references, a short schema can describe a type of any length
}

func newSchema(raw json.RawMessage) *schema {
	s := &schema{refs: []string{"#"}, room: 64<<10 + 4*len(raw)}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if dec.Decode(&s.root) != nil {
		s.root = nil
	}
	return s
}

// typeOf returns the type that a part of the schema describes, for a line with that indentation.
func (s *schema) typeOf(part any, indent string) string {
	p, _ := part.(map[string]any)
	t := s.plainTypeOf(p, indent)
	if p["nullable"] != true { // OpenAPI's way to allow null
		return t
	}
	hasNull := t == "null" || strings.HasPrefix(t, "null | ") || strings.HasSuffix(t, " | null")
	if hasNull || t == "unknown" {
		return t
	}
	return t + " | null"
}

// plainTypeOf is typeOf without regard to the part's own "nullable".
func (s *schema) plainTypeOf(p map[string]any, indent string) string {
	if s.room -= 20 + len(indent); p == nil || s.room < 0 {
		return "unknown"
	}
	again := func(part any) string { return s.typeOf(part, indent) }
	if ref, ok := p["$ref"].(string); ok {
		if slices.Contains(s.refs, ref) {
			return "unknown"
		}
		s.refs = append(s.refs, ref)
		defer func() { s.refs = s.refs[:len(s.refs)-1] }()
		return again(s.resolve(ref))
	}
	if value, ok := p["const"]; ok {
		return s.literal(value)
	}
	properties, _ := p["properties"].(map[string]any)
	if len(properties) == 0 { // with properties, these words say which of them go together
		for _, word := range []string{"enum", "anyOf", "oneOf", "allOf"} {
			parts, _ := p[word].([]any)
			switch {
			case p[word] == nil:
			case word == "enum":
				return s.join(" | ", parts, s.literal)
			case word == "allOf":
				return s.join(" & ", parts, again)
			default:
				return s.join(" | ", parts, again)
			}
		}
	}
	if names, ok := p["type"].([]any); ok {
		return s.join(" | ", names, func(name any) string { return s.named(name, p, indent) })
	}
	return s.named(p["type"], p, indent)
}

// named returns the type of a part whose JSON type has that name.
func (s *schema) named(name any, part map[string]any, indent string) string {
	switch name {
	case "string", "boolean", "null":
		return name.(string)
	case "number", "integer":
		return "number"
	case "array":
		return s.array(part, indent)
	case nil:
		if part["properties"] == nil {
			return "unknown"
		}
	case "object":
	default:
		return "unknown"
	}
	return s.object(part, indent)
}

func (s *schema) array(part map[string]any, indent string) string {
	first, ok := part["prefixItems"].([]any)
	if !ok {
		return grouped(s.typeOf(part["items"], indent)) + "[]"
	}
	var elements []string
	for _, e := range first {
		elements = append(elements, s.typeOf(e, indent))
	}
	rest, _ := part["items"].(map[string]any)
	negated, negates := rest["not"].(map[string]any)
	closed := part["items"] == false || negates && len(negated) == 0 // Parameters have the second form
	if !closed {
		elements = append(elements, "..."+grouped(s.typeOf(part["items"], indent))+"[]")
	}
	return "[" + strings.Join(elements, ", ") + "]"
}

func (s *schema) object(part map[string]any, indent string) string {
	properties, _ := part["properties"].(map[string]any)
	others := "" // the type of the properties without a name here
	switch more := part["additionalProperties"].(type) {
	case nil:
		if len(properties) == 0 {
			others = "unknown"
		}
	case bool:
		if more {
			others = "unknown"
		}
	case map[string]any:
		others = "unknown" // in TypeScript, it must include the types of the named ones
		if len(properties) == 0 {
			others = s.typeOf(more, indent)
		}
	}
	switch {
	case len(properties) == 0 && others == "":
		return "{}"
	case len(properties) == 0:
		return "{ [key: string]: " + others + " }"
	}
	required := map[string]bool{}
	for _, name := range texts(part["required"]) {
		s.room -= len(name)
		required[name] = true
	}
	var b strings.Builder
	b.WriteString("{\n")
	inner := indent + "  "
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		p, _ := properties[name].(map[string]any)
		note := comment(inner, description(p))
		if s.room -= len(name) + len(note); s.room >= 0 {
			b.WriteString(note)
		}
		optional := "?"
		if required[name] {
			optional = ""
		}
		fmt.Fprintf(&b, "%s%s%s: %s;\n", inner, property(name), optional, s.typeOf(properties[name], inner))
	}
	if others != "" {
		fmt.Fprintf(&b, "%s[key: string]: %s;\n", inner, others)
	}
	b.WriteString(indent + "}")
	return b.String()
}

// resolve returns the part of the schema that a reference names, or nil.
func (s *schema) resolve(ref string) any {
	path, ok := strings.CutPrefix(ref, "#/")
	if !ok {
		return nil
	}
	var at any = s.root
	for name := range strings.SplitSeq(path, "/") {
		m, _ := at.(map[string]any)
		at = m[strings.NewReplacer("~1", "/", "~0", "~").Replace(name)]
	}
	return at
}

func (s *schema) literal(value any) string {
	text := string(quote(value))
	s.room -= len(text)
	return text
}

// join returns the union or the intersection of types. An unknown type includes all others.
func (s *schema) join(operator string, parts []any, typeOf func(any) string) string {
	var types []string
	seen := map[string]bool{}
	for _, part := range parts {
		t := typeOf(part)
		switch {
		case s.room < 0, t == "unknown" && operator == " | ":
			return "unknown"
		case t != "unknown" && !seen[t]:
			seen[t] = true
			types = append(types, t)
		}
	}
	if len(types) == 0 {
		return "unknown"
	}
	if len(types) > 1 && operator == " & " {
		for i, t := range types {
			types[i] = grouped(t)
		}
	}
	return strings.Join(types, operator)
}

// grouped puts a type in brackets if it needs them as a part of another one.
func grouped(t string) string {
	if strings.Contains(t, " | ") || strings.Contains(t, " & ") {
		return "(" + t + ")"
	}
	return t
}

// texts returns the strings in a list.
func texts(v any) (all []string) {
	list, _ := v.([]any)
	for _, e := range list {
		if s, ok := e.(string); ok {
			all = append(all, s)
		}
	}
	return all
}

// description returns what a schema says about a property besides its type.
func description(part map[string]any) string {
	text, _ := part["description"].(string)
	for _, word := range []string{"default", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf",
		"minLength", "maxLength", "pattern", "format", "minItems", "maxItems", "uniqueItems"} {
		if part[word] != nil {
			text += "\n@" + word + " " + string(quote(part[word]))
		}
	}
	return text
}

var (
	control    = regexp.MustCompile(`[^\P{Cc}\n\t]`)
	lineBreak  = strings.NewReplacer("\r\n", "\n", "\u2028", "\n", "\u2029", "\n", "*/", `*\/`)
	identifier = regexp.MustCompile(`^[A-Za-z_$][A-Za-z0-9_$]*$`)
)

// comment returns a text as a doc comment, which no text can end.
func comment(indent, text string) string {
	text = control.ReplaceAllString(lineBreak.Replace(strings.ToValidUTF8(text, "\uFFFD")), " ")
	lines := strings.Split(strings.TrimSpace(text), "\n")
	switch {
	case lines[0] == "":
		return ""
	case len(lines) == 1:
		return indent + "/** " + lines[0] + " */\n"
	}
	var b strings.Builder
	b.WriteString(indent + "/**\n")
	for _, line := range lines {
		b.WriteString(strings.TrimRight(indent+" * "+line, " \t") + "\n")
	}
	return b.String() + indent + " */\n"
}

// property returns a name as a property of a type. Some names mean something else without quotes.
func property(name string) string {
	reserved := []string{"new", "constructor", "get", "set", "async", "static", "readonly", "__proto__"}
	if identifier.MatchString(name) && !slices.Contains(reserved, name) {
		return name
	}
	return string(quote(strings.ToValidUTF8(name, "\uFFFD")))
}

// member returns a tool as a program writes it.
func member(name string) string {
	if p := property(bounded(name, 100)); p[0] == '"' {
		return "tools[" + p + "]"
	}
	return "tools." + name
}
