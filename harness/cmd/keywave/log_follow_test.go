package main

import (
	"bufio"
	"context"
	"io"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

func TestFollowingALogShowsShortArguments(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.jsonl")
	log, err := session.Open(path)
	require.NoError(t, err)
	message := &session.Message{Calls: []tool.Call{{Name: "receive", Arguments: `{"bin":"A2","qty":1}`}}}
	for _, e := range []session.Event{
		{Type: session.Requested, At: "1.1"},
		{Type: session.Responded, At: "1.1", Message: message},
		{Type: session.Started, At: "1.1.1"},
	} {
		_, err := log.Append(e)
		require.NoError(t, err)
	}
	require.NoError(t, log.Close())

	ctx, ctrlC := context.WithCancel(t.Context())
	out, w := io.Pipe()
	go func() { w.CloseWithError(run(ctx, []string{"log", "--follow", path}, output{w, 100})) }()
	line, err := bufio.NewReader(out).ReadString('\n')
	ctrlC()
	_, _ = io.Copy(io.Discard, out)
	require.NoError(t, err)
	assert.Contains(t, line, "receive bin=A2 qty=1 runs")
}
