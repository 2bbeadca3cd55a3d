//go:build unix

package shell_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/shell"
)

func TestACancelWithinTheTimeLimitKeepsTheOutputAndTheNotice(t *testing.T) {
	t.Parallel()
	root, remove := newRoot()
	defer remove()
	bash, err := shell.New(root)
	require.NoError(t, err)
	tools, err := tool.NewSet(bash)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p := &tool.Pipeline{Middleware: []tool.Middleware{limitCommands(time.Hour)}}
	p.Observe = func(_ context.Context, e tool.Event) error {
		if e.Stage == tool.Progressed {
			cancel()
		}
		return nil
	}
	results, _ := p.Run(ctx, tools, []tool.Call{
		{Name: "shell", Arguments: `{"command": "echo begun; sleep 1000", "timeout": 30000}`},
	})
	assert.Equal(t, tool.Cancelled, results[0].Code)
	assert.Regexp(t, `(?s)may have had an effect.*begun.*not milliseconds`, results[0].Text())
}
