package keys

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/windows"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestTheSpellingsOfWindowsHaveOneKey(t *testing.T) {
	dir := tree(t, "a/f")
	root := open(t, dir)
	want := follow(t, root, "a/f").Key
	slashed := filepath.ToSlash(dir) + "/a/f"
	inBash := "/" + strings.ToLower(slashed[:1]) + slashed[2:]
	for _, path := range []string{`a\f`, "A/F", "a/f.", slashed, "/" + slashed, inBash, `\\?\` + dir + `\a\f`} {
		assert.Equal(t, want, follow(t, root, path).Key, path)
	}
	for _, path := range []string{"NUL", "a/f:stream", slashed + ":stream", "C:a", `\tmp`, "/tmp/a"} {
		_, err := root.Follow(path)
		assert.Error(t, err, path)
	}
}

func TestAJunctionIsALink(t *testing.T) {
	dir := tree(t, "a/f")
	ostest.Junction(t, dir+`\a`, dir+`\in`)
	ostest.Junction(t, tree(t, "secret"), dir+`\out`)
	root := open(t, dir)
	want := follow(t, root, "a/f")
	assert.Equal(t, want, follow(t, root, "in/f"))
	assert.Equal(t, want.Key, follow(t, open(t, dir+`\in`), "f").Key)
	_, err := root.Follow("out/secret")
	assert.ErrorIs(t, err, ErrOutside)
}

func TestASubstitutedDriveHasTheKeysOfItsDirectory(t *testing.T) {
	if _, err := os.Stat(`Q:\`); err == nil {
		t.Skip("this system lacks a free drive Q:")
	}
	dir := tree(t, "f")
	drive, target := windows.StringToUTF16Ptr("Q:"), windows.StringToUTF16Ptr(dir)
	windows.DefineDosDevice(0, drive, target)
	defer windows.DefineDosDevice(windows.DDD_REMOVE_DEFINITION, drive, target)
	if _, err := os.Stat(`Q:\f`); err != nil {
		t.Skip("this system lacks subst")
	}
	want := follow(t, open(t, dir), "f").Key
	assert.Equal(t, want, follow(t, open(t, dir), `Q:\f`).Key)
	assert.Equal(t, want, follow(t, open(t, `Q:\`), "f").Key)
}

func TestClassifyingLetsAnotherProgramReplaceTheFile(t *testing.T) {
	dir := tree(t, "f")
	roots := []*Root{open(t, dir), open(t, tree(t))}
	var done atomic.Bool
	var classifier sync.WaitGroup
	classifier.Go(func() {
		for i := 0; !done.Load(); i++ {
			roots[i%2].Writes(dir + `\f`)
		}
	})
	defer classifier.Wait()
	defer done.Store(true)
	for range 300 {
		require.NoError(t, os.WriteFile(dir+`\new`, nil, 0o600))
		require.NoError(t, os.Rename(dir+`\new`, dir+`\f`))
	}
}
