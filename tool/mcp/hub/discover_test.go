package hub_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/mcp/hub"
)

const (
	newMeta = `"params":{"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28",` +
		`"io.modelcontextprotocol/clientCapabilities":{}}}`
	discover   = `"id":1,"method":"server/discover",` + newMeta
	giveUp     = `"method":"notifications/cancelled","params":{"requestId":1}`
	initialize = `"id":2,"method":"initialize","params":{"protocolVersion":"2025-11-25",` +
		`"capabilities":{"roots":{}},"clientInfo":{"name":"c"}}`
)

// talk starts a hub. The function that it returns sends a message, and returns what comes back
// within a minute.
func talk(t *testing.T, server func(context.Context) (sdk.Transport, error)) func(members string) string {
	here, there := net.Pipe()
	config := hub.Config{Dir: t.TempDir(), Servers: []mcp.Server{{Name: "s", Transport: server, Scope: mcp.ScopeClient}}}
	var running sync.WaitGroup
	running.Go(func() {
		assert.NoError(t, hub.Run(t.Context(), config, &sdk.IOTransport{Reader: there, Writer: there}))
	})
	heard := make(chan string, 100)
	running.Go(func() {
		for lines := bufio.NewScanner(here); lines.Scan(); {
			heard <- lines.Text()
		}
	})
	t.Cleanup(running.Wait)
	return func(members string) (all string) {
		fmt.Fprintf(here, `{"jsonrpc":"2.0",%s}`+"\n", members)
		time.Sleep(time.Minute)
		for len(heard) > 0 {
			all += <-heard
		}
		return all
	}
}

func lateServer(ctx context.Context) (sdk.Transport, error) {
	time.Sleep(20 * time.Second)
	return slowServer(ctx)
}

func TestAClientThatGivesUpOnDiscoverCanInitialize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send := talk(t, lateServer)
		send(discover)
		assert.Contains(t, send(initialize), `"protocolVersion":"2025-11-25"`)
		assert.Contains(t, send(`"id":3,"method":"tools/list"`), "s__work")
	})
}

func TestAClientThatWaitsForDiscoverKeepsItsRevision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send := talk(t, lateServer)
		heard := send(discover)
		assert.Contains(t, heard, "2026-07-28")
		assert.NotContains(t, heard, "list_changed", "it has not subscribed")
		heard = send(`"id":2,"method":"tools/list",` + newMeta)
		assert.Contains(t, heard, "s__work")
		assert.Contains(t, heard, `"resultType"`)
	})
}

// The client of go-sdk names no revision in this request.
func TestAClientCanSetItsLogLevelAfterDiscover(t *testing.T) {
	const setLevel = `"id":3,"method":"logging/setLevel",`
	synctest.Test(t, func(t *testing.T) {
		send := talk(t, lateServer)
		send(discover)
		assert.Contains(t, send(setLevel+newMeta), "method not found", "that revision has removed it")
		assert.JSONEq(t, `{"jsonrpc":"2.0","id":3,"result":{}}`, send(setLevel+`"params":{"level":"info"}`))
		assert.Contains(t, send(initialize), `"protocolVersion":"2025-11-25"`, "the revision is still open")
	})
}

// If keywave starts late, the SDK can read the cancel in time to skip server/discover.
func TestACancelBeforeInitializeDoesNotHideTheRoots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sessions := make(chan *sdk.ServerSession, 1)
		send := talk(t, func(ctx context.Context) (sdk.Transport, error) {
			here, there := sdk.NewInMemoryTransports()
			session, err := sdk.NewServer(&sdk.Implementation{Name: "s"}, nil).Connect(ctx, there, nil)
			sessions <- session
			return here, err
		})
		send(giveUp)
		send(initialize)
		//lint:ignore SA1019 Roots are deprecated, but they limit what servers may do.
		assert.NotNil(t, (<-sessions).InitializeParams().Capabilities.RootsV2)
	})
}
