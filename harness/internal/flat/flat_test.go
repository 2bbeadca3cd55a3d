package flat

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool"
)

func TestReferencesIntoAlternativesKeepTheirTargets(t *testing.T) {
	flattened := Schema([]byte(`{"type":"object","$defs":{"day":{"type":"string"}},"anyOf":[
		{"properties":{"from":{"$ref":"#/$defs/day"}}},
		{"properties":{"to":{"$ref":"#/anyOf/0/properties/from"}}}]}`), "anyOf")
	assert.Nil(t, membersOf(flattened).get("anyOf"))
	run := func(context.Context, json.RawMessage) (string, error) { return "", nil }
	_, err := tool.New(tool.Spec[json.RawMessage, string]{Name: "t", Parameters: flattened, Run: run})
	assert.NoError(t, err)

	assert.NotContains(t, string(Schema([]byte(`{"anyOf":[{"required":["a"]}]}`), "anyOf")), "$defs")
}
