package kwgenkit

import (
	"reflect"
	"testing"

	"github.com/firebase/genkit/go/ai"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
)

func TestAnOptionOfAnUnknownFormIsAnError(t *testing.T) {
	for _, option := range []any{&struct{ Restarts []*ai.Part }{}, &struct{ RestartParts []ai.Part }{}, func() {}} {
		_, err := partsIn(reflect.ValueOf(option), "RestartParts")
		assert.ErrorContains(t, err, "cannot keep the order of restarts")
	}
}

func TestPartsThatAreNoRestartsAreLeftToGenkit(t *testing.T) {
	option := ai.WithToolRestarts(nil, ai.NewTextPart("a"), ai.NewToolRequestPart(nil))
	restarts, err := restartsIn([]ai.GenerateOption{option, ai.WithToolResponses(nil, ai.NewTextPart("a"))})
	require.NoError(t, err)
	assert.Empty(t, restarts)
}

// Nothing would remove the marks, because the results of a resume are not sorted by them.
func TestEqualRestartsAreNotMarked(t *testing.T) {
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	restart := func(ref string) *ai.Part { return ai.NewToolRequestPart(&ai.ToolRequest{Name: "read", Ref: ref}) }
	r := &run{guard: guard}
	require.NoError(t, r.expectRestarts([]ai.GenerateOption{ai.WithToolRestarts(restart("a"), restart("b"))}))
	m := r.message.Load()
	m.calls[1].output = []byte(`{"output":1}`)
	assert.JSONEq(t, `{"output":1}`, string(m.markedOutput(m.calls[1])))
}
