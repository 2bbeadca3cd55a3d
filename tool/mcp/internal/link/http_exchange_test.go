package link

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheServerIsNotBlamedForOurOwnEnd(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	var warnings []string
	warn := func(problem string) { warnings = append(warnings, problem) }
	r, err := Dial(Address{URL: server.URL, Warn: warn})
	require.NoError(t, err)
	r.session.Load().endpoint = server.URL
	x := r.newExchange(ownMessage(Request("1", "subscriptions/listen", "{}")))
	x.ctx = t.Context() // as in the moment when the end has reached only the session

	require.NoError(t, r.End())
	x.run()
	assert.Empty(t, warnings)
}
