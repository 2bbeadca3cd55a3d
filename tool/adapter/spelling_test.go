package adapter_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/rules"
)

// Some tool runners show a tool no id, and encode its arguments again. The numbers here are equal
// as float64.
func TestArgumentsThatAreEncodedAgainKeepTheirPlace(t *testing.T) {
	for _, ids := range [][2]string{{"", ""}, {"model", ""}, {"repeated", "repeated"}} {
		synctest.Test(t, func(t *testing.T) {
			guard, err := adapter.New(adapter.Config{Rules: rules.Rules{"add": rules.WritesKey("list", "list")}})
			require.NoError(t, err)
			order := guard.NewOrder()
			for i := range 3 {
				arguments := fmt.Sprintf(`{"n": 9000000000000000000%d, "list": "<a>"}`, i)
				order.Expect(adapter.Call{ID: ids[0], Name: "add", Arguments: arguments})
			}
			var ran []int
			var wg sync.WaitGroup
			for _, i := range []int{2, 1, 0} {
				arguments := fmt.Sprintf(`{"list":"\u003ca\u003e","n":9000000000000000000%d}`, i)
				call := adapter.Call{ID: ids[1], Name: "add", Arguments: arguments}
				wg.Go(func() {
					assert.NoError(t, order.Run(t.Context(), call, func(context.Context) error {
						ran = append(ran, i)
						return nil
					}))
				})
				synctest.Wait()
			}
			wg.Wait()
			assert.Equal(t, []int{0, 1, 2}, ran, "ids %q", ids)
		})
	}
}

func TestEqualCallsTakeTheirPlacesInOrderWhateverTheirSpelling(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard, err := adapter.New(adapter.Config{})
		require.NoError(t, err)
		order := guard.NewOrder()
		compact := adapter.Call{Name: "add", Arguments: `{"list":"a"}`}
		order.Expect(adapter.Call{Name: "add", Arguments: `{"list": "a"}`}, compact)
		for range 2 {
			assert.NoError(t, order.Run(t.Context(), compact, func(context.Context) error { return nil }))
		}
	})
}
