package rules

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	strict "github.com/go-json-experiment/json"
)

// explain rewords an error of the decoder, which speaks of Go types, for the author of a file.
func explain(err error) error {
	misfit, isMisfit := errors.AsType[*strict.SemanticError](err)
	if !isMisfit || misfit.GoType == nil {
		return err
	}
	path := slices.Collect(misfit.JSONPointer.Tokens())
	if len(path) == 0 {
		return errors.New("the text must be an object that has a rule for each name of a tool")
	}
	rule, last := path[0], path[len(path)-1]
	if errors.Is(misfit.Err, strict.ErrUnknownName) {
		where := ""
		if len(path) > 2 {
			where = fmt.Sprintf(" in %q", path[1])
		}
		return fmt.Errorf("rule %q: unknown setting %q%s; the valid settings are %s",
			rule, last, where, settingsOf(misfit.GoType))
	}
	return fmt.Errorf("rule %q: the value at %q must be %s", rule, misfit.JSONPointer, describe(misfit.GoType))
}

// describe says which JSON fits a type.
func describe(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "a string"
	case reflect.Slice:
		return "a list, in which each entry is " + describe(t.Elem())
	case reflect.Struct:
		return "an object with some of the settings " + settingsOf(t)
	case reflect.Map:
		return "an object"
	}
	return "a number that is not too large" // in readsIf, which takes every other value
}

func settingsOf(t reflect.Type) string {
	var names []string
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}
