package main

import (
	"context"
	"crypto/sha3"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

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

// Rapid skips an input that ends before the property does, and the fuzzer would not say so.
func TestTheSeedOfTheFuzzerIsAWholeMessage(t *testing.T) {
	property := tooltest.Property(t, world, (*shop).tools)
	finished := false
	t.Run("seed", func(t *testing.T) {
		rapid.MakeFuzz(property)(t, sha3.SumSHAKE256([]byte{0}, 4096))
		finished = true
	})
	assert.True(t, finished)
}

// A logger is a test that keeps its log.
type logger struct {
	testing.TB
	lines []string
}

func (l *logger) Logf(format string, args ...any) {
	l.lines = append(l.lines, fmt.Sprintf(format, args...))
}

func TestThePageShowsTheRealLog(t *testing.T) {
	page, err := os.ReadFile("../../DECLARING.md")
	require.NoError(t, err)
	hinting := world
	hinting.HintWideClaims = true
	log := &logger{TB: t}
	tooltest.Check(log, hinting, (*shop).tools)
	assert.Contains(t, log.lines[1], "cancel_order changed")
	assert.Contains(t, string(page), log.lines[1])
	assert.NotContains(t, fmt.Sprint(log.lines), "Hint:", "the look-up claims no more than it needs")
}

func Example() {
	main()
	// Output:
	// {"customer":"C2","status":"cancelled","fromGiftCard":30}
	// {"customer":"C2","status":"cancelled","fromGiftCard":5}
	// {"city":"Lima","giftCard":45}
}
