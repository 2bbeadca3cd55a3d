package main

import (
	"crypto/sha3"
	"encoding/json"
	"testing"

	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/tooltest"
)

var world = tooltest.World[*shop]{
	New: func() (*shop, error) { return newShop(), nil },
	Digest: func(s *shop) (string, error) {
		state, err := json.Marshal(map[string]any{"orders": s.orders.rows, "customers": s.customers.rows})
		return string(state), err
	},
	Examples: []tool.Call{
		{Name: "get_customer", Arguments: `{"id":"C1"}`},
		{Name: "cancel_order", Arguments: `{"id":"W1"}`},
	},
}

func TestDeclarations(t *testing.T) {
	tooltest.Check(t, world, (*shop).tools)
}

func FuzzDeclarations(f *testing.F) {
	for i := range byte(100) {
		f.Add(sha3.SumSHAKE256([]byte{i}, 4096)) // rapid needs enough random bytes for a message
	}
	f.Fuzz(rapid.MakeFuzz(tooltest.Property(f, world, (*shop).tools)))
}
