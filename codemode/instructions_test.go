package codemode_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/codemode"
	"github.com/keywave-go/keywave/codemode/js"
	"github.com/keywave-go/keywave/tool"
)

// A check runs programs that show that a sentence of the instructions is true. run returns what the model reads.
type check func(t *testing.T, j *journal, run func(source string) string)

var sentences = []struct {
	text  string
	check check
}{
	{"Runs a program that calls tools, and shows what it logs and returns.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "Logs:\nlogged\nReturned:\na", run(`console.log("logged"); return await tools.read({path: "a"})`))
	}},
	{"The results of the calls are not shown, unless the program logs or returns them.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "6", run(`const r = await tools.read({path: "secret"}); return r.length`))
	}},
	{"`code` is the body of an async function in TypeScript: it may use await and return.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "3", run(`const one: number = await Promise.resolve(1); enum E { Two = 2 } return (one as number) + E.Two`))
	}},
	{"It can reach the language and the tools, but no files, no network, and no modules.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "undefined,undefined,undefined,undefined", run(`return [typeof require, typeof process, typeof fetch, typeof Deno].join()`))
		assert.Contains(t, run(`await import("fs")`), "The program failed (exception)")
	}},
	{"Each tool is a function of the object `tools`: `const r = await tools.name({...})`.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "function a", run(`const r = await tools.read({path: "a"}); return typeof tools.read + " " + r`))
	}},
	{"It takes one object, and its promise resolves with what the tool returns: a string, or JSON.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "string", run(`return typeof await tools.read({path: "a"})`))
		assert.Equal(t, "bigint", run(`return typeof (await tools.id()).id`))
	}},
	{"An integer beyond 2^53, such as a long id, is a BigInt.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, `{"id":1234567890123456789}`, run(`return await tools.id()`))
		assert.Equal(t, `{"id":1234567890123456789}`, run(`return await tools.id({id: (await tools.id()).id})`))
		assert.Contains(t, run(`return await tools.id({id: 1234567890123456789})`), "pass a BigInt")
	}},
	{"A result of type unknown can be JSON in a string, where JSON.parse rounds such integers.", func(t *testing.T, _ *journal, _ func(string) string) {
		text := newTool(t, tool.Spec[file, tool.Result]{Name: "text", Run: func(context.Context, file) (tool.Result, error) {
			return tool.Text("[9007199254740993]"), nil
		}})
		assert.Contains(t, newView(t, newSet(t, text), codemode.Options{}).List()[0].Description, "Promise<unknown>")
		r := run(t, new(tool.Pipeline), newSet(t, text), codemode.Options{}, `return JSON.parse(await tools.text())`)
		assert.Equal(t, "[9007199254740992]", r.Text())
	}},
	{"Do not rely on locales or time zones: format and sort dates, numbers and names yourself.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "1234.5", run(`return (1234.5).toLocaleString("de-DE")`))
	}},
	{"A name that is no identifier goes in brackets: `tools[\"a-b\"]({...})`.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "dashed", run(`return await tools["a-b"]({path: "dashed"})`))
	}},
	{"The promise of a call that fails, is not allowed, or has invalid arguments, rejects with an error that has a message.", func(t *testing.T, _ *journal, run func(string) string) {
		for call, want := range map[string]string{
			`tools.fail()`:           "fail: boom",
			`tools.denied()`:         "denied: denied was not run: it is not allowed",
			`tools.read({wrong: 1})`: "read: read was not run: its arguments are invalid",
		} {
			assert.Contains(t, run(`try { await `+call+`; return "none" } catch (e) { return e.toolName + ": " + e.message }`), want)
		}
	}},
	{"A program that does not catch it fails. The effects of its other calls stay.", func(t *testing.T, j *journal, run func(string) string) {
		assert.Contains(t, run(`await tools.edit({path: "a"}); await tools.fail()`), "The program failed (exception): ToolCallError: boom")
		assert.Len(t, j.lines, 1)
	}},
	{"Calls that are independent may run at the same time, at most 10 of them: make them without await in between, and await them with Promise.all or Promise.allSettled.", func(t *testing.T, j *journal, run func(string) string) {
		assert.Equal(t, "30", run(`return (await Promise.all([...Array(30).keys()].map(i => tools.edit({path: "" + i, ms: 10})))).length`))
		assert.Equal(t, 10, j.peak)
		assert.Equal(t, "fulfilled rejected", run(`return (await Promise.allSettled([tools.read({path: "a"}), tools.fail()])).map(r => r.status).join(" ")`))
	}},
	{"Calls that conflict, such as two edits of one file, run one after the other, in the order in which they are made, also under Promise.all.", func(t *testing.T, j *journal, run func(string) string) {
		run(`await Promise.all([3, 2, 1].map(ms => tools.edit({path: "a", ms})))`)
		assert.Equal(t, []string{"0s edit a", "3ms edit a", "5ms edit a"}, j.lines)
	}},
	{"Await what a later call needs before you make that call.", func(t *testing.T, j *journal, run func(string) string) {
		run(`const path = await tools.read({path: "a", ms: 5}); await tools.edit({path})`)
		assert.Equal(t, []string{"0s read a", "5ms edit a"}, j.lines)
	}},
	{"Await every call: when the program ends, running calls are cancelled, and calls that have not started do not run.", func(t *testing.T, j *journal, run func(string) string) {
		text := run(`tools.edit({path: "a", ms: 100}); tools.edit({path: "a"}); await new Promise(f => setTimeout(f, 10)); return "done"`)
		assert.Contains(t, text, "edit was cancelled while it ran (the program has ended).")
		assert.Contains(t, text, "edit was not run (the program has ended).")
		assert.Len(t, j.lines, 1)
	}},
	{"A string that is returned is shown as it is, anything else as JSON.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "a \"b\"\n</c>", run(`return 'a "b"\n</c>'`))
		assert.Equal(t, `{"a":[1,null,"x"]}`, run(`return {a: [1, null, "x"]}`))
	}},
	{"What console.log gets is shown, too.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Equal(t, "Logs:\none 2\n[warn] three", run(`console.log("one", 2); console.warn("three")`))
	}},
	{"A program can make 200 calls. The next ones fail, and the program goes on.", func(t *testing.T, _ *journal, run func(string) string) {
		assert.Regexp(t, "^200\nThe program reached its limit", run(`let n = 0; try { for (;;) { await tools.id(); n++ } } catch { return n }`))
	}},
	{"It can log 256 KiB and return 256 KiB.", func(t *testing.T, _ *journal, run func(string) string) {
		text := run(`for (let i = 0; i < 257; i++) console.log("x".repeat(1024))`)
		assert.Equal(t, 256<<10, strings.Count(text, "x"))
		assert.Contains(t, text, "[1024 more bytes of logs were dropped]")
		assert.Len(t, run(`return "x".repeat((256 << 10) - 2)`), 256<<10-2)
		assert.Contains(t, run(`return "x".repeat(256 << 10)`), "The program failed (output-limit)")
	}},
	{"Images and other files in the results of calls are attached for you. Do not return or log their data.", func(t *testing.T, _ *journal, _ func(string) string) {
		image := &tool.File{MediaType: "image/png", Data: []byte(strings.Repeat("\xff\xd8png", 200))}
		tools := newSet(t, newTool(t, tool.Spec[file, tool.Result]{Name: "look", Run: func(context.Context, file) (tool.Result, error) {
			value, err := json.Marshal(map[string][]byte{"data": image.Data})
			return tool.Result{Content: []tool.Block{{File: image}}, Value: value}, err
		}}))
		for end, want := range map[string]string{
			`return r`: `{"data":"[attached: image/png, 1000 bytes]"}`,
			`console.log(r.data.slice(0, 501)); return r.data.length`: "Logs:\n[attached: image/png, 1000 bytes]\nReturned:\n1336",
			`return "x".repeat(99)`:                                   strings.Repeat("x", 99),
		} {
			r := run(t, new(tool.Pipeline), tools, codemode.Options{}, `const r = await tools.look(); `+end)
			assert.Equal(t, []tool.Block{{Text: want}, {File: image}}, r.Content)
		}
		r := run(t, new(tool.Pipeline), tools, codemode.Options{}, `await tools.look(); return "x".repeat(3e5)`)
		assert.Equal(t, tool.ProgramFailed, r.Code, "the image is not the cause")
		image.Data = make([]byte, 3e5)
		r = run(t, new(tool.Pipeline), tools, codemode.Options{}, `return tools.look()`)
		assert.False(t, r.IsError)
		assert.Contains(t, r.Content[0].Text, "too long to be shown")
		assert.Equal(t, image, r.Content[1].File)
	}},
	{"With its calls, it can take 1h1m0s. Only waits for a person do not count for that.", func(t *testing.T, j *journal, _ func(string) string) {
		for _, when := range []tool.AskWhen{tool.AskEach, tool.AskInOrder} {
			start, p := time.Now(), &tool.Pipeline{
				AskWhen: when,
				Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
					if c.Parent == nil {
						return tool.Verdict{Action: tool.Allow}, nil
					}
					return tool.Verdict{Action: tool.Ask}, nil
				},
				Approve: func(context.Context, tool.Question) (tool.Answer, error) {
					time.Sleep(5 * time.Hour)
					return tool.Answer{Allow: true}, nil
				},
			}
			r := run(t, p, j.tools(t), codemode.Options{}, `tools.shell({ms: 1e9}); await new Promise(r => setTimeout(r, 86400000))`)
			assert.Equal(t, tool.ProgramFailed, r.Code)
			assert.Contains(t, r.Text(), "(timeout): the program and its calls took longer than 1h1m0s\n1 of its calls ran")
			assert.Equal(t, 6*time.Hour+time.Minute, time.Since(start))
		}
	}},
	{"It can compute for 10s, and take 1m0s in all.", func(t *testing.T, j *journal, run func(string) string) {
		assert.Contains(t, run(`await new Promise(f => setTimeout(f, 61000))`), "The program failed (timeout): the program took longer than 1m0s")
		assert.Equal(t, time.Minute, time.Since(j.start))
	}},
	{"The time in which its calls run, or wait for a person, does not count.", func(t *testing.T, j *journal, run func(string) string) {
		assert.Equal(t, "done", run(`return await tools.asked({path: "done", ms: 3600000})`))
		assert.Equal(t, 2*time.Hour, time.Since(j.start))
	}},
}

// Each sentence of the instructions has a check, and the rest declares the tools.
func TestInstructions(t *testing.T) {
	rest := newView(t, newJournal().tools(t), codemode.Options{}).List()[0].Description
	for _, s := range sentences {
		require.Contains(t, rest, s.text)
		rest = strings.Replace(rest, s.text, "", 1)
		t.Run(s.text, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := newJournal()
				s.check(t, j, func(source string) string {
					return run(t, gatekeeper(), j.moreTools(t), codemode.Options{}, source).Text()
				})
			})
		})
	}
	instructions, declarations, found := strings.Cut(rest, "declare const tools")
	require.True(t, found)
	assert.Empty(t, strings.Trim(instructions, " -\n"), "a sentence without a check")
	isTypeScript(t, "declare const tools"+declarations)
}

func (j *journal) moreTools(t require.TestingT) *tool.Set {
	tools := j.tools(t)
	require.NoError(t, tools.Swap(nil,
		newTool(t, tool.Spec[file, string]{Name: "a-b", Run: j.body("a-b")}),
		newTool(t, tool.Spec[file, string]{Name: "denied", Run: j.body("denied")}),
		newTool(t, tool.Spec[file, string]{Name: "asked", Run: j.body("asked")}),
		newTool(t, tool.Spec[map[string]json.Number, map[string]json.Number]{Name: "id", Run: func(_ context.Context, in map[string]json.Number) (map[string]json.Number, error) {
			if len(in) > 0 {
				return in, nil
			}
			return map[string]json.Number{"id": "1234567890123456789"}, nil
		}}),
	))
	return tools
}

// gatekeeper returns a pipeline that denies one tool, and asks a person about another one. The answer takes an hour.
func gatekeeper() *tool.Pipeline {
	return &tool.Pipeline{
		Policy: func(_ context.Context, c *tool.Invocation) (tool.Verdict, error) {
			switch c.Call.Name {
			case "denied":
				return tool.Verdict{}, nil
			case "asked":
				return tool.Verdict{Action: tool.Ask}, nil
			}
			return tool.Verdict{Action: tool.Allow}, nil
		},
		Approve: func(context.Context, tool.Question) (tool.Answer, error) {
			time.Sleep(time.Hour)
			return tool.Answer{Allow: true}, nil
		},
	}
}

// The model reads the limits that the host has set, and they hold.
func TestInstructionsWithOtherLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newJournal()
		o := codemode.Options{Limits: codemode.Limits{Calls: 12, Parallel: 3, Output: 1000, Compute: time.Minute, Wall: time.Hour}}
		text := newView(t, j.tools(t), o).List()[0].Description
		assert.Contains(t, text, "at most 3 of them")
		assert.Contains(t, text, "A program can make 12 calls.")
		assert.Contains(t, text, "It can log 1000 bytes and return 1000 bytes.")
		assert.Contains(t, text, "It can compute for 1m0s, and take 1h0m0s in all.")

		r := run(t, new(tool.Pipeline), j.tools(t), o, `
			const read = i => tools.read({path: "" + i, ms: 1})
			await Promise.all([...Array(12).keys()].map(read))
			await read(12)`)
		assert.Contains(t, r.Text(), "the program has made 12 calls")
		assert.Equal(t, 3, j.peak)
	})
	view, err := codemode.New(newJournal().tools(t), js.NewInProcess(), codemode.Options{Limits: codemode.Limits{Compute: 50 * time.Millisecond}})
	require.NoError(t, err)
	results, err := tool.Run(t.Context(), view, []tool.Call{program(t, `for (;;);`)})
	require.NoError(t, err)
	assert.Contains(t, results[0].Text(), "The program failed (timeout): the program computed for longer than 50ms")
}
