package schema

import (
	"bytes"
	"math/big"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keywave-go/keywave/tool/internal/rawjson"
)

// A Repairer corrects arguments as tool.Pipeline.RepairArguments describes. They have passed
// [rawjson.Check]. What needs no repair keeps its bytes.
type Repairer struct {
	Root        Shape
	NumbersOnly bool // only 2.0 becomes 2
}

// repairDepth bounds how deep repairs go, because each level is read once for each level above it.
const repairDepth = 32

func (r Repairer) query() *query { return &query{root: r.Root} }

// Arguments returns the repaired arguments.
func (r Repairer) Arguments(raw []byte) []byte {
	if inner := unwrap(raw); inner.Kind() == '{' {
		raw = inner
	} else if inner.Kind() == 'n' || string(inner) == emptyString {
		return []byte("{}")
	}
	return r.value(r.Root, raw, 0)
}

func (r Repairer) value(s Shape, v jsontext.Value, depth int) jsontext.Value {
	if v.Kind() == '"' && !r.NumbersOnly && !r.query().allows(s, "string") {
		if inner := unwrap(v); inner.Kind() != '"' && r.query().allows(s, typeOf(inner)) {
			v = inner
		}
	}
	switch kind := typeOf(v); {
	case kind == "integer" && bytes.ContainsAny(v, ".eE") && !r.query().allows(s, "number"):
		if n := number(v).Num(); n.BitLen() <= 128 { // 1e999 would become 200 times as long
			return n.Append(nil, 10)
		}
	case (kind == "object" || kind == "array") && depth < repairDepth:
		return r.container(s, v, depth)
	}
	return v
}

// container repairs the members of an object, or the elements of an array.
func (r Repairer) container(s Shape, v jsontext.Value, depth int) jsontext.Value {
	kind, changed := typeOf(v), false
	var names []string
	var values []jsontext.Value
	for name, old := range rawjson.Entries(v) {
		if kind == "array" {
			name = strconv.Itoa(len(values))
		}
		child := r.query().child(s, kind, name)
		if kind == "object" && r.blank(child, old) && !r.query().requires(s, name) {
			changed = true
			continue
		}
		repaired := r.value(child, old, depth+1)
		changed = changed || !bytes.Equal(old, repaired)
		names, values = append(names, name), append(values, repaired)
	}
	if !changed {
		return v
	}
	v = bytes.TrimSpace(v)
	out := append(make([]byte, 0, len(v)), v[0])
	for i, value := range values {
		if i > 0 {
			out = append(out, ',')
		}
		if kind == "object" {
			out, _ = jsontext.AppendQuote(out, names[i]) // it came from JSON
			out = append(out, ':')
		}
		out = append(out, value...)
	}
	return append(out, v[len(v)-1])
}

// blank reports whether v is null or "", and s refuses that.
func (r Repairer) blank(s Shape, v jsontext.Value) bool {
	kind := typeOf(v)
	if string(v) == `"null"` && !r.query().allows(s, "string") {
		kind = "null"
	}
	return !r.NumbersOnly && (kind == "null" || kind == emptyString) && !r.query().allows(s, kind)
}

// unwrap returns the JSON in a string, however often it is encoded. Other values stay as they are.
func unwrap(v jsontext.Value) jsontext.Value {
	for v.Kind() == '"' {
		inner, err := jsontext.AppendUnquote(nil, bytes.TrimSpace(v))
		if err != nil || rawjson.Check(inner) != nil {
			break
		}
		v = bytes.TrimSpace(inner)
	}
	return v
}

// typeOf returns the narrowest type of a value.
func typeOf(v jsontext.Value) string {
	switch kind := v.Kind(); {
	case kind == '{':
		return "object"
	case kind == '[':
		return "array"
	case string(v) == emptyString:
		return emptyString
	case kind == '"':
		return "string"
	case kind == 'n':
		return "null"
	case kind != '0':
		return "boolean"
	case !bytes.ContainsAny(v, ".eE") || number(v).IsInt():
		return "integer"
	}
	return "number"
}

// number returns the exact value of a number that is [computable].
func number(v jsontext.Value) *big.Rat {
	n, _ := new(big.Rat).SetString(string(bytes.TrimSpace(v)))
	return n
}
