package main

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
)

func TestAFormatterLosesNoEditIfItIsCalledFromRun(t *testing.T) {
	type change struct {
		file, text string
		takes      time.Duration
	}
	// The answer to the first edit of a waits for b, and so comes during the second edit.
	changes := []change{{"b", "x", 4 * time.Second}, {"a", "y", 0}, {"a", "z", 5 * time.Second}}
	for _, tt := range []struct {
		place    string
		cancelAt time.Duration
		want     string
	}{
		{"run", time.Hour, "YZ"},
		{"run", time.Second, "Y"},
		{"answer", time.Hour, "Y"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var files sync.Map
			read := func(name string) string {
				text, _ := files.LoadOrStore(name, "")
				return text.(string)
			}
			formatFrom := func(place string, c change) {
				if place == tt.place && c.file == "a" {
					text := read(c.file)
					time.Sleep(2 * time.Second)
					files.Store(c.file, strings.ToUpper(text))
				}
			}
			claims := func(c change) plan.Call { return plan.Writes(c.file) }
			approve := func(context.Context, change) error { return nil }
			run := func(_ context.Context, c change) (string, error) {
				time.Sleep(c.takes)
				files.Store(c.file, read(c.file)+c.text)
				formatFrom("run", c)
				return "edited", nil
			}
			answer := func(c change, _ string, _ error) { formatFrom("answer", c) }

			ctx, cancel := context.WithTimeout(t.Context(), tt.cancelAt)
			defer cancel()
			err := exec.EachApproved(ctx, changes, claims, approve, run, answer)
			assert.ErrorIs(t, err, ctx.Err())
			assert.Equal(t, tt.want, read("a"), "%+v", tt)
		})
	}
}
