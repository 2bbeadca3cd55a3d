package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const providerVariable = "OWNLOOP_TEST_PROVIDER"

func TestMain(m *testing.M) {
	url := os.Getenv(providerVariable)
	if url == "" {
		os.Exit(m.Run())
	}
	perform = func(ctx context.Context, effect string) error {
		request, _ := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(effect))
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		return response.Body.Close()
	}
	go main()
	_, _ = io.Copy(io.Discard, os.Stdin) // until the test ends in any way
}

// A deployment is one process on SQLite, or two on PostgreSQL, and the system on which they act.
type deployment struct {
	t        *testing.T
	env      []string
	file     string
	tenant   string // new for each test, because PostgreSQL is shared
	replicas []*replica

	mu      sync.Mutex
	effects map[string]int

	slowBegun chan struct{} // the refund of order 99 has reached the provider
	slowEnds  func()
}

type replica struct {
	url  string
	kill func()
}

func forEachDatabase(t *testing.T, scenario func(*testing.T, *deployment)) {
	t.Parallel()
	for name, replicas := range map[string]int{"SQLite": 1, "PostgreSQL": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			postgres := ""
			if name == "PostgreSQL" {
				postgres = os.Getenv("SHOP_TEST_POSTGRES")
				if postgres == "" {
					t.Skip("make shop starts the server that this test needs")
				}
			}
			d := &deployment{t: t, effects: map[string]int{}, slowBegun: make(chan struct{}, 1)}
			d.file, d.tenant = filepath.Join(t.TempDir(), "test.db"), strings.ToLower(rand.Text())
			slow := make(chan struct{})
			d.slowEnds = sync.OnceFunc(func() { close(slow) })
			provider := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				effect, _ := io.ReadAll(r.Body)
				d.mu.Lock()
				d.effects[strings.TrimSuffix(string(effect), " in "+d.tenant)]++
				d.mu.Unlock()
				if strings.HasPrefix(string(effect), "refund 99 ") {
					d.slowBegun <- struct{}{}
					<-slow
				}
			}))
			t.Cleanup(provider.Close)
			t.Cleanup(d.slowEnds)
			d.env = append(os.Environ(), providerVariable+"="+provider.URL, "SHOP_POSTGRES="+postgres)
			for range replicas {
				d.replicas = append(d.replicas, d.start())
			}
			scenario(t, d)
		})
	}
}

func (d *deployment) start() *replica {
	self, err := os.Executable()
	require.NoError(d.t, err)
	cmd := exec.Command(self, "-port=0", "-data="+d.file)
	cmd.Env, cmd.Stderr = d.env, os.Stderr
	_, err = cmd.StdinPipe()
	require.NoError(d.t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(d.t, err)
	require.NoError(d.t, cmd.Start())
	r := &replica{kill: sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})}
	d.t.Cleanup(r.kill)
	_, err = fmt.Fscanf(out, "Listening on %s\n", &r.url)
	require.NoError(d.t, err)
	return r
}

// url returns the address of a path in the tenant, on the replica with a number.
func (d *deployment) url(number int, path string) string {
	return d.replicas[number%len(d.replicas)].url + "/" + d.tenant + "/" + path
}

func (d *deployment) done() map[string]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.effects)
}

// send sends a form, or a GET if there is none. The status is 0 if no response came.
func send(ctx context.Context, url, form string) (status int, out reply) {
	method := http.MethodPost
	if form == "" {
		method = http.MethodGet
	}
	request, _ := http.NewRequestWithContext(ctx, method, url, strings.NewReader(form))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, out
	}
	defer response.Body.Close()
	_ = json.NewDecoder(response.Body).Decode(&out) // an error has no JSON
	return response.StatusCode, out
}

// ask sends a message, and returns the path for the answer to its first question.
func (d *deployment) ask(message string) string {
	_, out := send(d.t.Context(), d.url(0, "chat"), "message="+message)
	require.NotEmpty(d.t, out.Questions)
	return "chat/" + out.Questions[0].ID
}

func TestDoubleClicksPayOnce(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d *deployment) {
		want := map[string]int{}
		for order := range 20 {
			question := d.ask(fmt.Sprint("refund ", order))
			statuses := make([]int, 4)
			var clicks sync.WaitGroup
			for i := range statuses {
				clicks.Go(func() { statuses[i], _ = send(t.Context(), d.url(i, question), "answer=yes") })
			}
			clicks.Wait()
			assert.ElementsMatch(t, []int{200, 404, 404, 404}, statuses)
			want[fmt.Sprint("refund ", order)] = 1
		}
		assert.Equal(t, want, d.done())
	})
}

func TestAClientThatHangsUpLosesNoResult(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d *deployment) {
		question := d.ask("refund 99, close 99")
		ctx, hangUp := context.WithCancel(t.Context())
		go func() {
			<-d.slowBegun
			hangUp()
		}()
		status, _ := send(ctx, d.url(0, question), "answer=yes")
		require.Zero(t, status)
		send(t.Context(), d.url(0, "other"), "message=close 1") // the hang-up has arrived by now
		d.slowEnds()
		_, out := send(t.Context(), d.url(1, "chat"), "message=close 2")
		require.Len(t, out.Results, 3)
		assert.Equal(t, []string{"refund 99 in " + d.tenant + ": done", "close 99 in " + d.tenant + ": done"}, out.Results[:2])
	})
}

func TestAConversationGoesOnAfterAKill(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d *deployment) {
		question := d.ask("close 1, refund 99, close 99")
		go func() {
			<-d.slowBegun
			d.replicas[0].kill()
		}()
		status, _ := send(t.Context(), d.url(0, question), "answer=always")
		require.Zero(t, status)
		restarted := d.start()

		// The client repeats its answer, which waits for the lease.
		_, out := send(t.Context(), restarted.url+"/"+d.tenant+"/"+question, "answer=always")
		require.Len(t, out.Results, 3)
		assert.Contains(t, out.Results[0], "done")
		assert.Contains(t, out.Results[1], "was interrupted while it ran")
		assert.Contains(t, out.Results[2], "was not run")
		assert.Equal(t, 1, d.done()["refund 99"])
		assert.Zero(t, d.done()["close 99"])

		_, out = send(t.Context(), restarted.url+"/"+d.tenant+"/chat", "message=refund 3")
		require.Len(t, out.Results, 4, "always holds")
		assert.Equal(t, "refund 3 in "+d.tenant+": done", out.Results[3])
	})
}

func TestTenantsWithEqualIDsDoNotMix(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d *deployment) {
		question := d.ask("refund 1")
		other := d.replicas[0].url + "/other-" + d.tenant + "/"
		status, _ := send(t.Context(), other+question, "answer=yes")
		assert.Equal(t, http.StatusNotFound, status)
		status, _ = send(t.Context(), d.url(1, question), "answer=always")
		assert.Equal(t, http.StatusOK, status)
		_, out := send(t.Context(), other+"chat", "message=refund 1")
		assert.Len(t, out.Questions, 1)
		assert.Equal(t, map[string]int{"refund 1": 1}, d.done())
	})
}
