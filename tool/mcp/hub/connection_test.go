package hub_test

import (
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/mcp/hub"
)

// After 500 requests the hub is busy with refusals, and reads no more.
func TestAClientThatStopsReadingIsDropped(t *testing.T) {
	for _, requests := range []int{1, 600} {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			defer here.Close()
			ended := make(chan error, 1)
			transport := &sdk.IOTransport{Reader: there, Writer: there}
			go func() { ended <- hub.Run(t.Context(), hub.Config{}, transport) }()
			go func() {
				for id := range requests {
					fmt.Fprintf(here, `{"jsonrpc":"2.0","id":%d,"method":"ping"}`+"\n", id)
				}
			}()
			time.Sleep(5 * time.Minute)
			synctest.Wait()
			require.Len(t, ended, 1, "after %d requests", requests)
			assert.EqualError(t, <-ended, "write to the client: it has not read a message for 5m0s")
		})
	}
}
