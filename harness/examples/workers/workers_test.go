package main

import (
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/keys"
)

func Example() {
	main()
	// Output:
	// api/notes: created, 13 bytes, version 82daa7c8495c9882
	// write was not run: it is not allowed (it would change files that your task does not cover). Nothing was done.
	// .: 1 matching line
	// api/notes:1:later: routes
}

// A project is a host in a directory with some files. Its policy protects every file in a folder
// named secrets, and its model takes a second for each message.
type project struct {
	*host
	t *testing.T

	mu      sync.Mutex
	scripts map[string][]session.Message // by task; without a message left, the model says "Done."
	results map[string][]string          // by task
}

func newProject(t *testing.T, approve approver) *project {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"a/x": {Data: []byte("old")}, "b/y": {Data: []byte("old")}, "secrets/key": {Data: []byte("old")},
		".git/hooks/sample": {}, ".gitignore": {Data: []byte("*.o\n")},
	}))
	root, err := keys.OpenRoot(dir)
	require.NoError(t, err)
	t.Cleanup(func() { root.Close() })
	rules := func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
		var in struct{ Path string }
		require.NoError(t, json.Unmarshal(c.Arguments, &in))
		if strings.Contains(in.Path, "secrets/") {
			return tool.Verdict{Reason: "it is secret"}, nil
		}
		return askBeforeRemoving(ctx, c)
	}
	p := &project{t: t, scripts: map[string][]session.Message{}, results: map[string][]string{}}
	p.host = newHost(root, p.respond, rules, approve)
	p.started = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC) // all files are older than the session
	return p
}

func (p *project) respond(_ context.Context, r harness.Request) (session.Message, error) {
	time.Sleep(time.Second)
	p.mu.Lock()
	defer p.mu.Unlock()
	first := r.Messages[0].Text()
	task := first[strings.LastIndex(first, "\n")+1:]
	for _, result := range r.Messages[len(r.Messages)-1].Results {
		p.results[task] = append(p.results[task], result.Content[0].Text)
	}
	if len(p.scripts[task]) == 0 {
		return session.Message{Content: tool.Text("Done.").Content}, nil
	}
	next := p.scripts[task][0]
	p.scripts[task] = p.scripts[task][1:]
	return next, nil
}

func call(name string, namesAndValues ...string) tool.Call {
	arguments := map[string]string{}
	for i := 0; i < len(namesAndValues); i += 2 {
		arguments[namesAndValues[i]] = namesAndValues[i+1]
	}
	data, _ := json.Marshal(arguments)
	return tool.Call{Name: name, Arguments: string(data)}
}

func read(path string) tool.Call        { return call("read", "path", path) }
func write(path, text string) tool.Call { return call("write", "path", path, "content", text) }

func message(calls ...tool.Call) session.Message { return session.Message{Calls: calls} }

// delegate returns the call of a sub-agent with this script. Its task is the name of its folder.
func (p *project) delegate(name, folder string, script ...session.Message) tool.Call {
	p.scripts[folder] = script
	return call(name, "folder", folder, "text", folder)
}

// lead runs the main agent, and returns the results of its calls.
func (p *project) lead(script ...session.Message) []string {
	return p.leadIn(session.OpenMemory(), script...)
}

// leadIn is lead with a new agent for a given log.
func (p *project) leadIn(log *session.Log, script ...session.Message) []string {
	p.scripts["lead"] = script
	agent, err := p.newAgent(p.t.Context(), log, exec.NewDomain())
	require.NoError(p.t, err)
	_, err = agent.Ask(p.t.Context(), "lead")
	require.NoError(p.t, err)
	return p.results["lead"]
}

func (p *project) file(path string) string {
	data, err := fs.ReadFile(p.root.FS(), path)
	if err != nil {
		return "missing"
	}
	return string(data)
}

func inProject(t *testing.T, test func(*testing.T, *project)) {
	synctest.Test(t, func(t *testing.T) { test(t, newProject(t, reject)) })
}

func TestWorkersOverlapAndTheReviewerSeesTheirWork(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		start := time.Now()
		results := p.lead(message(
			p.delegate("work", "a", message(write("a/x", "new"), call("grep", "pattern", "new", "path", "a"))),
			p.delegate("work", "not/yet", message(write("not/yet/z", "new"), read("b/y"))),
			p.delegate("review", ".", message(call("grep", "pattern", "new"))),
		))
		assert.Equal(t, []string{"Done.", "Done.", "Done."}, results)
		assert.Contains(t, p.results["a"][1], "a/x:1:new", "a search may read the ignore file above")
		assert.Contains(t, p.results["not/yet"][1], "old", "reads are not confined")
		assert.Contains(t, p.results["."][0], "a/x:1:new\nnot/yet/z:1:new")
		assert.Equal(t, 6*time.Second, time.Since(start), "two requests each: lead, workers, reviewer")
	})
}

func TestAnAgentCannotOverwriteAnothersEditFromItsOldText(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		worker := p.delegate("work", "a", message(call("edit", "path", "a/x", "old", "old", "new", "edited")))
		results := p.lead(message(read("a/x")), message(worker), message(write("a/x", "old and more")))
		assert.Contains(t, results[2], "read it again")
		assert.Equal(t, "edited", p.file("a/x"))
	})
}

func TestAnAgentCannotOverwriteAnothersFileUnread(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		p.started = time.Now() // the bubble's clock is years behind that of the files
		results := p.lead(message(
			p.delegate("work", "a", message(write("a/new", "first"))),
			p.delegate("work", ".", message(write("a/new", "second"))),
			write("a/new", "third"),
		))
		assert.Contains(t, p.results["."][0], "you have not seen all of it")
		assert.Contains(t, results[2], "you have not seen all of it")
		assert.Equal(t, "first", p.file("a/new"))
	})
}

func TestThePolicyAppliesToAWorkerInAnyFolder(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		p.lead(message(
			p.delegate("work", "a", message(call("remove", "path", "a/x"))),
			p.delegate("work", "secrets", message(write("secrets/key", "new"), write("key", "new"))),
			p.delegate("work", ".git/hooks", message(write(".git/hooks/pre-commit", "new"), write("pre-commit", "new"))),
			write("secrets/key", "new"),
		))
		assert.Contains(t, p.results["a"][0], "rejected")
		assert.Contains(t, p.results["secrets"][0], "it is secret")
		assert.Contains(t, p.results[".git/hooks"][0], "git repository")
		assert.Equal(t, "old", p.file("a/x"))
		assert.Equal(t, "old", p.file("secrets/key"))
		assert.Equal(t, "missing", p.file(".git/hooks/pre-commit"))
	})
}

func TestALoopingWorkerIsStopped(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		var loop []session.Message
		for range 40 {
			loop = append(loop, message(read("a/x")))
		}
		results := p.lead(message(p.delegate("work", "a", loop...)))
		assert.Contains(t, results[0], "has not finished")
		assert.Len(t, p.scripts["a"], 10)
	})
}

func TestAnEmptyAnswerIsAnError(t *testing.T) {
	for _, answer := range []session.Message{{}, {Content: tool.Text("\n").Content}} {
		inProject(t, func(t *testing.T, p *project) {
			results := p.lead(message(p.delegate("review", "a", message(read("a/x")), answer)))
			assert.Contains(t, results[0], "without an answer")
		})
	}
}

func TestASubAgentWritesOnlyWhatItHasClaimed(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		require.NoError(t, p.root.Mkdir("a/dir", 0o777))
		p.lead(message(
			p.delegate("work", "a", message(
				write("b/y", "new"), write("a/../b/y", "new"), write("ab", "new"),
				call("move", "from", "b/y", "to", "a/y"),
				call("move", "from", "a/dir", "to", "b/dir"), // it is exclusive
			)),
			p.delegate("review", "b", message(write("b/y", "new"))),
		))
		assert.Contains(t, p.results["a"][4], "only the main agent")
		denied := append(p.results["a"][:4], p.results["b"]...)
		assert.Len(t, denied, 5)
		for _, result := range denied {
			assert.Contains(t, result, "your task does not cover")
		}
		assert.Equal(t, "old", p.file("b/y"))
	})
}

func TestAFolderOutsideTheWorkspaceIsRefused(t *testing.T) {
	for _, folder := range []string{"..", "../other", t.TempDir(), "~", ""} {
		inProject(t, func(t *testing.T, p *project) {
			results := p.lead(message(p.delegate("work", folder, message(write("b/y", "new")))))
			assert.Contains(t, results[0], "is not a folder in the workspace")
			assert.Equal(t, "old", p.file("b/y"))
		})
	}
}

// Such a tool, as run_code is, runs alone in its message.
func TestTheCallsOfAToolWithoutClaimsAreNotConfined(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		var tools *tool.Set
		program, err := tool.New(tool.Spec[struct{}, string]{
			Name: "program", MakesCalls: true,
			Run: func(ctx context.Context, _ struct{}) (string, error) {
				_, err := tool.Run(ctx, tools, []tool.Call{call("move", "from", "a", "to", "c"), write("secrets/key", "new")})
				return "", err
			},
		})
		require.NoError(t, err)
		tools, err = p.newTools(program)
		require.NoError(t, err)
		_, err = p.pipeline.Run(t.Context(), tools, []tool.Call{call("program")})
		require.NoError(t, err)
		assert.Equal(t, "old", p.file("c/x"))
		assert.Equal(t, "old", p.file("secrets/key"))
	})
}

func TestWorkersAskOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asking atomic.Int32
		p := newProject(t, func(context.Context, tool.Question) (tool.Answer, error) {
			assert.EqualValues(t, 1, asking.Add(1))
			defer asking.Add(-1)
			time.Sleep(time.Minute)
			return tool.Answer{Allow: true}, nil
		})
		p.lead(message(
			p.delegate("work", "a", message(call("remove", "path", "a/x"))),
			p.delegate("work", "b", message(call("remove", "path", "b/y"))),
		))
		assert.Equal(t, "missing missing", p.file("a/x")+" "+p.file("b/y"))
	})
}

func TestACancelReachesAWorker(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		p.scripts["lead"] = []session.Message{message(
			p.delegate("work", "a", message(write("a/x", "new")), message(write("a/late", "new"))),
		)}
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()
		agent, err := p.newAgent(ctx, session.OpenMemory(), exec.NewDomain())
		require.NoError(t, err)
		_, err = agent.Ask(ctx, "lead")
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.Equal(t, "new missing", p.file("a/x")+" "+p.file("a/late"))
	})
}

func TestTheMainAgentIsBoundedAndSharesItsDomainWithWorkers(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		domain, start := exec.NewDomain(), time.Now()
		build := func(context.Context, int) (int, error) {
			time.Sleep(time.Hour)
			return 0, nil
		}
		go exec.Run(t.Context(), []plan.Call{{}}, build, exec.In(domain))
		p.scripts["lead"] = slices.Repeat([]session.Message{message(p.delegate("work", "a", message(read("a/x"))))}, 101)
		agent, err := p.newAgent(t.Context(), session.OpenMemory(), domain)
		require.NoError(t, err)
		_, err = agent.Ask(t.Context(), "lead")
		assert.ErrorIs(t, err, harness.ErrLimit)
		assert.Greater(t, time.Since(start), time.Hour, "the worker's read has waited for the build")
	})
}

func TestAFailedReviewSkipsNoLaterEdit(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		p.pipeline.SkipDependents = true
		results := p.lead(message(p.delegate("review", "a", session.Message{}), write("a/x", "new")))
		assert.Contains(t, results[0], "without an answer")
		assert.Equal(t, "new", p.file("a/x"))
	})
}

func TestAWorkersEditIsProtectedAfterARestart(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		log := session.OpenMemory()
		edit := call("edit", "path", "a/x", "old", "old", "new", "edited")
		p.leadIn(log, message(read("a/x")), message(p.delegate("work", "a", message(edit))))
		p.leadIn(log, message(write("a/x", "old and more"))) // p.started is after the edit
		assert.Equal(t, "edited", p.file("a/x"))
		p.leadIn(log, message(read("a/x")), message(write("a/x", "edited and more")))
		assert.Equal(t, "edited and more", p.file("a/x"))
	})
}

func TestAStoredConversationBeginsWithItsFirstTurn(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		log, start := session.OpenMemory(), time.Now()
		p.leadIn(log)
		p.leadIn(log)
		assert.WithinDuration(t, start, p.continuing(log).started, 0)
	})
}

func TestAlwaysHoldsForTheAgentThatAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked []string
		p := newProject(t, func(_ context.Context, q tool.Question) (tool.Answer, error) {
			asked = append(asked, q.Call.Call.Arguments)
			return tool.Answer{Allow: true, Session: true}, nil
		})
		remove := func(path string) session.Message { return message(call("remove", "path", path)) }
		log := session.OpenMemory()
		p.leadIn(log, remove("first"), message(p.delegate("work", "a", remove("a/first"), remove("a/second"))))
		p.leadIn(log, remove("second"))
		p.lead(remove("other"))
		assert.Equal(t, []string{`{"path":"first"}`, `{"path":"a/first"}`, `{"path":"other"}`}, asked)
	})
}

func TestACancelEndsTheWaitForAnotherAgentsQuestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		approve := oneAtATime(func(ctx context.Context, _ tool.Question) (tool.Answer, error) {
			<-ctx.Done()
			return tool.Answer{}, nil
		})
		go approve(t.Context(), tool.Question{})
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := approve(ctx, tool.Question{})
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

func TestADetachedWorkerIsRefused(t *testing.T) {
	inProject(t, func(t *testing.T, p *project) {
		work, err := tool.New(tool.Spec[task, report]{
			Name: "work", MakesCalls: true,
			Classify: func(in task) (plan.Call, error) { return p.root.Writes(in.Folder) },
			Run:      func(ctx context.Context, in task) (report, error) { return p.runAgent(exec.Detach(ctx), in) },
		})
		require.NoError(t, err)
		tools, err := p.newTools(work)
		require.NoError(t, err)
		results, err := p.pipeline.Run(t.Context(), tools, []tool.Call{p.delegate("work", "a", message(write("b/y", "new")))})
		require.NoError(t, err)
		assert.Contains(t, results[0].Text(), "cannot be confined")
		assert.Equal(t, "old", p.file("b/y"))
	})
}
