package gateway

import (
	"net"
	"os"
	"runtime"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A connection that lives for days must not remember its calls.
func TestMemoryOfLongConnections(t *testing.T) {
	if os.Getenv("KEYWAVE_EXHAUSTIVE") == "" {
		t.Skip("it takes long; set KEYWAVE_EXHAUSTIVE=1")
	}
	here, there := net.Pipe()
	go Run(t.Context(), Config{}, &sdk.IOTransport{Reader: there, Writer: there})
	transport := &sdk.IOTransport{Reader: here, Writer: here}
	client, err := sdk.NewClient(&sdk.Implementation{Name: "one"}, nil).Connect(t.Context(), transport, nil)
	require.NoError(t, err)
	defer client.Close()
	const calls = 1000
	heap := func() int {
		for range calls {
			params := &sdk.CallToolParams{Name: "nothing"}
			params.SetProgressToken("1")
			r, err := client.CallTool(t.Context(), params)
			require.NoError(t, err)
			require.True(t, r.IsError)
		}
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	before := heap()
	assert.Less(t, heap()-before, 100*calls, "bytes")
}
