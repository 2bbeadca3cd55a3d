package tool

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

var errExternalInAsync = errors.New("an external tool cannot be async: give it a Run that waits for the result")

// checkAsync returns an error if a lane has a setting under which an [Async] could not keep its promises.
func checkAsync(l *Lane) error {
	if l.pipeline.AskWhen != AskEach {
		return errors.New("with AskFirst and AskInOrder, a question holds up unrelated calls: use AskEach")
	}
	if !isKeyed(l.lane) {
		return fmt.Errorf("%w: async calls need the admission plan.NewKeyed: remove exec.Admit", exec.ErrOption)
	}
	tools, _ := safely(func() ([]*Tool, error) { return l.tools.List(), nil })
	for _, t := range tools {
		if t != nil && t.External {
			return fmt.Errorf("%s: %w", t.Name, errExternalInAsync)
		}
	}
	return nil
}

// isKeyed reports whether a lane has the keyed admission, or a limit of 1, under which all
// admissions are the same. Options are opaque, and package exec shares no internal package with
// this one. Reading the fields spares an exported method that no user needs. Both packages are in
// one module, so a test notices if the fields change.
func isKeyed(l *exec.Lane) bool {
	fields := reflect.ValueOf(l).Elem()
	limit := fields.FieldByName("limit").Int()
	admission := fields.FieldByName("admission").Elem().Type()
	return limit == 1 || admission == reflect.TypeOf(plan.NewKeyed())
}
