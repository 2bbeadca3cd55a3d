package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
)

// What follows from a Go type alone is computed once, as in package encoding/json, because hosts and
// tests build the same tools again and again. A program has only so many types, so nothing is evicted.
// Two goroutines can compute the same entry at once, which wastes time and does no harm.
//
// The bytes in an entry are shared. Whatever hands them to a user must copy them.
var (
	inputs  sync.Map // inputKey to *input
	outputs sync.Map // reflect.Type to json.RawMessage
)

type inputKey struct {
	in       reflect.Type
	untagged bool // a given schema takes the place of the tags
}

// An input is what follows from the type of a tool's arguments.
type input struct {
	accepted json.RawMessage
	compiled *Compiled       // of accepted
	shown    json.RawMessage // nil if the model sees a given schema
	err      error
}

// inputOf returns what follows from a type. Of the given schema, it only matters whether there is one.
func inputOf(in reflect.Type, given json.RawMessage) *input {
	key := inputKey{in, len(given) > 0}
	if known, ok := inputs.Load(key); ok {
		return known.(*input)
	}
	inferred, err := inferInput(in, given)
	if err != nil {
		inferred = &input{err: fmt.Errorf("type %v: %w", in, err)}
	}
	inputs.Store(key, inferred)
	return inferred
}

func inferInput(in reflect.Type, given json.RawMessage) (*input, error) {
	accepted, err := inferSchema(in, forCheck, given)
	if err != nil {
		return nil, err
	}
	compiled, err := compileSchema(accepted)
	if errors.Is(err, errNotObject) { // the user has written a Go type, not this schema
		return nil, fmt.Errorf("%w: use a struct or a map", errNotObject)
	}
	if err != nil {
		return nil, err
	}
	inferred := &input{accepted: accepted, compiled: compiled}
	if len(given) > 0 {
		return inferred, nil
	}
	shown, err := inferSchema(in, forModel, nil)
	if err != nil {
		return nil, err
	}
	inferred.shown = Complete(shown)
	return inferred, nil
}

// Output returns the schema of what a body returns, or nil if it does not follow from the type.
func Output(out reflect.Type) json.RawMessage {
	known, ok := outputs.Load(out)
	if !ok {
		known = inferOutput(out)
		outputs.Store(out, known)
	}
	return slices.Clone(known.(json.RawMessage))
}

func inferOutput(out reflect.Type) json.RawMessage {
	if out.Kind() == reflect.Interface || custom(out, false) {
		return nil
	}
	shown, err := inferSchema(out, forOutput, nil)
	if err != nil {
		return nil
	}
	return shown
}

// Forget empties the caches, so that a benchmark can measure the first use of a type again.
func Forget() {
	inputs.Clear()
	outputs.Clear()
}
