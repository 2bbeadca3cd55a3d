package codemode_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/tool"
)

func TestC1Pipeline(t *testing.T) {
	j := newJournal()
	var seen []string
	see := func(what string, c *tool.Invocation) {
		if c.Parent != nil {
			seen = append(seen, fmt.Sprintf("%s %s %d of %s", what, c.Call.Name, c.Index, c.Parent.Call.Name))
		}
	}
	p := &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			see("policy", c)
			if c.Call.Name == "edit" {
				return tool.Verdict{Reason: "read only"}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
			return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
				see("middleware", c)
				return next(ctx, c)
			}
		}},
		Review: func(_ context.Context, c *tool.Invocation, r tool.Result) (tool.Result, error) {
			see("review", c)
			if c.Parent != nil {
				return tool.Text("reviewed"), nil
			}
			return r, nil
		},
		Budget: tool.Budget{Result: 1000},
		Observe: func(_ context.Context, e tool.Event) error {
			see(string(e.Stage), e.Call)
			return nil
		},
	}
	r := run(t, p, j.tools(t), codemode.Options{}, `
		const denied = await tools.edit({path: "a"}).catch(e => e.message);
		return [denied, await tools.read({path: "a"})]`)
	assert.JSONEq(t, `["edit was not run: it is not allowed (read only). Nothing was done.", "reviewed"]`, r.Text())
	assert.Equal(t, []string{
		"policy edit 0 of run_code", "settled edit 0 of run_code", "committed edit 0 of run_code",
		"policy read 1 of run_code", "started read 1 of run_code", "middleware read 1 of run_code", "settled read 1 of run_code",
		"review read 1 of run_code", "committed read 1 of run_code",
	}, seen)
	assert.Len(t, j.lines, 1)
}

// run_code claims nothing. Its calls compete in the domain, also with those of other agents.
func TestC1Domain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, domain := newJournal(), exec.NewDomain()
		view := newView(t, j.tools(t), codemode.Options{Direct: true})
		var agents sync.WaitGroup
		for _, c := range []tool.Call{
			program(t, `await tools.edit({path: "a", ms: 10})`),
			program(t, `await tools.edit({path: "a", ms: 10})`),
			{Name: "edit", Arguments: `{"path":"a","ms":10}`},
		} {
			agents.Go(func() {
				_, err := tool.Run(t.Context(), view, []tool.Call{c}, exec.In(domain))
				assert.NoError(t, err)
			})
		}
		agents.Wait()
		assert.Equal(t, []string{"0s edit a", "10ms edit a", "20ms edit a"}, j.lines)
	})
}

// The same calls start at the same times, whether the model makes them or its program.
func TestC2StartsLikeAMessage(t *testing.T) {
	for _, calls := range [][]tool.Call{
		{{Name: "edit", Arguments: `{"path":"a","ms":200}`}, {Name: "edit", Arguments: `{"path":"b","ms":200}`}},
		{{Name: "edit", Arguments: `{"path":"a","ms":200}`}, {Name: "edit", Arguments: `{"path":"a","ms":200}`}},
		{
			{Name: "read", Arguments: `{"path":"a","ms":10}`}, {Name: "shell", Arguments: `{"ms":10}`},
			{Name: "read", Arguments: `{"path":"b","ms":10}`}, {Name: "read", Arguments: `{"path":"b","ms":10}`},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			direct := newJournal()
			_, err := tool.Run(t.Context(), direct.tools(t), calls)
			require.NoError(t, err)
			source := ""
			for _, c := range calls {
				source += "tools." + c.Name + "(" + c.Arguments + "),"
			}
			program := newJournal()
			r := run(t, new(tool.Pipeline), program.tools(t), codemode.Options{}, "await Promise.all(["+source+"])")
			assert.Equal(t, "The program returned nothing.", r.Text())
			assert.ElementsMatch(t, direct.lines, program.lines)
		})
	}
}

func TestC3Order(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := run(t, new(tool.Pipeline), newJournal().tools(t), codemode.Options{}, `
			const seen: string[] = [];
			const see = (path: string, ms: number) => tools.read({path, ms}).then(r => seen.push(r));
			await Promise.all([see("slow", 20), see("quick", 0), see("later", 10)]);
			return seen.join()`)
		assert.Equal(t, "slow,quick,later", r.Text())
	})
}

func TestC3Values(t *testing.T) {
	for want, result := range map[string]tool.Result{
		`{"n":12345678901234567890}`:     {Value: json.RawMessage(`{"n":12345678901234567890}`), Content: tool.Text("for the model").Content},
		`[1]`:                            {Content: []tool.Block{{JSON: json.RawMessage(`[1]`)}}},
		"<a>\n\"b\"":                     tool.Text("<a>\n\"b\""),
		"a\nb":                           {Content: []tool.Block{{Text: "a"}, {Text: "b"}}},
		"":                               {},
		"it failed, and did not say why": {IsError: true},
	} {
		tools := newSet(t, newTool(t, tool.Spec[struct{}, tool.Result]{Name: "get", Run: func(context.Context, struct{}) (tool.Result, error) { return result, nil }}))
		r := run(t, new(tool.Pipeline), tools, codemode.Options{}, `return await tools.get().catch(e => e.message)`)
		assert.Equal(t, want, r.Text())
	}
}

func TestC4End(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		r := run(t, new(tool.Pipeline), j.tools(t), codemode.Options{}, `
			await tools.read({path: "a"});
			tools.read({path: "b", ms: 1000});
			tools.shell();
			await new Promise(f => setTimeout(f, 10));
			return "done"`)
		assert.Equal(t, `done
Errors that the program has not handled:
- tools.read: read was cancelled while it ran (the program has ended). It may have had an effect: check before you try again.
- tools.shell: shell was not run (the program has ended). Nothing was done.`, r.Text())
		assert.Equal(t, 10*time.Millisecond, time.Since(j.start))
		time.Sleep(time.Hour)
		assert.Equal(t, []string{"0s read a", "0s read b"}, j.lines)
	})
}

// Whatever a program does, and whenever it is cancelled: each call has one result, and all of them come before that of run_code.
func TestC4Property(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		calls := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) string {
			return fmt.Sprintf("%s tools.%s({path: %q, ms: %d})",
				rapid.SampledFrom([]string{"await", "", "mine ="}).Draw(t, "awaited"),
				rapid.SampledFrom([]string{"read", "edit", "shell", "fail", "none"}).Draw(t, "tool"),
				rapid.SampledFrom([]string{"a", "b"}).Draw(t, "path"), rapid.IntRange(0, 5).Draw(t, "ms"))
		}), 1, 8).Draw(t, "calls")
		limit := rapid.IntRange(1, 3).Draw(t, "limit")
		cancel := time.Duration(rapid.SampledFrom([]int{0, 1, 3, 7, 1000}).Draw(t, "cancel")) * time.Millisecond
		rapid.SyncTest(t, func(t *rapid.T) {
			j := newJournal()
			var mu sync.Mutex
			stages, over := map[int][]tool.Stage{}, false
			p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
				mu.Lock()
				defer mu.Unlock()
				switch {
				case e.Call.Parent != nil:
					assert.False(t, over)
					stages[e.Call.Index] = append(stages[e.Call.Index], e.Stage)
				case e.Stage == tool.Settled:
					over = true
				}
				return nil
			}}
			ctx, stop := context.WithTimeout(context.Background(), cancel)
			defer stop()
			view := newView(t, j.tools(t), codemode.Options{Limits: codemode.Limits{Parallel: limit}})
			results, _ := p.Run(ctx, view, []tool.Call{program(t, "let mine; "+strings.Join(calls, "; ")+"; await mine")})
			require.Len(t, results, 1)
			for _, s := range stages {
				require.Equal(t, []tool.Stage{tool.Settled, tool.Committed}, s[len(s)-2:])
				require.Equal(t, 1, strings.Count(fmt.Sprint(s), "committed"))
			}
			require.Zero(t, j.running)
			require.LessOrEqual(t, j.peak, limit)
		})
	})
}

// If calls cannot be recorded, the program does not wait for their results.
func TestC4ObserverFails(t *testing.T) {
	j := newJournal()
	p := &tool.Pipeline{Observe: func(_ context.Context, e tool.Event) error {
		if e.Call.Parent != nil && e.Stage == tool.Settled {
			return errors.New("disk full")
		}
		return nil
	}}
	r := run(t, p, j.tools(t), codemode.Options{}, `await tools.read({path: "a"}).catch(() => {}); await tools.read({path: "b"})`)
	assert.True(t, r.IsError)
	assert.Contains(t, r.Text(), "the program was stopped, because its calls cannot be run: ")
	assert.Contains(t, r.Text(), "disk full")
	assert.Len(t, j.lines, 1)
}

func TestC4BrokenRuntime(t *testing.T) {
	for want, broken := range map[string]error{"the program could not be run: no memory": errors.New("no memory"), "run_code crashed (engine)": nil} {
		synctest.Test(t, func(t *testing.T) {
			j := newJournal()
			r := runGo(t, j.tools(t), func(call func(name, arguments string) *promise) (codemode.Outcome, error) {
				call("read", `{"path":"a","ms":1000}`)
				synctest.Wait()
				if broken == nil {
					panic("engine")
				}
				return codemode.Outcome{}, broken
			})
			assert.Contains(t, r.Text(), want)
			assert.Zero(t, time.Since(j.start), "the call was cancelled")
			assert.Zero(t, j.running)
		})
	}
}

// One call too many costs the program nothing else.
func TestC5Calls(t *testing.T) {
	r := run(t, new(tool.Pipeline), newJournal().tools(t), codemode.Options{}, `
		const results: string[] = [];
		for (let i = 0; i < 201; i++) results.push(await tools.read({path: "" + i}).catch(e => e.message));
		return results[0] + " " + results[199] + " " + results[200]`)
	assert.Regexp(t, "^0 199 read was not called: the program has made 200 calls, and can make no more\n", r.Text())
}

func TestC5LargeResult(t *testing.T) {
	tools := newSet(t, newTool(t, tool.Spec[file, string]{Name: "make", Run: func(_ context.Context, in file) (string, error) { return strings.Repeat("x", in.Ms), nil }}))
	runGo(t, tools, func(call func(name, arguments string) *promise) (codemode.Outcome, error) {
		assert.Len(t, call("make", `{"ms":8388606}`).await(), 8<<20) // with its quotes
		assert.Equal(t, "make has run, but its result has 8388609 bytes, and a program can take 8388608: ask for less", call("make", `{"ms":8388607}`).await())
		return codemode.Outcome{}, nil
	})
}

// The arguments of calls that have a result do not count.
func TestC5LargeArguments(t *testing.T) {
	tools := newSet(t, newTool(t, tool.Spec[file, string]{Name: "write", Run: func(context.Context, file) (string, error) { return "written", nil }}))
	runGo(t, tools, func(call func(name, arguments string) *promise) (codemode.Outcome, error) {
		large, larger := `{"path":"`+strings.Repeat("x", 9<<20)+`"}`, `{"path":"`+strings.Repeat("x", 17<<20)+`"}`
		assert.Equal(t, `"written"`, call("write", large).await())
		assert.Equal(t, `"written"`, call("write", large).await())
		assert.Equal(t, "write was not called: the arguments of all calls without a result are too large: await some of them first", call("write", larger).await())
		return codemode.Outcome{}, nil
	})
}

func TestC5InvalidLimits(t *testing.T) {
	tools := newJournal().tools(t)
	for _, o := range []codemode.Options{
		{GracePeriod: -1},
		{Limits: codemode.Limits{Calls: -1}},
		{Limits: codemode.Limits{Parallel: -1}},
		{Limits: codemode.Limits{Wall: -1}},
		{Limits: codemode.Limits{Memory: 1}},
	} {
		_, err := codemode.New(tools, js.NewInProcess(), o)
		assert.Error(t, err, "%+v", o)
	}
	_, err := codemode.New(nil, js.NewInProcess(), codemode.Options{})
	assert.Error(t, err)
	_, err = codemode.New(tools, nil, codemode.Options{})
	assert.Error(t, err)
}

func TestC8NotesAndFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		look := newTool(t, tool.Spec[file, tool.Result]{Name: "look", Classify: free, EndsTurn: true, Run: func(_ context.Context, in file) (tool.Result, error) {
			time.Sleep(time.Duration(in.Ms) * time.Millisecond)
			return tool.Result{
				Content: []tool.Block{{Text: in.Path}, {File: &tool.File{MediaType: "image/png", URI: in.Path}}},
				Notes:   []tool.Note{{Source: in.Path, Content: tool.Text("look closer").Content}},
			}, nil
		}})
		for end, code := range map[string]tool.Code{`return "seen"`: "", `throw new Error("oops")`: tool.ProgramFailed} {
			r := run(t, new(tool.Pipeline), newSet(t, look), codemode.Options{}, `await Promise.all([tools.look({path: "a", ms: 10}), tools.look({path: "b"})]); `+end)
			assert.Equal(t, code, r.Code)
			require.Len(t, r.Content, 3)
			assert.Equal(t, []string{"a", "b"}, []string{r.Content[1].File.URI, r.Content[2].File.URI})
			require.Len(t, r.Notes, 2)
			assert.Equal(t, []string{"a", "b"}, []string{r.Notes[0].Source, r.Notes[1].Source})
			assert.Equal(t, code == "", r.EndsTurn)
		}
	})
}

func TestC1DependentsAreSkipped(t *testing.T) {
	tools := newJournal().tools(t)
	require.NoError(t, tools.Swap(nil, newTool(t, tool.Spec[file, string]{Name: "move", Classify: writes,
		Run: func(context.Context, file) (string, error) { return "", errors.New("taken") }})))
	source := program(t, `
		const call = (name, path) => tools[name]({path}).catch(e => e.message)
		await call("edit", "a")
		const move = call("move", "a")
		for (const end = Date.now() + 20; Date.now() < end;); // the move fails meanwhile
		const all = await Promise.all([move, call("edit", "a"), call("read", "a"), call("edit", "b")])
		return [...all, await call("edit", "a")].join("|")`)
	const skipped = "edit was not run (it may depend on call 2, move, which did not succeed). Nothing was done."
	for _, runtime := range []codemode.Runtime{js.NewInProcess(), js.New()} {
		view, err := codemode.New(tools, runtime, codemode.Options{})
		require.NoError(t, err)
		for skip, edit := range map[bool]string{true: skipped, false: "a"} {
			results, err := (&tool.Pipeline{SkipDependents: skip}).Run(t.Context(), view, []tool.Call{source})
			require.NoError(t, err)
			assert.Equal(t, "taken|"+edit+"|a|b|a", results[0].Text())
		}
	}
}
