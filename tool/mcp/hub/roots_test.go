package hub

import (
	"context"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAClientIsNotAskedForRootsBeforeItHasChosenARevision(t *testing.T) {
	here, there := sdk.NewInMemoryTransports()
	peer, err := there.Connect(t.Context())
	require.NoError(t, err)
	defer peer.Close()
	client, err := sdk.NewServer(&sdk.Implementation{Name: "s"}, nil).Connect(t.Context(), here, nil)
	require.NoError(t, err)
	defer client.Close()
	roots := rootSource{client: client}
	roots.initialized, roots.allow = context.WithCancel(t.Context())
	roots.allow() // as after server/discover
	_, err = roots.list(t.Context())
	assert.ErrorContains(t, err, "has not sent initialize")
}
