package mcp_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp"
)

// pagedShop returns a shop whose list of tools has the given pages, counted from 0.
func pagedShop(page func(n int) (names []string, cursor string)) *shop {
	s, asked := newShop(), 0
	s.AddReceivingMiddleware(func(next sdk.MethodHandler) sdk.MethodHandler {
		return func(ctx context.Context, method string, r sdk.Request) (sdk.Result, error) {
			if method != "tools/list" {
				return next(ctx, method, r)
			}
			names, cursor := page(asked)
			asked++
			result := &sdk.ListToolsResult{NextCursor: cursor}
			for _, name := range names {
				result.Tools = append(result.Tools, &sdk.Tool{Name: name})
			}
			return result, nil
		}
	})
	return s
}

func TestAListThatNeverEndsOffersItsBeginning(t *testing.T) {
	for name, tt := range map[string]struct {
		page     func(n int) ([]string, string)
		warnings int
	}{
		"the same page": {warnings: 1, page: func(int) ([]string, string) {
			return []string{"pay", "b"}, "more"
		}},
		"a circle with new cursors": {warnings: 1, page: func(n int) ([]string, string) {
			return []string{"pay", "b"}[n%2:][:1], fmt.Sprint(n)
		}},
		"empty pages": {warnings: 1, page: func(n int) ([]string, string) {
			return []string{"pay", "b"}[min(2*n, 2):], fmt.Sprint(n)
		}},
		"new tools that are turned off": {warnings: 1, page: func(n int) ([]string, string) {
			names := []string{"pay", "b"}
			for i := range 1000 {
				names = append(names, fmt.Sprint("off ", n, i))
			}
			return names, fmt.Sprint(n)
		}},
		"an end after some empty pages": {page: func(n int) ([]string, string) {
			if n < 9 {
				return nil, fmt.Sprint(n)
			}
			return []string{"pay", "b"}, ""
		}},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			tools, _, err := start(t, mcp.Server{
				Name: "s", Transport: pagedShop(tt.page).transport,
				Offers: func(name string) bool { return !strings.HasPrefix(name, "off") },
				Log:    slog.New(slog.NewTextHandler(&log, nil)),
			})
			require.NoError(t, err)
			assert.ElementsMatch(t, []string{"s__pay", "s__b"}, names(tools))
			assert.Equal(t, "paid", run(t, tools, "s__pay"))
			assert.Equal(t, tt.warnings, strings.Count(log.String(), "\n"), log.String())
			assert.Equal(t, tt.warnings, strings.Count(log.String(), "does not end"))
		})
	}
}

func TestAListWithEverNewToolsEndsAtTheLimit(t *testing.T) {
	t.Parallel()
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	server := pagedShop(func(n int) (names []string, cursor string) {
		for i := range 3000 {
			names = append(names, fmt.Sprintf("t%d_%d", n, i))
		}
		return names, fmt.Sprint(n)
	})
	tools, _, err := start(t, mcp.Server{Name: "s", Transport: server.transport})
	require.NoError(t, err)
	assert.Len(t, tools.List(), 10_000)
}
