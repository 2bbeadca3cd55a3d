package files

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
	"github.com/keywave-go/keywave/tool/tooltest"
)

func TestClaimsAreEnough(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	one := &fstest.MapFile{Data: []byte("one"), Mode: 0o644}
	world := tooltest.Directory(fstest.MapFS{"a": one, "b": one, "d/a": one, ".gitignore": one})
	text := []any{"one", "two", "a"}
	world.Values = map[string][]any{
		"content": text, "old": text, "new": text, "pattern": {"one", "*"}, "version": {absent, versionOf([]byte("two"))},
	}
	tooltest.Check(t, world, func(root *keys.Root) ([]*tool.Tool, error) { return New(root) })
}
