package outcome

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aymanbagabas/go-udiff"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestScatteredChangesAreCountedExactly(t *testing.T) {
	for _, changes := range []int{200, 5000} {
		var text strings.Builder
		for i := range changes {
			fmt.Fprintf(&text, "old %d\n%s", i, strings.Repeat("same\n", 9))
		}
		change := Compare("a", text.String(), strings.ReplaceAll(text.String(), "old", "new"))
		assert.Equal(t, fmt.Sprintf("+%d -%[1]d", changes), change.Size())
		assert.Contains(t, change.Diff, "@@ -1988,7 +1988,7 @@")
	}
}

// commonLines is the textbook's quadratic length of a longest common subsequence.
func commonLines(a, b []string) int {
	row := make([]int, len(b)+1)
	for _, line := range a {
		above := slices.Clone(row)
		for j := range b {
			row[j+1] = max(row[j], above[j+1])
			if line == b[j] {
				row[j+1] = above[j] + 1
			}
		}
	}
	return row[len(b)]
}

func TestDiffsAreRightAndMinimal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		least := rapid.SampledFrom([]int{0, 10, 500}).Draw(t, "length")
		texts := rapid.StringOfN(rapid.RuneFrom([]rune("\nab")), least, -1, -1)
		before, after := texts.Draw(t, "before"), texts.Draw(t, "after")
		applied, err := udiff.Apply(before, lineEdits(before, after))
		require.NoError(t, err)
		require.Equal(t, after, applied)

		a, b := slices.Collect(strings.Lines(before)), slices.Collect(strings.Lines(after))
		common := commonLines(a, b)
		require.Equal(t, fmt.Sprintf("+%d -%d", len(b)-common, len(a)-common), Compare("a", before, after).Size())
	})
}

func TestADiffPastTheLimitIsStillRight(t *testing.T) {
	a, b := strings.Repeat("a\n", maxDifferences/2+1), strings.Repeat("b\n", maxDifferences/2+1)
	applied, err := udiff.Apply(a+b, lineEdits(a+b, b+a))
	require.NoError(t, err)
	assert.Equal(t, b+a, applied)
}
