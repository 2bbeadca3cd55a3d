package shell

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/internal/ostest"
)

func TestLeftOutTellsOfACrashButNotOfAnExitCode(t *testing.T) {
	ostest.NeedPrograms(t, "sh", "yes", "head")
	t.Setenv("LC_ALL", "C")
	root := newRoot(t)
	hasCrashed := map[string]bool{
		"yes | head":                       false,
		"echo KeyboardInterrupt; exit 130": false,
		"exit 137":                         false,
		"echo Killed; exit 1":              false,
		"echo Signal 0; exit 128":          false,
		"echo Broken pipe; set -o pipefail; yes | head": false,
	}
	for _, signal := range []string{"KILL", "SEGV", "ABRT", "FPE", "BUS", "TERM"} {
		suite := "sh -c 'ulimit -c 0; kill -" + signal + " $$'"
		hasCrashed[suite] = true
		hasCrashed[suite+" 2>&1 && echo ok"] = true
	}
	for command, want := range hasCrashed {
		r := runCommand(t, t.Context(), root, arguments{Command: command})
		var out output
		require.NoError(t, json.Unmarshal(r.Value, &out))
		assert.Equal(t, want, strings.Contains(out.LeftOut, "by a signal"), "%s: %s", command, r.Value)
		assert.NotContains(t, r.Text(), "by a signal", "a direct call shows the output itself")
	}
}
