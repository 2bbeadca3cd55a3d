// Package sdks shows how a host that has an agent loop already runs the calls of its model with keywave. There is a file for each
// of the official SDKs of Anthropic, OpenAI and Google.
//
// Each file has the loop twice: as the documentation of the SDK writes it, which runs the calls one by one, and with keywave. At
// most ten lines differ.
//
// The files named *_stream.go have loops that show the text as it comes, also one for OpenAI's chat
// completions. They run the calls when the stream has ended, and none that it has cut off.
//
// All loops with keywave send the images and notes of results to the model.
//
// A response without calls is not the answer if the provider has only paused the turn. The loops
// for Anthropic then send the message back. Google's SDK continues such a response by itself.
//
// anthropic_runner.go keeps the calls of the tool runner in Anthropic's SDK in order.
//
// It is a module of its own, because the SDKs take minutes to compile. Copy the loop that you need.
package sdks

import (
	"context"
	"encoding/json"
)

// A function is a tool of a host that does not use keywave.
type function struct {
	Name        string
	Description string
	Parameters  json.RawMessage // a JSON Schema
	Run         func(ctx context.Context, arguments json.RawMessage) (string, error)
}

// run runs a call without keywave.
func run(ctx context.Context, tools []function, name string, arguments []byte) (text string, failed bool) {
	for _, t := range tools {
		if t.Name == name {
			text, err := t.Run(ctx, arguments)
			if err != nil {
				return err.Error(), true
			}
			return text, false
		}
	}
	return "there is no such tool", true
}
