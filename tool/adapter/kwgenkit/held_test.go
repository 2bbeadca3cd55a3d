package kwgenkit

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

func TestAWaitingCallHoldsBackNoImmediateCallAndCostsNoLookup(t *testing.T) {
	lookups := 0
	guard, err := adapter.New(adapter.Config{
		Rules: rules.Rules{"stop": {Immediate: true}},
		ContextFuncs: map[string]adapter.ContextFunc{"refund": func(context.Context, json.RawMessage) (plan.Call, error) {
			lookups++
			return plan.Free(), nil
		}},
	})
	require.NoError(t, err)
	newCall := func(name string, hasCome bool) *call {
		c := &call{Call: adapter.Call{Name: name}}
		c.taken.Store(hasCome)
		return c
	}
	absent, waiting := newCall("shell", false), newCall("shell", true)
	stop, refund := newCall("stop", true), newCall("refund", true)

	m := &message{calls: []*call{absent, waiting, stop}}
	assert.False(t, m.followsTurnedAway(t.Context(), guard, stop))
	m = &message{calls: []*call{waiting, refund}}
	assert.False(t, m.followsTurnedAway(t.Context(), guard, refund))
	assert.Zero(t, lookups)
}

func TestAChangedCallIsTurnedAwayOnlyForAnEarlierOne(t *testing.T) {
	held, original := &call{Call: adapter.Call{Name: "shell"}}, &call{Call: adapter.Call{Name: "write"}}
	turnedAway := &call{Call: adapter.Call{Name: "write"}}
	turnedAway.taken.Store(true)
	turnedAway.turnedAway.Store(true)
	isTurnedAway := func(calls ...*call) bool {
		m := &message{calls: calls}
		return m.followsTurnedAway(t.Context(), nil, m.take("write", json.RawMessage(`{"added": 1}`)))
	}
	assert.True(t, isTurnedAway(held, turnedAway, original))
	assert.False(t, isTurnedAway(held, original, turnedAway))
	assert.False(t, isTurnedAway(held, turnedAway))
}
