package main

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/failing"
	"github.com/keywave-go/keywave/tool/tooltest"
)

// obviousTools has the mistake that the page asks its reader to make.
func obviousTools(storeChecks bool) func(*shop) ([]*tool.Tool, error) {
	return func(s *shop) ([]*tool.Tool, error) {
		tools, err := s.tools()
		if err != nil {
			return nil, err
		}
		tools[1], err = tool.New(tool.Spec[byID, order]{
			Name:     "cancel_order",
			Classify: func(in byID) (plan.Call, error) { return plan.Writes("orders/" + in.ID), nil },
			Run: func(ctx context.Context, in byID) (order, error) {
				if !storeChecks {
					ctx = exec.WithoutChecks(ctx)
				}
				return s.cancel(ctx, in)
			},
		})
		return tools, err
	}
}

func TestThePageShowsTheRealReports(t *testing.T) {
	page, err := os.ReadFile("../../DECLARING.md")
	require.NoError(t, err)
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for _, storeChecks := range []bool{true, false} {
		report := failing.Report(t, func(t testing.TB) { tooltest.Check(t, world, obviousTools(storeChecks)) })
		assert.Contains(t, report, "customers/C2")
		assert.True(t, strings.Contains(words(string(page)), words(report)), "the page lacks:\n%s", report)
	}
}

func Example() {
	main()
	// Output:
	// {"customer":"C2","status":"cancelled","fromGiftCard":30}
	// {"customer":"C2","status":"cancelled","fromGiftCard":5}
	// {"city":"Lima","giftCard":45}
}
