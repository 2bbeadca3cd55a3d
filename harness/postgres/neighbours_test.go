package postgres_test

import (
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness/internal/agent"
	"github.com/keywave-go/keywave/harness/internal/agenttest"
	"github.com/keywave-go/keywave/tool/keys"
)

const writeReadme = `write {"path":"README.md","content":"a"}`

// machineOf returns the domain of another process in the directory of an agent.
func machineOf(t *testing.T, cmd *osexec.Cmd) (exec.Domain, *keys.Root) {
	root, err := keys.OpenRoot(cmd.Dir)
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	return agent.MachineDomain(root, 0), root
}

// awaitHosts returns when a number of hosts have calls in the workspace.
func awaitHosts(t *testing.T, url string, want int) {
	const count = "select count(*) from keywave.host where domain = 'shop' and data <> ''"
	db := connect(t, url)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var hosts int
		require.NoError(c, db.QueryRow(t.Context(), count).Scan(&hosts))
		assert.Equal(c, want, hosts)
	}, time.Minute, 20*time.Millisecond)
}

func TestClusterAgentIsInTheDomainOfItsMachine(t *testing.T) {
	m := agenttest.NewModel(t)
	cmd := clusterAgent(t, newDatabase(t), m, "--max-wait", "1ms", "docs", "Work.")
	machine, root := machineOf(t, cmd)
	edit, err := root.Writes("README.md")
	require.NoError(t, err)
	held, err := machine.Enqueue(exec.Request{Call: edit})
	require.NoError(t, err)
	defer held.Release()

	require.NoError(t, cmd.Start())
	m.Next().Call(writeReadme, `write {"path":"other","content":"a"}`)
	again := m.Next(fmt.Sprint("waited 1ms for call 1 of process ", os.Getpid()))
	assert.NoFileExists(t, filepath.Join(cmd.Dir, "README.md"))
	assert.FileExists(t, filepath.Join(cmd.Dir, "other"), "nothing was in its way")
	held.Release()
	again.Call(writeReadme)
	m.Next().Say("Done.")
	assert.NoError(t, cmd.Wait())
	assert.FileExists(t, filepath.Join(cmd.Dir, "README.md"))
}

func TestSuspendedAgentThatWaitsForAnotherMachineHoldsUpNoNeighbour(t *testing.T) {
	url, m := newDatabase(t), agenttest.NewModel(t)
	remote, err := open(t, url+patientLease).Domain("shop").Enqueue(exec.Request{})
	require.NoError(t, err)
	defer remote.Release()
	require.NoError(t, remote.Wait(t.Context()))

	waiter := &worker{Cmd: clusterAgent(t, url, m, "docs", "Work.")}
	require.NoError(t, waiter.Start())
	m.Next().Call(writeReadme)
	awaitHosts(t, url, 2)
	waiter.pause(t)

	machine, _ := machineOf(t, waiter.Cmd)
	neighbour, err := machine.Enqueue(exec.Request{})
	require.NoError(t, err)
	block, waits := neighbour.Blocked()
	assert.False(t, waits, "for %v", block)
	neighbour.Release()

	waiter.goOn()
	remote.Release()
	m.Next().Say("Done.")
	assert.NoError(t, waiter.Wait())
	assert.FileExists(t, filepath.Join(waiter.Dir, "README.md"))
}

// The waiter waits in the cluster for the parent's command, which waits for the child. The child
// has another workspace, so it meets the waiter only on the machine.
func TestChildDoesNotWaitForAnAgentThatWaitsForItsParent(t *testing.T) {
	url := newDatabase(t)
	parentModel, childModel := agenttest.NewModel(t), agenttest.NewModel(t)
	waiterModel := agenttest.NewModel(t)
	parent := clusterAgent(t, url, parentModel, "parent", "Work.")
	waiter := clusterAgent(t, url, waiterModel, "waiter", "Work.")
	child := clusterAgent(t, url, childModel,
		"--workspace", "other", "--dir", waiter.Dir, "--max-wait", "5s", "child", "Work.")

	require.NoError(t, parent.Start())
	command := "'" + strings.Join(child.Args, "' '") + "'"
	parentModel.Next().Call(fmt.Sprintf(`shell {"command":%q}`, command))
	childRequest := childModel.Next()
	require.NoError(t, waiter.Start())
	waiterModel.Next().Call(`shell {"command":"cp README.md copy"}`)
	awaitHosts(t, url, 2)

	childRequest.Call(writeReadme)
	childRequest = childModel.Next()
	assert.NotContains(t, childRequest.Body, "has waited")
	childRequest.Say("Done.")
	parentModel.Next().Say("Done.")
	waiterModel.Next().Say("Done.")
	assert.NoError(t, parent.Wait())
	assert.NoError(t, waiter.Wait())
	assert.FileExists(t, filepath.Join(waiter.Dir, "copy"))
}
