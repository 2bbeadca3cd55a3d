package openai_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The README of package harness begins with program_test.go.
func TestTheFirstProgramAnswersAndContinuesItsSession(t *testing.T) {
	var last []byte
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		last, _ = io.ReadAll(r.Body)
		delta := `{"tool_calls":[{"index":0,"id":"c","function":{"name":"ship","arguments":"{\"id\":\"1\"}"}}]}`
		if bytes.Contains(last, []byte("shipped 1")) {
			delta = `{"content":"On its way."}`
		}
		fmt.Fprintf(w, `data: {"choices":[{"delta":%s,"finish_reason":"stop"}]}`+"\n\ndata: [DONE]\n\n", delta)
	}))
	t.Setenv("OPENAI_BASE_URL", server.URL)
	t.Setenv("OPENAI_MODEL", "m")
	t.Setenv("OPENAI_API_KEY", "")
	t.Chdir(t.TempDir())
	out, err := os.Create("out")
	require.NoError(t, err)
	defer out.Close()
	stdout := os.Stdout
	os.Stdout = out
	main()
	main()
	os.Stdout = stdout
	server.Close()

	printed, err := os.ReadFile("out")
	require.NoError(t, err)
	assert.Equal(t, "On its way.\nOn its way.\n", string(printed))
	assert.Regexp(t, "You work in a shop.*Ship orders.*shipped 1.*On its way.*Ship orders", string(last))
}
