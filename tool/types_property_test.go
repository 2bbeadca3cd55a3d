package tool_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/big"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// samples has values of the types that cannot be filled by their kind.
var samples = []any{
	time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC), netip.MustParseAddr("::1"), net.ParseIP("10.0.0.1"),
	big.NewInt(-7), json.Number("1.5e3"), json.RawMessage(`{"a":[1]}`), colour(1),
}

var (
	scalarTypes = typesOf(false, "", 0, int8(0), int64(0), uint8(0), uint32(0), uint64(0),
		float32(0), 0.0, time.Second, level(0), urgency(0))
	keyTypes  = typesOf("", 0, uint8(0), netip.Addr{}, colour(0))
	leafTypes = slices.Concat(scalarTypes, typesOf(samples...), typesOf([]byte{}, blob{}, []level{},
		filter{}, link{}, forest{}, struct{}{}), []reflect.Type{reflect.TypeFor[any]()})
)

func typesOf(values ...any) (types []reflect.Type) {
	for _, v := range values {
		types = append(types, reflect.TypeOf(v))
	}
	return types
}

func drawType(t *rapid.T, depth int) reflect.Type {
	kinds := []string{"leaf", "scalar", "pointer", "slice", "array", "map", "struct"}
	if depth == 0 {
		kinds = kinds[:2]
	}
	switch rapid.SampledFrom(kinds).Draw(t, "kind") {
	case "scalar":
		return rapid.SampledFrom(scalarTypes).Draw(t, "type")
	case "pointer":
		return reflect.PointerTo(drawType(t, depth-1))
	case "slice":
		return reflect.SliceOf(drawType(t, depth-1))
	case "array":
		return reflect.ArrayOf(2, drawType(t, depth-1))
	case "map":
		return reflect.MapOf(rapid.SampledFrom(keyTypes).Draw(t, "key"), drawType(t, depth-1))
	case "struct":
		return drawStruct(t, depth-1)
	}
	return rapid.SampledFrom(leafTypes).Draw(t, "type")
}

// drawStruct takes the names of all structs from one short list, so that embedded fields collide.
func drawStruct(t *rapid.T, depth int) reflect.Type {
	var fields []reflect.StructField
	for _, name := range []string{"A", "B", "C", "D"}[:rapid.IntRange(1, 4).Draw(t, "fields")] {
		f := reflect.StructField{Name: name}
		f.Anonymous = depth > 0 && rapid.IntRange(0, 2).Draw(t, "embedded") == 0
		if f.Anonymous {
			f.Type = drawStruct(t, depth-1)
			if rapid.Bool().Draw(t, "by pointer") {
				f.Type = reflect.PointerTo(f.Type)
			}
		} else {
			f.Type = drawType(t, depth)
		}
		names := []string{"", "", name, strings.ToLower(name), "é " + name, "-",
			name + "'s", "€" + name, "'" + name + "'"} // Go 1.26 and 1.27 read these differently
		options := []string{"", ",omitempty", ",omitzero", ",string", ",omitempty,string", ",embed", ",string "}
		tag := rapid.SampledFrom(names).Draw(t, "name") + rapid.SampledFrom(options).Draw(t, "options")
		f.Tag = reflect.StructTag(fmt.Sprintf("json:%q", tag))
		fields = append(fields, f)
	}
	return reflect.StructOf(fields)
}

// fill draws a value. With nils, it leaves some pointers, slices and maps nil.
func fill(t *rapid.T, v reflect.Value, nils bool, depth int) {
	if i := slices.Index(typesOf(samples...), v.Type()); i >= 0 {
		v.Set(reflect.ValueOf(samples[i]))
		return
	}
	kind := v.Kind()
	if kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map {
		endsChain := v.Type() == reflect.TypeFor[*link]() && depth > 4
		if endsChain || nils && rapid.Bool().Draw(t, "nil") {
			return
		}
	}
	switch kind {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem(), nils, depth+1)
	case reflect.Slice, reflect.Array:
		if kind == reflect.Slice {
			length := rapid.IntRange(0, max(0, 2-depth/4)).Draw(t, "length")
			v.Set(reflect.MakeSlice(v.Type(), length, length))
		}
		for i := range v.Len() {
			fill(t, v.Index(i), nils, depth+1)
		}
	case reflect.Map:
		key, element := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(t, key, nils, depth+1)
		fill(t, element, nils, depth+1)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, element)
	case reflect.Struct:
		for i := range v.NumField() {
			fill(t, v.Field(i), nils, depth+1)
		}
	case reflect.Interface:
		v.Set(reflect.ValueOf(rapid.SampledFrom([]any{true, "a", []any{}}).Draw(t, "any")))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, "bool"))
	case reflect.String:
		v.SetString(rapid.SampledFrom([]string{"", "a", "null", "\"\n<"}).Draw(t, "string"))
	case reflect.Float32, reflect.Float64:
		v.SetFloat(rapid.SampledFrom([]float64{0, -1.5, 1e-9, 1e30}).Draw(t, "float"))
	case reflect.Int, reflect.Int8, reflect.Int64:
		v.SetInt(rapid.Int64().Draw(t, "int"))
	default:
		v.SetUint(rapid.Uint64().Draw(t, "uint"))
	}
}

func validate(schema, value []byte) error {
	compiler := jsonschema.NewCompiler()
	parsed, _ := jsonschema.UnmarshalJSON(bytes.NewReader(schema))
	if err := compiler.AddResource("mem:///schema", parsed); err != nil {
		return err
	}
	compiled, err := compiler.Compile("mem:///schema")
	if err != nil {
		return err
	}
	parsed, _ = jsonschema.UnmarshalJSON(bytes.NewReader(value))
	return compiled.Validate(parsed)
}

func TestWhatEncodingJSONWritesIsAValidCall(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		typ := drawStruct(t, 3)
		parameters, output, check, err := tool.SchemasOf(typ)
		if err != nil { // no other type that is drawn may be refused
			require.Regexp(t, `colour is text already|have the JSON name "-"|"embed" is supported only`, err.Error())
			return
		}
		for _, nils := range []bool{false, true, true} {
			value := reflect.New(typ).Elem()
			fill(t, value, nils, 0)
			written, err := json.Marshal(value.Interface())
			require.NoError(t, err)

			require.Empty(t, check(written), "%v\n%s", typ, written)
			require.NoError(t, validate(output, written), "%s\n%s", output, written)
			// A model sees no null for a slice, and a list in place of the base64 of a []level.
			if !nils && !strings.Contains(typ.String(), "]tool_test.level") {
				require.NoError(t, validate(parameters, written), "%s\n%s", parameters, written)
			}

			arrived := reflect.New(typ)
			require.NoError(t, json.Unmarshal(written, arrived.Interface()))
			again, err := json.Marshal(arrived.Elem().Interface())
			require.NoError(t, err)
			// A pointer to nil and a hidden field arrive as zero, which an option can then leave out.
			if !nils && !strings.Contains(typ.String(), "omitzero") {
				require.Equal(t, string(written), string(again))
			}
		}

		var shown struct{ Properties map[string]json.RawMessage }
		require.NoError(t, json.Unmarshal(parameters, &shown))
		for name := range shown.Properties { // none is dropped on its way
			decoder := json.NewDecoder(strings.NewReader(fmt.Sprintf("{%q:null}", name)))
			decoder.DisallowUnknownFields()
			require.NoError(t, decoder.Decode(reflect.New(typ).Interface()))
		}
	})
}

// Types that are drawn cannot be passed to New, so this one has a field of each sort.
func TestAValueArrivesEqual(t *testing.T) {
	type input struct {
		*Paging
		ID     uint64 `json:"id,string"`
		Done   *bool  `json:"done,omitempty,string"`
		Data   blob
		Inks   map[colour][]*netip.Addr
		Counts map[int8]json.Number
		Where  *filter `json:",omitzero"`
		Chain  link
	}
	echo, err := echoOf[input]("")
	require.NoError(t, err)
	tools := newSet(t, echo)
	rapid.Check(t, func(t *rapid.T) {
		var value input
		fill(t, reflect.ValueOf(&value).Elem(), true, 0)
		written, err := json.Marshal(value)
		require.NoError(t, err)
		result := run(t, new(tool.Pipeline), tools, call("echo", string(written)))[0]
		require.False(t, result.IsError, result.Text())
		again, err := json.Marshal(result.Value) // with the same escapes
		require.NoError(t, err)
		require.Equal(t, string(written), string(again))
	})
}
