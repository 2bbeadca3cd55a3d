package kwmcpgo_test

import (
	"bufio"
	"context"
	"net"
	"sync"
	"testing"

	"github.com/mark3labs/mcp-go/server"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/scenario"
	"github.com/keywave-go/keywave/tool/adapter/kwmcpgo"
)

func TestAnApprovedCallKeepsItsPlaceWithTheAdvisedPool(t *testing.T) {
	const waiting = 99
	guard, err := adapter.New(adapter.Config{})
	require.NoError(t, err)
	ran := make(chan string, waiting+1)
	guarded := kwmcpgo.Install(guard, newService(func(_ context.Context, name string, _ scenario.Args) (string, error) {
		ran <- name
		return "done", nil
	}))
	client, conn := net.Pipe()
	var serving sync.WaitGroup
	serving.Go(func() { guarded.Serve(t.Context(), conn, conn, server.WithWorkerPoolSize(100)) })
	defer serving.Wait()
	defer client.Close()
	responses := bufio.NewScanner(client)
	send := func(id int, call adapter.Call, state string) {
		_, err := client.Write(scenario.Request(id, call, state))
		require.NoError(t, err)
	}

	refund := adapter.Call{Name: "refund", Arguments: `{"file":"a","text":"ask"}`}
	send(1, refund, "")
	require.True(t, responses.Scan())
	require.Contains(t, responses.Text(), "input_required")
	for i := range waiting {
		send(2+i, adapter.Call{Name: "edit", Arguments: `{"file":"a"}`}, "")
	}
	send(2+waiting, refund, "asked")
	for range waiting + 1 {
		require.True(t, responses.Scan())
	}
	require.Len(t, ran, waiting+1)
	require.Equal(t, "refund", <-ran)
}
