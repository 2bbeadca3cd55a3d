package omit

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnySequenceOfRejectionsEnds(t *testing.T) {
	const most = 4
	for sequence := range 1 << (most + 1) {
		var p Parts
		sent := func(key string) []string {
			if slices.Contains(p.Files, key) {
				return nil
			}
			return []string{key}
		}
		changed := true
		for i := range most + 1 {
			remedy := []func(older, newer []string) bool{p.Suspect, p.MakeRoom}[sequence>>i&1]
			changed = remedy(sent("older"), sent("newer"))
		}
		assert.False(t, changed, "%b", sequence)
	}
}
