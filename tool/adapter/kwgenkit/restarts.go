package kwgenkit

import (
	"fmt"
	"reflect"

	"github.com/firebase/genkit/go/ai"
)

// restartsIn returns the calls that Genkit will restart for these options, in the order in which
// they were passed. Genkit runs them before any middleware of the model sees their message.
//
// Genkit ignores a restart if its call has a result, a response or an earlier restart. Those are
// left out, or later calls would wait for them in vain.
func restartsIn(opts []ai.GenerateOption) ([]*ai.ToolRequest, error) {
	responses, err := resumeParts(opts, "RespondParts")
	if err != nil {
		return nil, err
	}
	restarts, err := resumeParts(opts, "RestartParts")
	if err != nil {
		return nil, err
	}
	type callID struct{ name, ref string }
	isResolved := map[callID]bool{}
	for _, p := range responses {
		if p != nil && p.ToolResponse != nil {
			isResolved[callID{p.ToolResponse.Name, p.ToolResponse.Ref}] = true
		}
	}
	var requests []*ai.ToolRequest
	for _, p := range restarts {
		if p == nil || p.ToolRequest == nil {
			continue // Genkit reports it
		}
		id := callID{p.ToolRequest.Name, p.ToolRequest.Ref}
		_, hasResult := p.Metadata["pendingOutput"]
		if !hasResult && !isResolved[id] {
			requests = append(requests, p.ToolRequest)
		}
		isResolved[id] = true
	}
	return requests, nil
}

// resumeParts returns the parts that the options for a resume have in one of their fields.
func resumeParts(opts []ai.GenerateOption, field string) (all []*ai.Part, err error) {
	resumeOption := reflect.TypeOf(ai.WithToolRestarts())
	for _, opt := range opts {
		if reflect.TypeOf(opt) != resumeOption {
			continue
		}
		parts, err := partsIn(reflect.ValueOf(opt), field)
		if err != nil {
			return nil, err
		}
		all = append(all, parts...)
	}
	return all, nil
}

// partsIn reads an exported field of a type that Genkit does not export. Genkit has no other way to
// tell what an option holds.
func partsIn(option reflect.Value, name string) ([]*ai.Part, error) {
	var field reflect.Value
	if fields := reflect.Indirect(option); fields.Kind() == reflect.Struct {
		field = fields.FieldByName(name)
	}
	if !field.IsValid() || field.Type() != reflect.TypeFor[[]*ai.Part]() {
		return nil, fmt.Errorf("kwgenkit: cannot keep the order of restarts with this version of Genkit, "+
			"whose %v has no field %s: upgrade kwgenkit, or use an older Genkit", option.Type(), name)
	}
	return field.Interface().([]*ai.Part), nil
}
