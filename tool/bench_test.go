package tool_test

import (
	"context"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/schema"
)

// BenchmarkLargeWrite reports the bytes allocated for each byte of a message, up to its body.
func BenchmarkLargeWrite(b *testing.B) {
	tools := newSet(b, newTool(b, tool.Spec[file, int]{Name: "write",
		Run: func(_ context.Context, in file) (int, error) { return len(in.Path), nil }}))
	text := strings.Repeat(`a line of a long text\n`, 400_000)
	message := []byte(`{"calls":[{"name":"write","arguments":{"path":"` + text + `"}}]}`)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for b.Loop() {
		calls, err := tool.ParseCalls(message)
		require.NoError(b, err)
		require.False(b, run(b, new(tool.Pipeline), tools, calls...)[0].IsError)
	}
	runtime.ReadMemStats(&after)
	b.ReportMetric(float64(after.TotalAlloc-before.TotalAlloc)/float64(b.N*len(message)), "copies")
}

// BenchmarkNew reports how long a later New takes, with the first one for the same types as 1.
func BenchmarkNew(b *testing.B) {
	type item struct {
		SKU   string `json:"sku" jsonschema:"the article"`
		Count int    `json:"count,omitempty"`
	}
	type order struct {
		ID    string `json:"id"`
		Items []item `json:"items"`
	}
	spec := tool.Spec[order, order]{Name: "order", Run: func(_ context.Context, in order) (order, error) { return in, nil }}
	timeNew := func() time.Duration {
		start := time.Now()
		newTool(b, spec)
		return time.Since(start)
	}
	var first, second time.Duration
	for b.Loop() {
		schema.Forget()
		first += timeNew()
		second += timeNew()
	}
	b.ReportMetric(float64(second)/float64(first), "second/first")
}
