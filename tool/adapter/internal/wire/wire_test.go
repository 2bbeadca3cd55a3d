package wire_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool/adapter"
	"github.com/keywave-go/keywave/tool/adapter/internal/hint"
	"github.com/keywave-go/keywave/tool/adapter/internal/wire"
)

func TestWhenTheSecondCallMayPassTheFirst(t *testing.T) {
	calls := "not JSON\n\n" + `{"id":1.0,"method":"tools/call","params":{"name":"` + strings.Repeat("x", 9000) + `"}}` + "\r\n" +
		`{"id":"1","method":"tools/call","params":{"name":"edit"}}` + "\n"
	for name, tt := range map[string]struct {
		client, server string
		want           error
	}{
		"refused":               {server: `{"id":1,"error":{}}`},
		"cancelled":             {client: `{"method":"notifications/cancelled","params":{"requestId":1}}`},
		"request of the server": {server: `{"id":1,"method":"ping"}`, want: exec.ErrAbsent},
	} {
		synctest.Test(t, func(t *testing.T) {
			guard, err := adapter.New(adapter.Config{})
			require.NoError(t, err)
			var written strings.Builder
			ctx, in, out := wire.Tap(t.Context(), guard, strings.NewReader(calls+tt.client), &written)
			require.NoError(t, iotest.TestReader(in, []byte(calls+tt.client)))
			_, err = io.WriteString(out, tt.server)
			require.NoError(t, err)
			require.Equal(t, tt.server, written.String())
			err = wire.Run(ctx, guard, adapter.Call{ID: wire.ID("1"), Name: "edit"}, func(context.Context) error { return nil })
			require.ErrorIs(t, err, tt.want, name)
		})
	}
}

// The official SDK drops a request whose id is in use, and sends no response for it.
func TestRepeatedID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard, err := adapter.New(adapter.Config{})
		require.NoError(t, err)
		var client bytes.Buffer
		ctx, in, out := wire.Tap(t.Context(), guard, &client, io.Discard)
		send := func(ids ...int) {
			for _, id := range ids {
				n, _ := fmt.Fprintf(&client, `{"id":%d,"method":"tools/call","params":{"name":"edit"}}`+"\n", id)
				_, err := io.CopyN(io.Discard, in, int64(n))
				require.NoError(t, err)
			}
		}
		serve := func(id int) error {
			defer fmt.Fprintf(out, `{"id":%d,"result":{}}`, id)
			return wire.Run(ctx, guard, adapter.Call{ID: wire.ID(id), Name: "edit"}, func(context.Context) error { return nil })
		}
		send(1, 1, 1, 2)
		require.NoError(t, serve(1))
		require.NoError(t, serve(2))
		send(1, 2)
		require.ErrorIs(t, serve(2), exec.ErrAbsent, "after its response, an id gets a place again")
	})
}

// For a client of an older protocol, mcp-go asks for the input itself, and that can fail.
func TestOnlyInputRequiredKeepsThePlace(t *testing.T) {
	const calls = `{"id":1,"method":"tools/call"}` + "\n" + `{"id":2,"method":"tools/call"}` + "\n"
	for response, wait := range map[string]time.Duration{
		`{"id":1,"result":{"resultType":"input_required"}}`: 2 * time.Minute,
		`{"id":1,"error":{}}`:                               0,
	} {
		synctest.Test(t, func(t *testing.T) {
			guard, err := adapter.New(adapter.Config{})
			require.NoError(t, err)
			ctx, in, out := wire.Tap(t.Context(), guard, strings.NewReader(calls), io.Discard)
			_, err = io.ReadAll(in)
			require.NoError(t, err)
			ask := func(context.Context) error { return hint.ErrInputRequired }
			require.NoError(t, wire.Run(ctx, guard, adapter.Call{ID: "1"}, ask))
			fmt.Fprint(out, response)
			start := time.Now()
			require.NoError(t, wire.Run(ctx, guard, adapter.Call{ID: "2"}, func(context.Context) error { return nil }))
			require.Equal(t, wait, time.Since(start))
		})
	}
}
