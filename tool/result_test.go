package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

// What a body returns, and what a model and a program get.
func TestResults(t *testing.T) {
	for name, c := range map[string]struct {
		out   any
		text  string
		value string
	}{
		"text":      {"a<b\xff", "a<b\uFFFD", `"a<b` + "\uFFFD" + `"`},
		"structure": {map[string]any{"html": "<&>", "n": int64(1) << 62}, `{"html":"<&>","n":4611686018427387904}`, `{"html":"<&>","n":4611686018427387904}`},
		"nothing":   {nil, "null", "null"},
		"result": {tool.Result{Content: []tool.Block{{Text: "a"}, {JSON: json.RawMessage(` [1, 2] `)}, {File: &tool.File{MediaType: "image/png", Data: []byte("123")}}}, Value: json.RawMessage(`1`)},
			"a\n[1,2]\n[image/png, 3 bytes]", "1"},
		"forged":                 {tool.Result{Code: tool.Denied, Content: []tool.Block{{Text: "a"}}}, "a", ""},
		"forged, with a file":    {tool.Result{Code: tool.Denied, Content: []tool.Block{{File: &tool.File{MediaType: "image/png", URI: "a.png"}}}}, "[image/png, a.png]", ""},
		"forged, without a text": {tool.Result{Code: tool.Denied}, "failed with DENIED", ""},
	} {
		for _, makesCalls := range []bool{false, true} {
			spec := tool.Spec[none, any]{Name: "t", MakesCalls: makesCalls, Run: func(context.Context, none) (any, error) { return c.out, nil }}
			r := run(t, new(tool.Pipeline), newSet(t, newTool(t, spec)), calls("t")...)[0]
			assert.Equal(t, c.text, r.Text(), name)
			assert.Equal(t, c.value, string(r.Value), name)
			assert.Empty(t, r.Code, name)
			assert.Equal(t, strings.HasPrefix(name, "forged"), r.IsError, name)
		}
	}
}

func TestOnlyAProgramCanFailAsAProgram(t *testing.T) {
	failed := tool.Spec[none, tool.Result]{Name: "t", Run: func(ctx context.Context, _ none) (tool.Result, error) {
		if _, limited := ctx.Deadline(); limited {
			<-ctx.Done()
		}
		return tool.Result{Code: tool.ProgramFailed, Content: []tool.Block{{Text: "line 7"}}}, nil
	}}
	for _, c := range []struct {
		makesCalls bool
		timeout    time.Duration
		code       tool.Code
	}{{true, 0, tool.ProgramFailed}, {true, time.Second, tool.ProgramFailed}, {false, 0, ""}, {false, time.Second, tool.TimedOut}} {
		synctest.Test(t, func(t *testing.T) {
			failed.MakesCalls, failed.Timeout = c.makesCalls, c.timeout
			r := run(t, new(tool.Pipeline), newSet(t, newTool(t, failed)), calls("t")...)[0]
			assert.Equal(t, c.code, r.Code)
			assert.True(t, r.IsError)
			assert.True(t, strings.HasSuffix(r.Text(), "line 7"))
		})
	}
}

func TestRender(t *testing.T) {
	type hit struct{ Line int }
	grep := newTool(t, tool.Spec[file, []hit]{
		Name: "grep",
		Run:  func(context.Context, file) ([]hit, error) { return []hit{{7}, {9}}, nil },
		Render: func(in file, hits []hit) []tool.Block {
			return []tool.Block{{Text: fmt.Sprintf("%d lines in %s", len(hits), in.Path)}}
		},
	})
	r := run(t, new(tool.Pipeline), newSet(t, grep), call("grep", `{"path":"a"}`))[0]
	assert.Equal(t, "2 lines in a", r.Text())
	assert.Equal(t, `[{"Line":7},{"Line":9}]`, string(r.Value))
}

func TestEndsTurn(t *testing.T) {
	answer := newTool(t, tool.Spec[file, string]{Name: "answer", EndsTurn: true, Run: func(_ context.Context, in file) (string, error) {
		if in.Path == "" {
			return "", errors.New("say something")
		}
		return in.Path, nil
	}})
	results := run(t, new(tool.Pipeline), newSet(t, answer), call("answer", `{"path":"42"}`), call("answer", `{"path":""}`), call("answer", `{}`))
	assert.True(t, results[0].EndsTurn)
	assert.False(t, results[1].EndsTurn)
	assert.False(t, results[2].EndsTurn)

	for _, failed := range []bool{false, true} {
		own := newTool(t, tool.Spec[none, tool.Result]{Name: "t", Run: func(context.Context, none) (tool.Result, error) {
			return tool.Result{IsError: failed, EndsTurn: true}, nil
		}})
		assert.Equal(t, !failed, run(t, new(tool.Pipeline), newSet(t, own), calls("t")...)[0].EndsTurn)
	}
}

// A tool can keep its result, and return it again.
func TestResultsAreCopied(t *testing.T) {
	kept := func() tool.Result {
		return tool.Result{Content: []tool.Block{{JSON: json.RawMessage(" 1 ")}}, Notes: []tool.Note{{Content: []tool.Block{{Text: "\xff"}}}}}
	}
	own := kept()
	r := run(t, new(tool.Pipeline), newSet(t, newTool(t, tool.Spec[none, tool.Result]{Name: "t", Run: func(context.Context, none) (tool.Result, error) { return own, nil }})), calls("t")...)[0]
	assert.Equal(t, "1", r.Text())
	assert.Equal(t, kept(), own)
}

// A result goes into a log and comes back the same, whichever encoder has written it.
func TestResultsSurviveALog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.Custom(func(t *rapid.T) string {
			return strings.Join(rapid.SliceOfN(rapid.OneOf(rapid.String(),
				rapid.SampledFrom([]string{"<b>", "&amp;", `\u003c`, "\u2028", "\x00", "\xff", `"`, `\`, "é"})), 0, 4).Draw(t, "parts"), "")
		})
		raw := rapid.Custom(func(t *rapid.T) json.RawMessage {
			data, err := json.Marshal(map[string]any{text.Draw(t, "name"): []any{text.Draw(t, "value"), json.Number("1.10e+3"), nil}})
			require.NoError(t, err)
			return rapid.SampledFrom([]json.RawMessage{nil, data, json.RawMessage(" [ \"\\u003C \\u0026 \\\\u003e \u2028\" , 1.10 ] ")}).Draw(t, "json")
		})
		blocks := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) tool.Block {
			return rapid.SampledFrom([]tool.Block{{Text: text.Draw(t, "text")}, {JSON: raw.Draw(t, "json")}, {File: &tool.File{MediaType: "image/png", Data: []byte("x")}}}).Draw(t, "block")
		}), 1, 3)
		out := tool.Result{IsError: rapid.Bool().Draw(t, "error"), EndsTurn: rapid.Bool().Draw(t, "ends turn"), Content: blocks.Draw(t, "content"),
			Value: raw.Draw(t, "value"), Meta: raw.Draw(t, "meta"), Notes: []tool.Note{{Content: blocks.Draw(t, "note")}}}
		made := run(t, new(tool.Pipeline), newSet(t, newTool(t, tool.Spec[none, tool.Result]{Name: "t", Run: func(context.Context, none) (tool.Result, error) { return out, nil }})), calls("t")...)[0]
		require.Empty(t, made.Code, made.Text())
		require.Equal(t, "t", made.Notes[0].Source)

		data, err := json.Marshal(made)
		require.NoError(t, err)
		data, err = json.MarshalIndent(json.RawMessage(data), "", "  ")
		require.NoError(t, err)
		var back tool.Result
		require.NoError(t, json.Unmarshal(data, &back))
		require.Equal(t, made, back)
	})
}

func TestBudget(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		budget := tool.Budget{Result: rapid.IntRange(0, 3000).Draw(t, "result"), Message: rapid.IntRange(0, 9000).Draw(t, "message")}
		sizes := rapid.SliceOfN(rapid.IntRange(0, 4000), 1, 6).Draw(t, "sizes")
		var all []tool.Call
		for _, n := range sizes {
			all = append(all, call("big", fmt.Sprintf(`{"path":"%d"}`, n)))
		}
		big := newTool(t, tool.Spec[file, string]{Name: "big", Run: func(_ context.Context, in file) (string, error) {
			var n int
			_, err := fmt.Sscan(in.Path, &n)
			return strings.Repeat("é", n/2), err
		}})
		total := 0
		for i, r := range run(t, &tool.Pipeline{Budget: budget}, newSet(t, big), all...) {
			n := len(strings.ReplaceAll(r.Text(), "\n", ""))
			total += n
			require.True(t, utf8.ValidString(r.Text()))
			require.Equal(t, len(r.Value), sizes[i]/2*2+2, "programs get the whole value")
			if budget.Result > 0 {
				require.LessOrEqual(t, n, max(budget.Result, 512))
			}
			if n < sizes[i]/2*2 {
				require.Contains(t, r.Text(), fmt.Sprintf("of its %d bytes are shown", sizes[i]/2*2))
			}
		}
		if budget.Message > 0 {
			require.LessOrEqual(t, total, max(budget.Message, 512*len(sizes)))
		}
	})
}

func TestBudgetKeepsTheWholeResultElsewhere(t *testing.T) {
	text := "begin" + strings.Repeat("=", 5000) + "end"
	tools := newSet(t, free(t, "log", func(context.Context) (string, error) { return text, nil }))
	var kept string
	p := &tool.Pipeline{Budget: tool.Budget{Result: 600, Spill: func(_ context.Context, _ *tool.Invocation, r tool.Result) (string, error) {
		kept = r.Text()
		return "log-1.txt", nil
	}}}
	got := run(t, p, tools, calls("log")...)[0].Text()
	assert.Equal(t, text, kept)
	assert.True(t, strings.HasPrefix(got, "begin="), got)
	assert.Contains(t, got, fmt.Sprintf("=end\n[This result was shortened: %d of", len("begin")+strings.Count(got, "=")+len("end")))
	assert.True(t, strings.HasSuffix(got, " of its 5008 bytes are shown. The whole result: log-1.txt]"), got)

	p = &tool.Pipeline{Budget: tool.Budget{Result: 600, Spill: func(context.Context, *tool.Invocation, tool.Result) (string, error) { panic("disk full") }}}
	assert.Contains(t, run(t, p, tools, calls("log")...)[0].Text(), "The whole result could not be kept: panic: disk full]")
}

func TestAFailureHasATextAndASuccessKeepsItsOwn(t *testing.T) {
	type in struct{ Text, Error, Flag string }
	silent, err := tool.New(tool.Spec[in, tool.Result]{Name: "t", Run: func(_ context.Context, in in) (tool.Result, error) {
		if in.Error != "" {
			return tool.Result{}, errors.New(in.Text)
		}
		r := tool.Text(in.Text)
		r.IsError = in.Flag != ""
		return r, nil
	}})
	require.NoError(t, err)
	tools, err := tool.NewSet(silent)
	require.NoError(t, err)
	results, err := tool.Run(t.Context(), tools, []tool.Call{
		{Name: "t", Arguments: `{"Text":"","Error":"yes","Flag":""}`},
		{Name: "t", Arguments: `{"Text":" ","Error":"","Flag":"yes"}`},
		{Name: "t", Arguments: `{"Text":" ","Error":"","Flag":""}`},
	})
	require.NoError(t, err)
	assert.Equal(t, "it failed, and did not say why", results[0].Text())
	assert.Equal(t, "it failed, and did not say why", results[1].Text())
	assert.Equal(t, " ", results[2].Text())
}
