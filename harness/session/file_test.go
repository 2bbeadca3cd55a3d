package session_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool"
)

// example writes a log with a turn and returns its path and bytes.
func example(t *testing.T) (path string, data []byte) {
	path = filepath.Join(t.TempDir(), "log.jsonl")
	l, err := session.Open(path)
	require.NoError(t, err)
	put(t, l, told("Hä?"), session.Event{Type: session.Requested, At: "1.1", Messages: []uint64{2}}, responded("1.1", tool.Call{Name: "read"}),
		session.Event{Type: session.Started, At: "1.1.1"}, result(session.Settled, "1.1.1", "one\ntwo"), result(session.Committed, "1.1.1", "one"),
		session.Event{Type: session.Ended, At: "1", Reason: session.EndDone})
	require.NoError(t, l.Close())
	data, err = os.ReadFile(path)
	require.NoError(t, err)
	return path, data
}

func events(t *testing.T, path string) (all []session.Event) {
	for e, err := range session.Read(path) {
		require.NoError(t, err)
		all = append(all, e)
	}
	return all
}

// exhaustive makes tests of crashes try all places instead of some.
var exhaustive = os.Getenv("KEYWAVE_EXHAUSTIVE") != ""

func TestH8EveryByte(t *testing.T) {
	path, data := example(t)
	damaged := bytes.Clone(data)
	for end := range len(data) {
		if !exhaustive && end > 20 && end%17 > 0 && data[end] != '\n' && data[end-1] != '\n' {
			continue
		}
		for _, content := range [][]byte{data[:end], append(damaged[:max(end-1, 0)], "\x00\n"...)} {
			if bytes.Count(content, []byte("\n")) == 1 && content[len(content)-2] == 0 {
				continue // the very first write was damaged
			}
			whole := content[:bytes.LastIndexByte(bytes.TrimSuffix(content, []byte("\x00\n")), '\n')+1]
			if data[end] == '\n' && bytes.HasSuffix(content, []byte("}")) { // only the line feed is missing
				whole = data[:end+1]
			}
			lines := bytes.Count(whole, []byte("\n"))
			require.NoError(t, os.WriteFile(path, content, 0o600))
			require.Len(t, events(t, path), lines, "a reader sees whole events")

			l, err := session.Open(path)
			require.NoError(t, err)
			after, err := os.ReadFile(path)
			require.NoError(t, err)
			if lines > 0 {
				require.Equal(t, content, after, "to open a log does not change it")
			}
			put(t, l, told("new"))
			require.NoError(t, l.Close())
			after, err = os.ReadFile(path)
			require.NoError(t, err)
			require.True(t, bytes.HasPrefix(after, whole))
			require.True(t, bytes.HasSuffix(after, []byte("}\n")), "nothing is left of the incomplete event")
			require.Len(t, events(t, path), max(lines, 1)+1)
		}
		copy(damaged, data)
	}
}

func TestH9OneWriter(t *testing.T) {
	path, data := example(t)
	l, err := session.Open(path)
	require.NoError(t, err)
	link := path + ".link"
	require.NoError(t, os.Link(path, link))
	for _, name := range []string{path, link} {
		_, err = session.Open(name)
		require.ErrorIs(t, err, session.ErrLocked)
	}
	put(t, l, told("new"))
	require.NoError(t, l.Sync())
	all := events(t, path)
	for i, e := range all {
		assert.Equal(t, uint64(i+1), e.Seq)
	}
	assert.Equal(t, []uint64{1, 2}, []uint64{all[0].Writer, all[len(all)-1].Writer})
	require.NoError(t, l.Close())

	swapped := bytes.Replace(data, []byte(`"seq":3`), []byte(`"seq":4`), 1)
	require.NoError(t, os.WriteFile(path, swapped, 0o600))
	_, err = session.Open(path)
	assert.ErrorContains(t, err, "line 3 has the number 4")
}

func TestWhatIsNoLogStaysAsItIs(t *testing.T) {
	path, data := example(t)
	for content, problem := range map[string]string{
		"my notes":   "its first line is no event",
		"my notes\n": "its first line is no event",
		`{"seq":1,"time":"2026-01-02T03:04:05Z","type":"session/start","data":{"format":"keywave-session","version":7}}` + "\n":           "version 7",
		`{"seq":1,"writer":1,"time":"2026-01-02T03:04:05Z","type":"created","format":"keywave-session/3"}` + "\n":                         `its format is "keywave-session/3", want "keywave-session/2"`,
		string(bytes.Replace(data, []byte(`"type":"told"`), []byte(`"type":12345`), 1)):                                                   "line 2 is damaged",
		string(bytes.Replace(data, []byte(`"type":"started"`), []byte(`"type":"settled"`), 1)):                                            "line 5: event is out of order",
		string(bytes.Replace(data, []byte(`"seq":4`), []byte(`"seq":{`), 1)) + `{"seq":9,"writer":1,"time":"2026-01-02T03:04:05Z","type"`: "line 4 is damaged",
	} {
		require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
		_, err := session.Open(path)
		require.ErrorIs(t, err, session.ErrFormat)
		assert.ErrorContains(t, err, problem)
		after, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Equal(t, content, string(after))
	}
	_, err := session.Open(t.TempDir())
	assert.Error(t, err)
}

func TestFollowAFileThatGrows(t *testing.T) {
	path, data := example(t)
	lines := bytes.SplitAfter(bytes.TrimSpace(data), []byte("\n"))
	require.NoError(t, os.WriteFile(path, data[:10], 0o600))
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(t, err)
	defer f.Close()
	written := 10
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() { // the reader sees half of the line first
		_, _ = f.Write(data[written : len(lines[0])+5])
	}()
	n := 0
	for e, err := range session.Follow(ctx, path) {
		require.NoError(t, err)
		if n++; n == 1 {
			assert.Equal(t, session.Created, e.Type)
			_, err = f.Write(data[len(lines[0])+5:])
			require.NoError(t, err)
			cancel() // the rest still comes
		}
	}
	assert.Equal(t, len(lines), n)
}

// For example by git clean. What comes later would be lost.
func TestALogWhoseFileIsRemoved(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("this system lacks removing an open file")
	}
	path := filepath.Join(t.TempDir(), "log")
	l, err := session.Open(path)
	require.NoError(t, err)
	require.NoError(t, os.Remove(path))
	put(t, l, told("new"))
	assert.ErrorContains(t, l.Sync(), "removed")
	assert.Error(t, l.Close())
}
