package shell

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestAClonedFolderCannotMakeGitRunAProgramUnasked(t *testing.T) {
	ostest.NeedSymlinks(t)
	dir := t.TempDir()
	t.Setenv("CLONES", filepath.ToSlash(dir))
	newRepository(t, `
		mkdir -p data/{objects,refs,sub} pointer headless/{objects,refs} notes
		touch {data,headless}/{objects,refs}/.keep notes/HEAD
		echo 'ref: refs/heads/main' | tee data/HEAD >pointer/HEAD; echo ../data >pointer/commondir
		printf '[diff]\nexternal = touch %s/ran && true\n[alias]\nd = diff\n' "$CLONES" >data/config
		for d in data data/sub pointer headless notes sub; do echo a >$d/a; echo b >$d/b; done
		ln -s data/sub link; git add .; git commit -qm second
		git clone -q . "$CLONES/clone"; git clone -q . "$CLONES/clone/data/own"
		git clone -q --bare . "$CLONES/mirror.git"; git clone -q --bare . "$CLONES/clone/remote.git"
		git -C "$CLONES/clone" worktree add -q tree`)
	const diff = " diff --no-index a b"
	for _, tt := range []struct {
		root, command, rule string
		runsProgram         bool
	}{
		{"clone", "cd data && git" + diff, "", true},
		{"clone", "cd link && env git" + diff, "", true},
		{"clone", "git --no-pager -C data -C sub" + diff, "", true},
		{"clone", "git -C pointer" + diff, "", true},
		{"clone/tree", "git -C data" + diff, "", true},
		{"clone/data/sub", "git" + diff, "git diff", true},
		{"clone", "cd data && git" + diff, "git" + diff, true},
		{"clone", "git -C data" + diff, "git", true},
		{"clone", "git -C link/.. d --no-index a b", "git", true},
		{"clone", "cd data && git -C sub" + diff, "git -C sub diff", true},
		{"clone", "git -C sub -C ../data" + diff, "git -C sub", true},
		{"clone", "test -d data && cd data; git" + diff, "git" + diff, true},

		{"clone", "git diff --no-index data/a data/b; git log -p -- data", "", false},
		{"clone", "cd data && cat config && git -C .. status", "", false},
		{"clone", "git -C headless" + diff + "; git -C notes" + diff, "", false},
		{"clone", "git -C .git log; git -C .git/worktrees/tree log", "", false},
		{"clone", "git -C tree status; git -C data/own/sub" + diff, "", false},
		{"clone", "git -C remote.git log -1", "git -C remote.git log", false},
		{"clone", "git init -q new && git -C new add .", "git", false},
		{"clone", "test -d sub && cd sub; git status", "git status", false},
		{"mirror.git", "git log", "", false},
	} {
		root := openRoot(t, dir, tt.root)
		runCommand(t, t.Context(), root, arguments{Command: tt.command})
		hasRun := os.Remove(filepath.Join(dir, "ran")) == nil
		assert.Equal(t, tt.runsProgram, hasRun, "what git does: %v", tt)
		assert.Equal(t, tt.runsProgram, asks(t, root, tt.command, Allow(tt.rule)), "%v", tt)
		if tt.runsProgram {
			class, err := Classify(root, tt.command, Overlap("git"))
			assert.ErrorContains(t, err, "bare repository", "%v", tt)
			assert.True(t, class.Exclusive(), "%v", tt)
		}
	}
}
