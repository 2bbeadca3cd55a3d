package adapter_test

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

// In the last of the equal places, the first call would wait for calls that come only after it.
func TestEqualCallsRunInASerialFramework(t *testing.T) {
	for name, tt := range map[string]struct{ expected, shown []string }{
		"no id":     {expected: []string{"", "", ""}, shown: []string{"", "", ""}},
		"equal id":  {expected: []string{"x", "x", "x"}, shown: []string{"x", "x", "x"}},
		"hidden id": {expected: []string{"1", "2", "3"}, shown: []string{"", "", ""}},
		"late id":   {expected: []string{"", "", ""}, shown: []string{"1", "2", "3"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				order := newGuard(t).NewOrder()
				for _, id := range tt.expected {
					order.Expect(edit(id, "a"))
				}
				for i, id := range tt.shown {
					err := order.Run(t.Context(), edit(id, "a"), second)
					require.NoError(t, err, "call %d", i+1)
				}
			})
		})
	}
}
