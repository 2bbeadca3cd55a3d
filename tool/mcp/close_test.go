package mcp_test

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/mcp"
	"github.com/keywave-go/keywave/tool/rules"
)

// A lingering connection stays open after its Close, as that of a server that is slow to exit.
type lingering struct{ io.ReadWriter }

func (lingering) Close() error { return nil }

func TestACallThatWaitsDuringCloseIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{
			tools: []any{definition("first"), definition("second")},
			call:  func(*scripted, json.RawMessage, json.RawMessage) {},
		}
		here, there := net.Pipe()
		go s.serve(there)
		transport := func(context.Context) (sdk.Transport, error) {
			return &sdk.IOTransport{Reader: lingering{here}, Writer: lingering{here}}, nil
		}
		tools, client, err := start(t, mcp.Server{Name: "s", Transport: transport})
		require.NoError(t, err)
		copied, err := tool.NewSet(tools.List()...) // which keeps them after Close
		require.NoError(t, err)
		time.AfterFunc(time.Second, client.Close)

		results, err := tool.Run(t.Context(), copied, []tool.Call{{Name: "s__first"}, {Name: "s__second"}})
		require.NoError(t, err)
		synctest.Wait()
		assert.Contains(t, results[0].Text(), "may have had an effect")
		assert.Equal(t, "nothing was done, because the server s is not connected: the client is closed", results[1].Text())
		assert.NotContains(t, s.methods(), "tools/call second")
		here.Close()
	})
}

func TestACancelledCallIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{tools: []any{definition("put")}}
		_, client, err := start(t, mcp.Server{Name: "s", Transport: s.transport, CancelWait: time.Minute})
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		begin := time.Now()
		_, err = client.Call(ctx, sdk.CallToolParams{Name: "s__put"}, nil)
		assert.ErrorIs(t, err, context.Canceled)
		assert.Zero(t, time.Since(begin), "there is no outcome to wait for")
		assert.NotContains(t, s.methods(), "tools/call put")
	})
}

// This follows the doc of Close.
func TestWritesStayApartIfAClientIsClosedAfterItsCalls(t *testing.T) {
	for waits, want := range map[bool]time.Duration{true: 10 * time.Second, false: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			begin, began := time.Now(), make(chan time.Duration, 2)
			s := &script{tools: []any{definition("put")}, call: func(c *scripted, id, _ json.RawMessage) {
				began <- time.Since(begin)
				time.Sleep(10 * time.Second) // whether it is cancelled or not
				c.answer(id, "stored")
			}}
			server := mcp.Server{
				Name: "s", Transport: s.transport, CancelWait: time.Minute,
				Rules: rules.Rules{"put": rules.WritesKey("shelf", "")},
			}
			oldTools, old, err := start(t, server)
			require.NoError(t, err)
			newTools, _, err := start(t, server)
			require.NoError(t, err)
			domain, put := exec.In(exec.NewDomain()), []tool.Call{{Name: "s__put"}}

			ctx, cancel := context.WithCancel(t.Context())
			returned := make(chan struct{})
			go func() {
				defer close(returned)
				_, _ = tool.Run(ctx, oldTools, put, domain)
			}()
			time.AfterFunc(time.Second, func() {
				cancel()
				if waits {
					<-returned
				}
				old.Close()
			})
			<-began
			_, err = tool.Run(t.Context(), newTools, put, domain)
			require.NoError(t, err)
			assert.Equal(t, want, <-began, "it waits for the calls: %v", waits)
		})
	}
}
