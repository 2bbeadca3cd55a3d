package main

import (
	"context"
	"crypto/rand"
	"database/sql"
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

	"github.com/keywave-go/keywave/harness/service"
	"github.com/keywave-go/keywave/tool"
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

// atOnce sends the forms at the same time to different replicas, and returns the statuses.
func (d *deployment) atOnce(path string, forms ...string) []int {
	statuses := make([]int, len(forms))
	var clicks sync.WaitGroup
	for i, form := range forms {
		clicks.Go(func() { statuses[i], _ = send(d.t.Context(), d.url(i, path), form) })
	}
	clicks.Wait()
	return statuses
}

func TestDoubleClicksPayOnce(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d *deployment) {
		want := map[string]int{}
		for order := range 20 {
			first, form := "refund", "answer=yes"
			if order%2 == 0 {
				want[fmt.Sprint("refund ", order)] = 1
			} else {
				first, form = "print", "result=printed"
			}
			question := d.ask(fmt.Sprint(first, " ", order, ", close ", order))
			statuses := d.atOnce(question, form, form, form, form)
			assert.ElementsMatch(t, []int{200, 404, 404, 404}, statuses)
			want[fmt.Sprint("close ", order)] = 1
		}
		assert.Equal(t, want, d.done())
	})
}

func TestMessagesAtOnceAllGetTheirResults(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d *deployment) {
		for range 10 {
			statuses := d.atOnce("chat", "message=print 1, close 1", "message=close 2")
			require.Equal(t, []int{200, 200}, statuses)
		}
		_, out := send(t.Context(), d.url(0, "chat"), "message=close 3")
		require.Len(t, out.Results, 31)
		history := strings.Join(out.Results, "\n")
		assert.Equal(t, 10, strings.Count(history, "may have had an effect"))
		assert.Equal(t, 10, strings.Count(history, "close was not run"))
		assert.Equal(t, 10, strings.Count(history, "close 2 in"))
		assert.Equal(t, map[string]int{"close 2": 10, "close 3": 1}, d.done())
	})
}

func TestACallStaysOutThroughAKillAndAReload(t *testing.T) {
	forEachDatabase(t, func(t *testing.T, d *deployment) {
		question := d.ask("print 1, close 1")
		d.replicas[0].kill()
		d.replicas[0] = d.start()
		_, out := send(t.Context(), d.url(0, "chat"), "")
		require.Len(t, out.Questions, 1)
		assert.Equal(t, question, "chat/"+out.Questions[0].ID)
		assert.True(t, out.Questions[0].External)
		status, _ := send(t.Context(), d.url(0, question), "answer=yes")
		assert.NotEqual(t, http.StatusOK, status)
		assert.Empty(t, d.done())

		send(t.Context(), d.url(1, question), "result=printed")
		_, out = send(t.Context(), d.url(0, "chat"), "")
		assert.Equal(t, reply{Results: []string{"printed", "close 1 in " + d.tenant + ": done"}}, out)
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
		question := d.ask("close 1, refund 99, close 99, print 2, print 99")
		go func() {
			<-d.slowBegun
			d.replicas[0].kill()
		}()
		status, _ := send(t.Context(), d.url(0, question), "answer=always")
		require.Zero(t, status)
		restarted := d.start()

		// The client repeats its answer, which waits for the lease.
		_, out := send(t.Context(), restarted.url+"/"+d.tenant+"/"+question, "answer=always")
		require.Len(t, out.Results, 5)
		assert.Contains(t, out.Results[0], "done")
		assert.Contains(t, out.Results[1], "was interrupted while it ran")
		assert.Contains(t, out.Results[2], "was not run")
		assert.Contains(t, out.Results[3], "may have had an effect", "it was handed out")
		assert.Contains(t, out.Results[4], "was not run")
		assert.Equal(t, 1, d.done()["refund 99"])
		assert.Zero(t, d.done()["close 99"])

		_, out = send(t.Context(), restarted.url+"/"+d.tenant+"/chat", "message=refund 3")
		require.Len(t, out.Results, 6, "always holds")
		assert.Equal(t, "refund 3 in "+d.tenant+": done", out.Results[5])
	})
}

// Without a busy timeout, SQLite fails a read while another connection writes.
func TestSQLiteWorksWithAPlainFileName(t *testing.T) {
	db, err := sql.Open("sqlite", filepath.Join(t.TempDir(), "plain.db"))
	require.NoError(t, err)
	defer db.Close()
	store, err := service.NewSQLStore(t.Context(), db)
	require.NoError(t, err)
	svc, err := service.New(new(tool.Pipeline), new(tool.Set), store)
	require.NoError(t, err)
	var users sync.WaitGroup
	for user := range 10 {
		users.Go(func() {
			for range 3 {
				_, err := svc.Run(t.Context(), fmt.Sprint(user), []tool.Call{{Name: "get"}})
				assert.NoError(t, err)
			}
		})
	}
	users.Wait()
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
