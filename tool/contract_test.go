package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/tool"
)

func read(_ context.Context, in file) (string, error) { return "read " + in.Path, nil }

func TestT1CallsRunAloneUnlessTheyAreClassified(t *testing.T) {
	undeclared := newTool(t, tool.Spec[none, string]{Name: "undeclared", Run: func(ctx context.Context, _ none) (string, error) { return takes(time.Second)(ctx) }})
	tools := newSet(t, undeclared, free(t, "free", takes(time.Second)))
	for names, want := range map[string]time.Duration{"free free free": time.Second, "free undeclared free": 3 * time.Second, "undeclared undeclared": 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			run(t, new(tool.Pipeline), tools, calls(strings.Fields(names)...)...)
			assert.Equal(t, want, time.Since(start), names)
		})
	}
}

// Only a classification without any doubt lets calls overlap.
func TestT2DoubtsMakeACallExclusive(t *testing.T) {
	var tools []*tool.Tool
	for name, classify := range map[string]func(file) (plan.Call, error){
		"undeclared": nil,
		"zero":       func(file) (plan.Call, error) { return plan.Call{}, nil },
		"error":      func(file) (plan.Call, error) { return plan.Free(), errors.New("no such directory") },
		"panic":      func(file) (plan.Call, error) { panic("out of range") },
		"empty_key":  func(file) (plan.Call, error) { return plan.Writes("a", ""), nil },
		"both":       func(file) (plan.Call, error) { return plan.Writes(""), errors.New("no such order") },
		"free":       func(file) (plan.Call, error) { return plan.Free(), nil },
		"writes":     func(in file) (plan.Call, error) { return plan.Writes(in.Path), nil },
	} {
		tools = append(tools, newTool(t, tool.Spec[file, string]{Name: name, Classify: classify, Run: read}))
	}
	for name, want := range map[string]struct {
		class plan.Call
		why   string
	}{
		"undeclared": {},
		"zero":       {},
		"error":      {why: "no such directory"},
		"panic":      {why: "panic: out of range"},
		"empty_key":  {why: "a claim has an empty key"},
		"both":       {why: "no such order"},
		"unknown":    {why: "there is no such tool"},
		"free":       {class: plan.Free()},
		"writes":     {class: plan.Writes("a")},
	} {
		classes, errs := tool.Classify(newSet(t, tools...), []tool.Call{call(name, `{"path":"a"}`), call(name, `{}`)})
		assert.Equal(t, []plan.Call{want.class, {}}, classes, name)
		if want.why == "" {
			assert.NoError(t, errs[0], name)
			assert.ErrorContains(t, errs[1], "missing property 'path'", name)
		} else {
			assert.ErrorContains(t, errs[0], want.why, name)
		}
	}
}

func TestT3ClassificationIsNotShownAndGrantsNothing(t *testing.T) {
	spec := tool.Spec[file, string]{Name: "edit", Run: read}
	exclusive := newTool(t, spec)
	spec.Classify = func(in file) (plan.Call, error) { return plan.Free(), nil }
	safe := newTool(t, spec)
	a, err := json.Marshal(exclusive)
	require.NoError(t, err)
	b, err := json.Marshal(safe)
	require.NoError(t, err)
	assert.Equal(t, string(a), string(b))

	p := &tool.Pipeline{Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) { return tool.Verdict{}, nil }}
	for _, edit := range []*tool.Tool{exclusive, safe} {
		assert.Equal(t, tool.Denied, run(t, p, newSet(t, edit), call("edit", `{"path":"a"}`))[0].Code)
	}
}

func TestT4WrongArgumentsAreRefused(t *testing.T) {
	type input struct {
		Path  string         `json:"path"`
		Count int8           `json:"count,omitempty"`
		Big   int64          `json:"big,omitempty"`
		Sub   map[string]any `json:"sub,omitempty"`
		List  []string       `json:"list,omitempty"`
	}
	never := func() { t.Error("this must not be called with wrong arguments") }
	edit := newTool(t, tool.Spec[input, string]{Name: "edit",
		Classify: func(input) (plan.Call, error) { never(); return plan.Free(), nil },
		Run:      func(context.Context, input) (string, error) { never(); return "", nil }})
	p := &tool.Pipeline{Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) { never(); return tool.Verdict{}, nil }}
	for arguments, says := range map[string]string{
		`{"path":`:                               "/path: unexpected EOF",
		`{"path":"a"}}`:                          "after top-level value",
		`{"path":"a"} {"path":"b"}`:              "after top-level value",
		`{'path':'a'}`:                           "invalid character",
		`null`:                                   "the arguments: want an object",
		`[{"path":"a"}]`:                         "the arguments: want an object",
		`"{\"path\":\"a\"}"`:                     "the arguments: want an object",
		`{}`:                                     "missing property 'path'",
		` `:                                      "missing property 'path'",
		`{"path":"a","PATH":"b"}`:                "additional properties 'PATH' not allowed",
		`{"path":"a","p\u0061th":"b"}`:           "/path: duplicate object member name",
		`{"path":"a","sub":{"x":1,"x":2}}`:       "/sub/x: duplicate object member name",
		`{"path":"a","list":["b",7]}`:            "/list/1: got number, want string",
		`{"path":"a","list":null}`:               "/list: got null, want array",
		`{"path":"a","count":1000}`:              "/count: maximum: got 1000, want 127",
		`{"path":"a","big":9223372036854775808}`: "/big: number 9223372036854775808 does not fit int64",
		`{"path":"a","sub":{"x":-1E-99999}}`:     "/sub/x: the number is too long",
		`{"path":"a","sub":{"x":` + strings.Repeat("1", 1<<20) + `}}`: "/sub/x: the number is too long",
		"{\"path\":\"\xff\"}":            "/path: invalid UTF-8",
		`{"path":"\udc00\ud800"}`:        "/path: invalid surrogate pair",
		strings.Repeat(`{"sub":`, 1<<20): "exceeded max depth",
	} {
		r := run(t, p, newSet(t, edit), call("edit", arguments))[0]
		shown := arguments[:min(len(arguments), 60)]
		assert.Equal(t, tool.InvalidArguments, r.Code, shown)
		assert.Contains(t, r.Text(), says, shown)
		assert.Less(t, len(r.Text()), 2000, shown)
		assert.NotContains(t, r.Text(), "%!", shown)
		assert.Regexp(t, `The arguments were: \S`, r.Text(), shown)
	}
}

// A model can correct a call in one attempt.
func TestT4EveryViolationIsNamed(t *testing.T) {
	type input struct {
		Path  string           `json:"path"`
		Range struct{ A int }  `json:"range"`
		Edits []map[string]int `json:"edits"`
	}
	edit := newTool(t, tool.Spec[input, string]{Name: "edit", Run: func(context.Context, input) (string, error) { return "", nil }})
	const arguments = `{"z":1,"y":2,"range":{"B":2,"A":"x"},"edits":[{"a":1},{"b":"c","c/d~":null}]}`
	for range 20 {
		r := run(t, new(tool.Pipeline), newSet(t, edit), call("edit", arguments))[0]
		require.Equal(t, `edit was not run: its arguments are invalid. Nothing was done.
- /edits/1/b: got string, want integer
- /edits/1/c~1d~0: got null, want integer
- /range/A: got string, want integer
- /range: additional properties 'B' not allowed
- the arguments: additional properties 'y', 'z' not allowed
- the arguments: missing property 'path'
The arguments were: `+arguments, r.Text())
	}
}

func TestT4ArgumentsArriveWithoutLoss(t *testing.T) {
	type input struct {
		Int   int64           `json:"int"`
		Any   any             `json:"any"`
		Num   json.Number     `json:"num"`
		Raw   json.RawMessage `json:"raw"`
		Bytes []byte          `json:"bytes"`
	}
	var got input
	typed := newTool(t, tool.Spec[input, string]{Name: "typed", Run: func(_ context.Context, in input) (string, error) { got = in; return "", nil }})
	raw := newTool(t, tool.Spec[json.RawMessage, json.RawMessage]{Name: "raw", Parameters: json.RawMessage(`{"type":"object"}`),
		Run: func(_ context.Context, in json.RawMessage) (json.RawMessage, error) { return in, nil }})
	const exact = `{"b":12345678901234567890,"a":1.10,"s":"<é>"}`
	results := run(t, new(tool.Pipeline), newSet(t, typed, raw),
		call("typed", `{"int":9007199254740993,"any":[0.1000000000000000055511151231257827],"num":1e400,"raw":{"b":1.10, "a":2},"bytes":"aGk="}`),
		call("raw", exact))
	assert.Equal(t, input{
		Int: 9007199254740993, Any: []any{json.Number("0.1000000000000000055511151231257827")}, Num: "1e400",
		Raw: json.RawMessage(`{"b":1.10, "a":2}`), Bytes: []byte("hi"),
	}, got)
	assert.Equal(t, exact, string(results[1].Value))
	assert.Equal(t, exact, results[1].Text())
}

func TestT4ALongNumberKeepsItsDigitsInEveryUntypedPlace(t *testing.T) {
	type untyped struct{ IDs any }
	const arguments = `{"IDs":[9007199254740993]}`
	for i, newEcho := range []func(string) (*tool.Tool, error){
		echoOf[untyped], echoOf[*untyped], echoOf[struct{ untyped }], echoOf[map[string][]any],
	} {
		echo, err := newEcho("")
		require.NoError(t, err)
		assert.Equal(t, arguments, run(t, new(tool.Pipeline), newSet(t, echo), call(echo.Name, arguments))[0].Text(), i)
	}
}

func TestT5EachCallHasItsResult(t *testing.T) {
	tools := newSet(t, newTool(t, tool.Spec[file, string]{Name: "read", Run: read}))
	for _, id := range []string{"", "x"} {
		a, b := tool.Call{ID: id, Name: "read", Arguments: `{"path":"a"}`}, tool.Call{ID: id, Name: "read", Arguments: `{"path":"b"}`}
		assert.Equal(t, []string{"read a", "read b", "read a"}, texts(run(t, new(tool.Pipeline), tools, a, b, a)))
	}
}

func TestT6CallsThatDoNotRun(t *testing.T) {
	edit := newTool(t, tool.Spec[file, string]{Name: "edit", Run: func(context.Context, file) (string, error) {
		t.Error("the body must not run")
		return "", nil
	}})
	cut := tool.Call{Name: "edit", Arguments: `{"path":"a"}`, CutOff: true}
	results := run(t, new(tool.Pipeline), newSet(t, edit), call("delete\n", ""), cut)
	assert.Equal(t, []tool.Code{tool.UnknownTool, tool.CutOff}, codes(results))
	assert.Equal(t, []string{
		`"delete\n" was not run: there is no such tool. Nothing was done. The tools are: edit.`,
		"edit was not run: the response ended before the call was complete. Nothing was done.",
	}, texts(results))

	ctx, cancel := context.WithCancelCause(t.Context())
	stop := errors.New("the user pressed stop")
	cancel(stop)
	results, err := tool.Run(ctx, newSet(t, edit), []tool.Call{call("edit", `{"path":"a"}`), cut})
	assert.Equal(t, stop, err)
	assert.Equal(t, []tool.Code{tool.NotRun, tool.NotRun}, codes(results))
	assert.Equal(t, "edit was not run (the user pressed stop). Nothing was done.", results[0].Text())

	results, err = tool.Run(t.Context(), nil, calls("edit"))
	require.NoError(t, err)
	assert.Equal(t, "edit was not run: there is no such tool. Nothing was done. There are no tools.", results[0].Text())
}

// After a cancel, the model learns whether there may have been an effect, and what the tool has said.
func TestT6CancelWhileBodiesRun(t *testing.T) {
	stop := errors.New("the user pressed stop")
	returns := func(text string, err func(context.Context) error) func(context.Context) (string, error) {
		return func(ctx context.Context) (string, error) {
			<-ctx.Done()
			return text, err(ctx)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Second, func() { cancel(stop) })
		results, err := tool.Run(ctx, newSet(t,
			free(t, "quick", done),
			free(t, "finishes", returns("written", func(context.Context) error { return nil })),
			free(t, "gives_up", returns("", func(ctx context.Context) error { return fmt.Errorf("after 3 files: %w", ctx.Err()) })),
			free(t, "repeats", returns("", context.Context.Err)),
			free(t, "fails", returns("", func(context.Context) error { return errors.New("disk full") })),
			newTool(t, tool.Spec[none, string]{Name: "later", Run: func(context.Context, none) (string, error) { return "", nil }}),
		), calls("quick", "finishes", "gives_up", "repeats", "fails", "later"))
		assert.Equal(t, stop, err)
		assert.Equal(t, []tool.Code{"", tool.Cancelled, tool.Cancelled, tool.Cancelled, "", tool.NotRun}, codes(results))
		const notice = " was cancelled while it ran (the user pressed stop). It may have had an effect: check before you try again."
		assert.Equal(t, []string{
			"done",
			"finishes" + notice + " It returned:\nwritten",
			"gives_up" + notice + " It returned:\nafter 3 files: context canceled",
			"repeats" + notice,
			"disk full",
			"later was not run (the user pressed stop). Nothing was done.",
		}, texts(results))
	})
}

func TestT6ACancelledCallQuotesOnlyWhatItsToolHasAdded(t *testing.T) {
	stop := errors.New("stopped")
	for _, c := range []struct {
		text string
		err  error
		end  string
	}{{"", nil, "try again."}, {"", stop, "try again."}, {"stopped", nil, "It returned:\nstopped"}} {
		ctx, cancel := context.WithCancelCause(t.Context())
		results, _ := tool.Run(ctx, newSet(t, free(t, "t", func(ctx context.Context) (string, error) {
			cancel(stop)
			<-ctx.Done()
			return c.text, c.err
		})), calls("t"))
		assert.Equal(t, tool.Cancelled, results[0].Code)
		assert.Regexp(t, c.end+"$", results[0].Text())
	}
}

type badMarshaler struct{}

func (badMarshaler) MarshalJSON() ([]byte, error) { panic("not today") }

func TestT6BodiesThatGoWrong(t *testing.T) {
	for says, body := range map[string]func(context.Context, none) (any, error){
		"t crashed (boom). It may have had an effect":            func(context.Context, none) (any, error) { panic("boom") },
		"t crashed (runtime error: index out of range":           func(context.Context, none) (any, error) { var s []int; return s[len(s)], nil },
		"t crashed (call 1: Run called runtime.Goexit)":          func(context.Context, none) (any, error) { runtime.Goexit(); return nil, nil },
		"t crashed (not today)":                                  func(context.Context, none) (any, error) { return badMarshaler{}, nil },
		"t has run, but its result cannot be shown (json: unsup": func(context.Context, none) (any, error) { return math.NaN(), nil },
		"t has run, but its result cannot be shown (its value i": func(context.Context, none) (any, error) {
			return tool.Result{Value: json.RawMessage(`{"a":1,"a":2}`)}, nil
		},
	} {
		r := run(t, new(tool.Pipeline), newSet(t, newTool(t, tool.Spec[none, any]{Name: "t", Run: body})), calls("t")...)[0]
		assert.True(t, r.IsError)
		assert.True(t, strings.HasPrefix(r.Text(), says), "%s: %s", says, r.Text())
		assert.True(t, strings.HasSuffix(r.Text(), "It may have had an effect: check before you try again."), r.Text())
		if strings.Contains(says, "crashed") {
			assert.Equal(t, tool.Panicked, r.Code)
			if !strings.Contains(says, "Goexit") {
				assert.Contains(t, string(r.Meta), "contract_test.go", "the stack")
			}
		} else {
			assert.Equal(t, tool.InvalidOutput, r.Code)
		}
	}
}

func TestT6Deadlines(t *testing.T) {
	slow := tool.Spec[none, string]{Name: "slow", Timeout: 3 * time.Second, Run: func(ctx context.Context, _ none) (string, error) { return takes(2 * time.Second)(ctx) }}
	for name, send := range map[string]func(*testing.T, tool.Tools, []tool.Call) []tool.Result{
		"Run": func(t *testing.T, tools tool.Tools, calls []tool.Call) []tool.Result {
			return run(t, new(tool.Pipeline), tools, calls...)
		},
		"Lane": func(t *testing.T, tools tool.Tools, calls []tool.Call) (results []tool.Result) {
			l, err := new(tool.Pipeline).Open(t.Context(), tools)
			require.NoError(t, err)
			for _, c := range calls {
				_, err = l.Submit([]tool.Call{c}, func(_ int, r tool.Result) { results = append(results, r) })
				require.NoError(t, err)
			}
			require.NoError(t, l.Close())
			return results
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				results := send(t, newSet(t, newTool(t, slow)), calls("slow", "slow", "slow"))
				assert.Equal(t, 3*time.Second, time.Since(start))
				assert.Equal(t, []string{"done",
					"slow did not finish in time (it timed out after 3s). It may have had an effect: check before you try again.",
					"slow was not run (it timed out after 3s). Nothing was done."}, texts(results))
				assert.Equal(t, []tool.Code{"", tool.TimedOut, tool.NotRun}, codes(results))
			})
		})
	}
}

func TestT6Abandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		defer close(release)
		deaf := newTool(t, tool.Spec[none, string]{Name: "deaf", Timeout: time.Second, Run: func(context.Context, none) (string, error) { <-release; return "", nil }})
		start := time.Now()
		results, err := tool.Run(t.Context(), newSet(t, deaf), calls("deaf", "deaf"), exec.GracePeriod(5*time.Second))
		var abandoned *exec.AbandonedError
		require.ErrorAs(t, err, &abandoned)
		assert.Equal(t, 6*time.Second, time.Since(start))
		assert.Equal(t, []tool.Code{tool.Abandoned, tool.NotRun}, codes(results))
		assert.Contains(t, results[0].Text(), "may still be running (it timed out after 1s)")
	})
}

// A call that was stopped while middleware waited has had no effect.
func TestT6StoppedBeforeTheBody(t *testing.T) {
	body := func(context.Context, none) (string, error) { t.Error("the body must not run"); return "", nil }
	tools := newSet(t, newTool(t, tool.Spec[none, string]{Name: "t", Timeout: time.Second, Run: body}))
	for name, wait := range map[string]tool.Middleware{
		"and it returns": func(tool.Handler) tool.Handler {
			return func(ctx context.Context, _ *tool.Invocation) (tool.Result, error) {
				<-ctx.Done()
				return tool.Result{}, ctx.Err()
			}
		},
		"and it goes on": func(next tool.Handler) tool.Handler {
			return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) { <-ctx.Done(); return next(ctx, c) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := &tool.Pipeline{Middleware: []tool.Middleware{wait}}
				r := run(t, p, tools, calls("t")...)[0]
				assert.Equal(t, tool.NotRun, r.Code)
				assert.Equal(t, "t was not run (it timed out after 1s). Nothing was done.", r.Text())
			})
		})
	}
}

// Middleware can keep the body from running without a cancel of the call.
func TestT6BodyWithoutAValidContext(t *testing.T) {
	for says, change := range map[string]func(context.Context) context.Context{
		"t was not run (too many requests). Nothing was done.": func(ctx context.Context) context.Context {
			ctx, cancel := context.WithCancelCause(ctx)
			cancel(errors.New("too many requests"))
			return ctx
		},
		"t was not run (middleware must derive the context that it passes on from its own). Nothing was done.": func(context.Context) context.Context {
			return context.Background()
		},
	} {
		p := &tool.Pipeline{Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
			return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) { return next(change(ctx), c) }
		}}}
		assert.Equal(t, says, run(t, p, newSet(t, free(t, "t", done)), calls("t")...)[0].Text())

		retries := &tool.Pipeline{Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
			return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
				_, _ = next(ctx, c)
				return next(change(ctx), c)
			}
		}}}
		assert.Contains(t, run(t, retries, newSet(t, free(t, "t", done)), calls("t")...)[0].Text(), "It may have had an effect")
	}
}

// A cancel while a policy decides does not hide what it has decided.
func TestT6CancelInAPolicy(t *testing.T) {
	for says, decide := range map[string]func(context.Context) (tool.Verdict, error){
		"t was not run: it is not allowed (read only). Nothing was done.":                   func(context.Context) (tool.Verdict, error) { return tool.Verdict{Reason: "read only"}, nil },
		"t was not run: it is not allowed (the policy failed: no rules). Nothing was done.": func(context.Context) (tool.Verdict, error) { return tool.Verdict{}, errors.New("no rules") },
		"t was not run (the user pressed stop). Nothing was done.":                          func(ctx context.Context) (tool.Verdict, error) { return tool.Verdict{}, ctx.Err() },
	} {
		ctx, cancel := context.WithCancelCause(t.Context())
		p := &tool.Pipeline{Policy: func(ctx context.Context, _ *tool.Invocation) (tool.Verdict, error) {
			cancel(errors.New("the user pressed stop"))
			return decide(ctx)
		}}
		results, err := p.Run(ctx, newSet(t, free(t, "t", done)), calls("t"))
		require.Error(t, err)
		assert.Equal(t, says, results[0].Text())
	}
}

func TestT6APolicyThatReturnsTheCauseOfACancelDeniesNothing(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	p := &tool.Pipeline{Policy: func(ctx context.Context, _ *tool.Invocation) (tool.Verdict, error) {
		cancel(assert.AnError)
		return tool.Verdict{}, context.Cause(ctx)
	}}
	results, _ := p.Run(ctx, newSet(t, free(t, "t", done)), calls("t"))
	assert.Equal(t, tool.NotRun, results[0].Code)
}

func TestT6Codes(t *testing.T) {
	for c, mayHaveRun := range map[tool.Code]bool{
		tool.UnknownTool: false, tool.InvalidArguments: false, tool.CutOff: false, tool.Denied: false, tool.ApprovalRejected: false,
		tool.ApprovalUnavailable: false, tool.NotRun: false, tool.Pending: false,
		tool.Cancelled: true, tool.TimedOut: true, tool.Abandoned: true, tool.Interrupted: true, tool.Panicked: true,
		tool.InvalidOutput: true, tool.Withheld: true, tool.ProgramFailed: true, "": true, "OF_A_LATER_VERSION": true,
	} {
		assert.Equal(t, mayHaveRun, c.MayHaveRun(), c)
		if c == "" {
			continue
		}
		// A host can return a code alone.
		p := &tool.Pipeline{Middleware: []tool.Middleware{func(tool.Handler) tool.Handler {
			return func(context.Context, *tool.Invocation) (tool.Result, error) { return tool.Result{Code: c}, nil }
		}}}
		r := run(t, p, newSet(t, free(t, "t", done)), calls("t")...)[0]
		assert.Equal(t, c, r.Code)
		assert.True(t, r.IsError)
		assert.Equal(t, mayHaveRun, strings.Contains(r.Text(), "It may have had an effect"), r.Text())
		assert.Equal(t, !mayHaveRun, strings.Contains(r.Text(), "Nothing was done"), r.Text())
	}
}

// Middleware can replace a result. A review sees it, and the text does not deny that the body has run.
func TestT6MiddlewareThatReplacesAResult(t *testing.T) {
	for _, c := range []struct {
		runs bool
		out  tool.Result
		code tool.Code
		text string
	}{
		{false, tool.Result{Code: tool.NotRun, Content: tool.Text("too many requests").Content}, tool.NotRun, "too many requests"},
		{true, tool.Result{Code: tool.Denied, Content: tool.Text("secret").Content}, tool.Withheld, "secret"},
		{true, tool.Result{Code: tool.NotRun}, tool.Withheld, "t has run, but its result is withheld. It may have had an effect: check before you try again."},
		{true, tool.Result{Code: tool.InvalidOutput, Content: tool.Text("no total").Content}, tool.InvalidOutput, "no total"},
		{true, tool.Result{Code: "OF_A_HOST"}, "OF_A_HOST", "t ended with OF_A_HOST. It may have had an effect: check before you try again."},
	} {
		var seen []string
		p := &tool.Pipeline{
			Middleware: []tool.Middleware{func(next tool.Handler) tool.Handler {
				return func(ctx context.Context, i *tool.Invocation) (tool.Result, error) {
					if c.runs {
						_, err := next(ctx, i)
						assert.NoError(t, err)
					}
					return c.out, nil
				}
			}},
			Review: func(_ context.Context, _ *tool.Invocation, r tool.Result) (tool.Result, error) {
				seen = append(seen, r.Text())
				return r, nil
			},
		}
		r := run(t, p, newSet(t, free(t, "t", done)), calls("t")...)[0]
		assert.Equal(t, c.code, r.Code)
		assert.Equal(t, c.text, r.Text())
		assert.Equal(t, []string{c.text}, seen)
	}
}

// counted counts how often arguments are parsed.
type counted struct{ Path string }

var parsed atomic.Int64

func (c *counted) UnmarshalJSON(data []byte) error {
	parsed.Add(1)
	return json.Unmarshal(data, &c.Path)
}

type countingTools struct {
	tool.Tools
	lookups atomic.Int64
}

func (t *countingTools) Lookup(name string) *tool.Tool {
	t.lookups.Add(1)
	return t.Tools.Lookup(name)
}

func TestT7OneLookupToPlanAndOneToStart(t *testing.T) {
	type input struct {
		Path counted `json:"path"`
	}
	tools := &countingTools{Tools: newSet(t, newTool(t, tool.Spec[input, string]{Name: "read",
		Classify: func(in input) (plan.Call, error) { return plan.Reads(in.Path.Path), nil },
		Run:      func(_ context.Context, in input) (string, error) { return in.Path.Path, nil }}))}
	parsed.Store(0)
	results, err := tool.Run(t.Context(), tools, []tool.Call{call("read", `{"path":"a"}`)}, exec.In(exec.NewDomain()))
	require.NoError(t, err)
	assert.Equal(t, "a", results[0].Text())
	assert.EqualValues(t, 2, tools.lookups.Load())
	assert.EqualValues(t, 1, parsed.Load())
}

// A tool that is replaced while calls wait is planned, checked and run as the new one.
func TestT7ACallHasOneTool(t *testing.T) {
	type other struct {
		Name string `json:"name"`
	}
	set := newSet(t)
	var running, overlaps atomic.Int64
	b := newTool(t, tool.Spec[other, string]{Name: "t", Run: func(_ context.Context, in other) (string, error) {
		if running.Add(1) > 1 {
			overlaps.Add(1)
		}
		<-time.After(time.Second)
		running.Add(-1)
		return "new " + in.Name, nil
	}})
	a := newTool(t, tool.Spec[file, string]{Name: "t", Classify: func(file) (plan.Call, error) { return plan.Free(), nil },
		Run: func(context.Context, file) (string, error) { return "old", nil }})
	swap := newTool(t, tool.Spec[none, string]{Name: "swap", Run: func(context.Context, none) (string, error) { return "", set.Swap([]string{"t"}, b) }})
	for name, admission := range map[string]func() plan.Admission{"waves": plan.NewWaves, "keyed": plan.NewKeyed, "rolling": plan.NewRolling} {
		t.Run(name, func(t *testing.T) {
			require.NoError(t, set.Swap([]string{"t", "swap"}, a, swap))
			synctest.Test(t, func(t *testing.T) {
				results, err := tool.Run(t.Context(), set, []tool.Call{
					call("t", `{"path":"a"}`), call("swap", ""), call("t", `{"name":"x"}`), call("t", `{"name":"y"}`), call("t", `{"path":"a"}`),
				}, exec.Admit(admission))
				require.NoError(t, err)
				assert.Equal(t, []string{"old", "", "new x", "new y"}, texts(results[:4]))
				assert.Equal(t, tool.InvalidArguments, results[4].Code)
			})
			assert.Zero(t, overlaps.Load(), "the new tool is exclusive")
		})
	}
}

func TestT7AWaitingCallLosesTheTimeoutOfAToolThatIsGone(t *testing.T) {
	for want, replacement := range map[tool.Code][]*tool.Tool{"": {free(t, "t", takes(time.Minute))}, tool.UnknownTool: nil} {
		synctest.Test(t, func(t *testing.T) {
			set := newSet(t, newTool(t, tool.Spec[none, string]{Name: "t", Timeout: time.Second,
				Run: func(ctx context.Context, _ none) (string, error) { return done(ctx) }}))
			swap := func(context.Context, none) (string, error) { return "", set.Swap([]string{"t"}, replacement...) }
			require.NoError(t, set.Swap(nil, newTool(t, tool.Spec[none, string]{Name: "swap", Run: swap})))
			assert.Equal(t, []tool.Code{"", want}, codes(run(t, new(tool.Pipeline), set, calls("swap", "t")...)))
		})
	}
}
