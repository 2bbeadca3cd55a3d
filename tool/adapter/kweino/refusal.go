package kweino

import (
	"context"
	"errors"

	"github.com/cloudwego/eino/compose"
	"github.com/cloudwego/eino/schema"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/validate"
)

type unknownToolsHandler = func(ctx context.Context, name, arguments string) (string, error)

// guardUnknown puts the guard before the host's handler for unknown tools.
func (n *node) guardUnknown(host unknownToolsHandler) unknownToolsHandler {
	return func(ctx context.Context, name, arguments string) (result string, err error) {
		call := adapter.Call{ID: compose.GetToolCallID(ctx), Name: name, Arguments: arguments}
		err = n.runUnknown(ctx, call, func(ctx context.Context) error {
			m, inMessage := ctx.Value(messageKey{}).(*message)
			if inMessage && m.isGivenUp(ctx) {
				return &hint.Refusal{Tool: name, Reason: errGivenUp}
			}
			result, err = host(ctx, name, arguments)
			return err
		})
		if hint.IsRefusal(err) {
			return err.Error(), nil
		}
		return result, err
	}
}

// runUnknown gives a call the last place in its message, so that the guard does not mistake the
// other calls for those of another session. A serial node would start these only afterwards.
func (n *node) runUnknown(ctx context.Context, c adapter.Call, body func(context.Context) error) error {
	m, inMessage := ctx.Value(messageKey{}).(*message)
	ctx = hint.With(ctx, hint.Facts{UnknownTool: true})
	if inMessage && !n.serial {
		order := m.orderIn(n)
		order.Expect(c)
		err := order.Run(ctx, c, body)
		if !errors.Is(err, exec.ErrPaused) { // it has no order to keep, so it need not be held back
			return err
		}
	}
	return n.guard.NewOrder().Run(ctx, c, body)
}

// checkArguments checks a call against the schema of its tool, if that was in the configuration.
func (n *node) checkArguments(ctx context.Context, c adapter.Call) error {
	for _, t := range n.tools {
		info, err := t.Info(ctx)
		if err != nil || info.Name != c.Name {
			continue
		}
		if parameters, err := info.ToJSONSchema(); err == nil {
			return validate.Lenient(parameters).Check(c.Arguments)
		}
	}
	return nil
}

// textOutput returns a text as the output of any of eino's four kinds of tools.
func textOutput[Out any](text string) *Out {
	parts := &schema.ToolResult{Parts: []schema.ToolOutputPart{{Type: schema.ToolPartTypeText, Text: text}}}
	output := new(Out)
	switch output := any(output).(type) {
	case *compose.ToolOutput:
		output.Result = text
	case *compose.StreamToolOutput:
		output.Result = schema.StreamReaderFromArray([]string{text})
	case *compose.EnhancedInvokableToolOutput:
		output.Result = parts
	case *compose.EnhancedStreamableToolOutput:
		output.Result = schema.StreamReaderFromArray([]*schema.ToolResult{parts})
	}
	return output
}
