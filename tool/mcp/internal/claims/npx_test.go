package claims

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool/rules"
)

func TestAPrefixHoldsUpOtherProjectsOnlyIfTheServerCanWorkThere(t *testing.T) {
	home := t.TempDir()
	mine := filepath.Join(home, "mine")
	require.NoError(t, os.Mkdir(mine, 0o700))
	editor := open(t, Config{Command: fileServer(home)})
	for command, holdsUp := range map[string]bool{
		"npx -y --prefix=~ name":                 false,
		"npx --prefix ~ -y name":                 false,
		"npx -p package --prefix=.. name":        false,
		"env A=b /bin/npx --prefix=~ name":       false,
		"cmd /c npx.CMD --prefix=~ name":         false,
		"npx.exe --prefix=~ name":                false,
		"npm exec --prefix=~ -- name -w":         false,
		"npm --prefix ~ x name":                  false,
		"npx --prefix ~ mcp-server-filesystem .": false,
		"npm exec name --prefix=~":               false,
		"npx --prefix=~ --prefix=.. name":        false,
		"npm":                                    false,
		"npx --prefix":                           false,
		"npm --prefix=~ start":                   true,
		"npm --prefix ~ run exec":                true,
		"npm exec name --prefix=~ -w part":       true,
		"npx --workspace=part --prefix=~ name":   true,
		"npx --prefix ~ --ws name":               true,
		"npx --prefix ~ --ws=true name":          true,
		"npx --prefix ~ -ws name":                true,
		"npx --prefix ~ name --ws":               false,
		"npm exec name -- --prefix=~":            true,
		"npx name --prefix=~":                    true,
		"npx x --prefix=~":                       true,
		"npx --prefix=~ name --root=~":           true,
		"npx --prefix ~ name ~":                  true,
		"npx -y -p package npm --prefix=~ start": true,
		"server exec --prefix=~":                 true,
	} {
		byRule := rules.Rules{"search": rules.ReadsPath("path")}
		s := open(t, Config{Command: strings.Fields(command), Dir: mine, Home: home, Rules: byRule})
		search := classOf(s, "search", ".")
		assert.Equal(t, holdsUp, plan.Conflict(search, classOf(editor, "edit_file", "other/a")), command)
		assert.True(t, plan.Conflict(search, classOf(editor, "edit_file", "mine/a")), command)
	}
}

func TestAPrefixIsPartOfTheServersKey(t *testing.T) {
	command := []string{"npx", "--prefix=/", "name"}
	want := "server/" + digest(command)
	assert.Equal(t, want, open(t, Config{Command: command}).Key)
}
