package kwgenkit

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/firebase/genkit/go/ai"
)

// restartsIn returns the calls that Genkit will restart for these options, in the order in which
// they were passed. Genkit runs them before any middleware of the model sees their message.
func restartsIn(opts []ai.GenerateOption) (restarts []*ai.ToolRequest, err error) {
	restartOption := reflect.TypeOf(ai.WithToolRestarts())
	for _, opt := range opts {
		if reflect.TypeOf(opt) != restartOption {
			continue
		}
		parts, err := restartParts(reflect.ValueOf(opt))
		if err != nil {
			return nil, err
		}
		for _, p := range parts {
			if willRun(p, restarts) {
				restarts = append(restarts, p.ToolRequest)
			}
		}
	}
	return restarts, nil
}

// restartParts reads an exported field of a type that Genkit does not export. Genkit has no other
// way to tell what an option holds.
func restartParts(option reflect.Value) ([]*ai.Part, error) {
	var field reflect.Value
	if fields := reflect.Indirect(option); fields.Kind() == reflect.Struct {
		field = fields.FieldByName("RestartParts")
	}
	if !field.IsValid() || field.Type() != reflect.TypeFor[[]*ai.Part]() {
		return nil, fmt.Errorf("kwgenkit: cannot keep the order of restarts with this version of Genkit, "+
			"whose %v has no field RestartParts: upgrade kwgenkit, or use an older Genkit", option.Type())
	}
	return field.Interface().([]*ai.Part), nil
}

// willRun reports whether Genkit acts on a restart. Later calls would wait in vain for one that it
// ignores, because the call has a result already, or has an earlier restart.
func willRun(restart *ai.Part, earlier []*ai.ToolRequest) bool {
	if restart == nil || !restart.IsToolRequest() || restart.ToolRequest == nil {
		return false
	}
	_, hasResult := restart.Metadata["pendingOutput"]
	isRepeated := slices.ContainsFunc(earlier, func(r *ai.ToolRequest) bool {
		return r.Name == restart.ToolRequest.Name && r.Ref == restart.ToolRequest.Ref
	})
	return !hasResult && !isRepeated
}
