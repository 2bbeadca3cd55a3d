package files

import (
	"os"
	osexec "os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// inOwnMounts runs a test in a process whose mounts nobody else sees, and which end with it.
func inOwnMounts(t *testing.T, test func()) {
	if os.Getenv("KEYWAVE_TEST_OWN_MOUNTS") != "" {
		test()
		return
	}
	child := osexec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "KEYWAVE_TEST_OWN_MOUNTS=1")
	child.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	out, err := child.CombinedOutput()
	if child.ProcessState == nil {
		t.Skip("this user gets no mount namespace: ", err)
	}
	require.NoError(t, err, "%s", out)
}

func TestTheAdviceAboutMountsWorks(t *testing.T) {
	inOwnMounts(t, func() {
		host, w := newWorld(t, "config = 1", "volume/"), newWorld(t, "config = ", "volume/", "a = a")
		for _, name := range []string{"config", "volume"} {
			at := filepath.Join(w.dir, name)
			require.NoError(t, syscall.Mount(filepath.Join(host.dir, name), at, "", syscall.MS_BIND, ""))
			t.Cleanup(func() { assert.NoError(t, syscall.Unmount(at, syscall.MNT_DETACH)) })
		}
		assert.Contains(t, w.fails("edit", "path", "config", "old", "1", "new", "2"), "cat OTHER > FILE")
		assert.Contains(t, w.fails("remove", "path", "config"), "a mount point")
		assert.Contains(t, w.fails("move", "from", "volume", "to", "v"), "a mount point")
		assert.Contains(t, w.fails("move", "from", "a", "to", "volume/new/a"), "the command mv")

		ok[writeValue](w, "write", "path", "other", "content", "2")
		advised := osexec.Command("sh", "-c", "cat other > config && mv a volume/new/a")
		advised.Dir = w.dir
		require.NoError(t, advised.Run())
		assert.Equal(t, "2", host.text("config"))
		assert.Equal(t, "a", host.text("volume/new/a"))

		ok[writeValue](host, "edit", "path", "config", "old", "2", "new", "3")
		ok[writeValue](host, "edit", "path", "volume/new/a", "old", "a", "new", "b")
		assert.Equal(t, "b", w.text("volume/new/a"), "a mounted directory shows an edit")
		assert.Equal(t, "2", w.text("config"), "a mounted file does not")

		emptied := w.fails("remove", "path", "volume", "recursive", true)
		assert.Regexp(t, "^removed 1 file, and then failed: volume: .*a mount point", emptied)
	})
}

func TestARemoveCountsOnlyTheFilesThatAreGone(t *testing.T) {
	inOwnMounts(t, func() {
		w := newWorld(t, "d/a = A", "d/b = B", "d/c = C")
		mounted := filepath.Join(w.dir, "d/b")
		require.NoError(t, syscall.Mount(mounted, mounted, "", syscall.MS_BIND, ""))
		t.Cleanup(func() { assert.NoError(t, syscall.Unmount(mounted, syscall.MNT_DETACH)) })
		assert.Regexp(t, "^removed 1 file,", w.fails("remove", "path", "d", "recursive", true))
		assert.True(t, w.exists("d/c"))
	})
}
