package link

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAListIsReadForAsLongAsItHasNewTools(t *testing.T) {
	for _, emptyPages := range []int{0, maxIdlePages - 1} {
		var list Listing
		for i := range 100 {
			require.True(t, list.Add(fmt.Sprint("tool", i)))
			for range 1 + emptyPages {
				require.NoError(t, list.NextPage(), "after tool %d, with %d empty pages", i, emptyPages)
			}
		}
	}
}
