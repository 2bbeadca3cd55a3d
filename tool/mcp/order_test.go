package mcp_test

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

func TestOverlappingCallsAreSentInOrderUnlessOneIsHeldUp(t *testing.T) {
	for delay, firstIsPassed := range map[time.Duration]bool{time.Millisecond: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			s := &script{tools: []any{definition("a"), definition("b")}}
			s.call = func(c *scripted, id, _ json.RawMessage) {
				time.Sleep(time.Minute)
				c.answer(id, "done")
			}
			tools, _, err := start(t, mcp.Server{Name: "s", Transport: s.transport, Rules: rules.Rules{"*": {Free: true}}})
			require.NoError(t, err)
			delayFirst := func(next tool.Handler) tool.Handler {
				return func(ctx context.Context, in *tool.Invocation) (tool.Result, error) {
					if in.Index == 0 {
						time.Sleep(delay)
					}
					return next(ctx, in)
				}
			}
			pipeline, began := tool.Pipeline{Middleware: []tool.Middleware{delayFirst}}, time.Now()
			_, err = pipeline.Run(t.Context(), tools, []tool.Call{{Name: "s__a"}, {Name: "s__b"}})
			require.NoError(t, err)
			a, b := slices.Index(s.methods(), "tools/call a"), slices.Index(s.methods(), "tools/call b")
			assert.Equal(t, firstIsPassed, b < a)
			assert.Equal(t, delay+time.Minute, time.Since(began), "the calls overlap")
		})
	}
}
