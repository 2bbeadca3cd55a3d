package link

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

// Otherwise the next request, which has another connection, could arrive first.
func TestWriteReturnsWhenTheRequestHasLeftItsBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		defer there.Close()
		remote, err := Dial(Address{URL: "http://server.invalid", Limit: MaxDecoded, Warn: func(string) {}})
		require.NoError(t, err)
		defer remote.End()
		remote.client.Transport = &http.Transport{
			DialContext: func(context.Context, string, string) (net.Conn, error) { return here, nil },
		}
		returned := make(chan error, 1)
		go func() {
			_, err := remote.Write(Request("1", "ping", "{}"))
			returned <- err
		}()
		next := make([]byte, 1)
		for next[0] != '}' {
			_, err := there.Read(next)
			require.NoError(t, err)
		}
		synctest.Wait()
		require.Empty(t, returned, "the end of the body is still unread")
		_, err = there.Read(make([]byte, 100))
		require.NoError(t, err)
		synctest.Wait()
		require.Len(t, returned, 1)
	})
}
