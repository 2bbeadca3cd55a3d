package relay

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func fileServer(dir string) []string {
	return []string{"npx", "-y", "@modelcontextprotocol/server-filesystem", dir}
}

func TestRelativePathsFollowTheRootsOfTheClient(t *testing.T) {
	project := filepath.ToSlash(t.TempDir())
	inWorld(t, Config{Command: fileServer(t.TempDir())}, func(w *world) {
		w.server.say(ask(0, "roots/list"))
		roots, edit := answer(0, `"roots":[{"uri":"file://`+project+`"}]`), toolCall(1, "edit_file", `"path":"a"`)
		w.client.say(roots, edit, toolCall(2, "edit_file", `"path":"`+project+`/a"`))
		w.serverGets(roots, edit)
	})
}

func TestNoCallPassesOneThatAMovedLinkRedirects(t *testing.T) {
	ostest.NeedSymlinks(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("old", 0o700))
	require.NoError(t, os.Symlink("../target", "old/link"))
	inWorld(t, Config{Command: fileServer(".")}, func(w *world) {
		move, write := toolCall(1, "move_file", `"source":"old","destination":"new"`), toolCall(2, "write_file", `"path":"new/link"`)
		w.client.say(move, write, toolCall(3, "write_file", `"path":"target"`))
		w.serverGets(move)
		require.NoError(w, os.Rename("old", "new"))
		w.server.say(answer(1))
		w.serverGets(write)
	})
}
