package mcp_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/ostest"
	"github.com/keywave-go/keywave/tool/mcp"
)

// children are servers that run in a process of their own.
var children = map[string]func(rwc io.ReadWriteCloser){
	"good": func(rwc io.ReadWriteCloser) {
		s := &script{tools: []any{definition("env"), definition("huge"), definition("die")}}
		s.call = func(c *scripted, id, params json.RawMessage) {
			switch {
			case strings.Contains(string(params), "env"):
				c.answer(id, strings.Join(os.Environ(), "\n"))
			case strings.Contains(string(params), "huge"):
				c.send(`{"result":{"content":[{"type":"text","text":"%s"}]},"jsonrpc":"2.0","id":%s}`, strings.Repeat("x", 50<<20), id)
			default:
				fmt.Fprintln(os.Stderr, "out of luck")
				os.Exit(7)
			}
		}
		s.serve(rwc)
	},
	"noisy": func(rwc io.ReadWriteCloser) {
		fmt.Fprintln(rwc, "Listening!\n{ port: 3000 }\n{\"level\": \"info\"}\n[1]")
		go func() {
			for {
				fmt.Fprintln(os.Stderr, strings.Repeat("noise", 100))
			}
		}()
		s := &script{tools: []any{definition("echo"), definition("half")}}
		s.call = func(c *scripted, id, params json.RawMessage) {
			if strings.Contains(string(params), "half") {
				c.send(`{"jsonrpc":"2.0","id":%s,"result":{"content":[{"type":"te`, id)
				return
			}
			c.send("calling echo")
			c.answer(id, "echo")
		}
		s.serve(rwc)
	},
	"stubborn": func(rwc io.ReadWriteCloser) {
		signal.Ignore(syscall.SIGTERM)
		s := &script{tools: []any{definition("pid")}}
		s.call = func(c *scripted, id, _ json.RawMessage) { c.answer(id, strconv.Itoa(os.Getpid())) }
		s.serve(rwc)
		time.Sleep(time.Hour)
	},
	"dead": func(io.ReadWriteCloser) {
		fmt.Fprintln(os.Stderr, "Cannot find module 'x'")
		os.Exit(3)
	},
}

// A command gets the variables that programs need, and those of its description. API keys are not among them.
func TestEnvironment(t *testing.T) {
	t.Setenv("OPENAI_API_KEY", "secret")
	t.Setenv("HTTPS_PROXY", "http://proxy")
	t.Setenv("HOME", t.TempDir())
	server := child(t, "good")
	server.Env["TOKEN"] = "given"
	tools, _, err := start(t, server)
	require.NoError(t, err)
	env := run(t, tools, "good__env")
	assert.NotContains(t, env, "secret")
	for _, want := range []string{"=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME"), "TOKEN=given", "KEYWAVE_PARENTS=", "HTTPS_PROXY=http://proxy"} {
		assert.Contains(t, env, want)
	}
}

// A server that fails does not disturb the others, and is started again.
func TestProcesses(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "log")
	log, err := os.Create(file)
	require.NoError(t, err)
	defer log.Close()
	good := child(t, "good")
	good.Log = slog.New(slog.NewTextHandler(log, nil))
	tools, client, err := start(t, good, child(t, "dead"), mcp.Server{Name: "missing", Command: "no-such-program"})
	require.ErrorContains(t, err, `server "dead": it has ended (exit status 3: Cannot find module 'x')`)
	require.ErrorContains(t, err, `server "missing": exec: "no-such-program": executable file not found`)
	assert.NotContains(t, err.Error(), "good")

	assert.Contains(t, run(t, tools, "good__huge"), "the call has run, but the answer has 52428")
	assert.Contains(t, run(t, tools, "good__env"), "PATH", "the connection has survived")
	assert.Equal(t, "the connection to the server good was lost while the call ran: it may have had an effect, check before you try again", run(t, tools, "good__die"))
	eventually(t, func() bool { return strings.Contains(run(t, tools, "good__env"), "PATH") }) // it was started again
	client.Close()
	written, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Contains(t, string(written), `msg="no connection" server=good error="it has ended (exit status 7: out of luck)" pause=1s`)
}

// A server that does not end by itself is killed.
func TestStubbornProcess(t *testing.T) {
	ostest.NeedUnix(t, "signals")
	t.Parallel() // it has some seconds to end
	tools, client, err := start(t, child(t, "stubborn"))
	require.NoError(t, err)
	pid, err := strconv.Atoi(run(t, tools, "stubborn__pid"))
	require.NoError(t, err)
	process, err := os.FindProcess(pid)
	require.NoError(t, err)
	client.Close()
	assert.ErrorIs(t, process.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

// Lines that are not messages are ignored, because many servers print some when they start.
func TestNoise(t *testing.T) {
	tools, _, err := start(t, child(t, "noisy"))
	require.NoError(t, err)
	assert.Equal(t, "the call has run, but the answer is not valid JSON", run(t, tools, "noisy__half"))
	assert.Equal(t, "echo", run(t, tools, "noisy__echo"))
}

// A call can take as long as it wants, if its server reports progress.
func TestSlowCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{tools: []any{definition("build")}}
		s.call = func(c *scripted, id, params json.RawMessage) {
			for range 3 {
				time.Sleep(9 * time.Minute)
				c.progress(params, "builds")
			}
			c.answer(id, "done")
		}
		tools, client, err := start(t, mcp.Server{Name: "s", Transport: s.transport})
		require.NoError(t, err)
		assert.Equal(t, "done", run(t, tools, "s__build"))
		client.Close()
	})
}

// A server that does not answer delays Ready for a minute, and neither a cancelled call nor Close. It learns that the call was
// cancelled.
func TestNoAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		silent := func(context.Context) (sdk.Transport, error) {
			here, there := sdk.NewInMemoryTransports()
			connection, err := there.Connect(context.Background())
			if err == nil {
				go func() {
					for err == nil {
						_, err = connection.Read(context.Background())
					}
				}()
			}
			return here, err
		}
		s := &script{tools: []any{definition("wait")}, call: func(*scripted, json.RawMessage, json.RawMessage) {}}
		tools, client, err := start(t, mcp.Server{Name: "silent", Transport: silent}, mcp.Server{Name: "script", Transport: s.transport})
		require.EqualError(t, err, `server "silent": it has not answered within 1m0s`)
		assert.Equal(t, time.Minute, time.Since(began))

		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Second, errors.New("enough"))
		defer cancel()
		results, err := tool.Run(ctx, tools, []tool.Call{{Name: "script__wait"}})
		require.EqualError(t, err, "enough")
		assert.Equal(t, tool.TimedOut, results[0].Code)
		synctest.Wait()
		assert.Equal(t, "notifications/cancelled", s.methods()[len(s.methods())-1])

		began = time.Now()
		assert.Equal(t, "the server script has sent neither a result nor progress for 10m0s: "+
			"it may have had an effect, check before you try again", run(t, tools, "script__wait"))
		assert.Equal(t, 10*time.Minute, time.Since(began))

		text := make(chan string, 1)
		go func() { text <- run(t, tools, "script__wait") }()
		synctest.Wait()
		client.Close()
		assert.Contains(t, <-text, "it may have had an effect")
		require.ErrorContains(t, client.Ready(context.Background()), "the client is closed")
	})
}
