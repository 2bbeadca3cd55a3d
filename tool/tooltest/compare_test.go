package tooltest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func TestRareNoiseIsNotBlamedOnClaims(t *testing.T) {
	// These are the numbers of a comparison's worlds.
	const reversed, concurrent, reversedAgain = 2, 3, 3 + serialRepeats
	for _, tt := range []struct {
		name        string
		class       plan.Call
		odd         map[int]string // the results in some worlds; the others have none
		want, order string
	}{
		{"serial", plan.Call{}, map[int]string{reversed: "stale", reversedAgain: "stale"}, notRepeatable, "call 1, then"},
		{"serial once", plan.Free(), map[int]string{reversed: "stale", reversedAgain - 1: "stale"}, notRepeatable, "call 1, then"},
		{"reversed once", plan.Free(), map[int]string{reversed: "stale"}, differedOnce, "call 2, then"},
		{"reversed twice", plan.Free(), map[int]string{reversed: "at 9:00", reversedAgain: "at 9:01"}, claimsTooLittle, "call 2, then"},
		{"overlap", plan.Free(), map[int]string{concurrent: "torn"}, claimsTooLittle, "call 1 together with"},
	} {
		var worlds int
		var odd map[int]string
		world := World[int]{
			New: func() (int, error) {
				worlds++
				return worlds, nil
			},
			Digest: func(int) (string, error) { return "", nil },
			Pairs:  -1,
		}
		c := newChecker(t, world, func(number int) ([]*tool.Tool, error) {
			edit, err := tool.New(tool.Spec[struct{}, string]{
				Name:     "edit",
				Classify: func(struct{}) (plan.Call, error) { return tt.class, nil },
				Run:      func(context.Context, struct{}) (string, error) { return odd[number], nil },
			})
			return []*tool.Tool{edit}, err
		}, nil)

		worlds, odd = 0, tt.odd
		report := c.compare(t, []tool.Call{{Name: "edit"}, {Name: "edit"}}, 1).report
		assert.Contains(t, report, tt.want, tt.name)
		assert.Contains(t, report, "order: "+tt.order, tt.name)
		if tt.want == differedOnce {
			assert.NotContains(t, report, "also one by one")
			assert.NotContains(t, report, "Proposal")
			assert.Regexp(t, `(?s)missing claim or noise.*World.Normalize.*Sort`, report)
		}
	}
}
