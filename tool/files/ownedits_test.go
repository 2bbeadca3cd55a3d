package files

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

const leaveOutVersion = "leave out version"

// upper returns an edit of the file f, which names the version of the text "abc".
func upper(letter string) tool.Call {
	return call("edit", "path", "f", "old", letter, "new", strings.ToUpper(letter), "version", versionOf([]byte("abc")))
}

func TestEditsOfOneMessageCanNameOneVersion(t *testing.T) {
	plain := call("edit", "path", "./f", "old", "b", "new", "B")
	write := call("write", "path", "f", "content", "Abc!")
	oldWrite := call("write", "path", "f", "content", "x", "version", versionOf([]byte("abc")))
	invented := call("edit", "path", "f", "old", "b", "new", "B", "version", "0123")
	read, other := call("read", "path", "f"), call("other")
	for name, c := range map[string]struct {
		earlier, calls []tool.Call
		want, last     string
	}{
		"three":                  {nil, []tool.Call{upper("a"), upper("b"), upper("c")}, "ABC", "1 replacement"},
		"one without":            {nil, []tool.Call{plain, read, upper("z"), upper("c")}, "aBC", "1 replacement"},
		"no match":               {nil, []tool.Call{upper("a"), upper("a")}, "Abc", "does not have the text"},
		"another version":        {nil, []tool.Call{upper("a"), invented}, "Abc", "has changed"},
		"someone else":           {nil, []tool.Call{upper("a"), other, upper("b")}, "Abc!", "read it again$"},
		"someone else, an edit":  {nil, []tool.Call{upper("a"), other, read, plain, upper("c")}, "ABc!", "has changed"},
		"someone else, a read":   {nil, []tool.Call{other, read, upper("b")}, "Abc!", "read it again$"},
		"after a write":          {nil, []tool.Call{upper("a"), write, upper("b")}, "Abc!", "has changed"},
		"a write":                {nil, []tool.Call{upper("a"), oldWrite}, "Abc", "read it again$"},
		"later message":          {[]tool.Call{upper("a")}, []tool.Call{call("list"), upper("b")}, "Abc", leaveOutVersion},
		"later message, an edit": {[]tool.Call{upper("a")}, []tool.Call{plain, upper("c")}, "ABc", leaveOutVersion},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "f = abc")
			ws := w.restart()
			w.addTool("other", func(context.Context) { fill(t, w.dir, "f = Abc!") })
			var previewErr error
			pipeline := &tool.Pipeline{Policy: func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
				_, previewErr = ws.Preview(ctx, c)
				return tool.Verdict{Action: tool.Allow}, nil
			}}
			w.run(c.earlier)
			results, err := pipeline.Run(t.Context(), w.tools, c.calls)
			require.NoError(t, err)
			last := results[len(results)-1]
			assert.Equal(t, c.want, w.text("f"))
			assert.Regexp(t, c.last, last.Text())
			assert.Equal(t, last.IsError, previewErr != nil)
		})
	}
}

func (w *world) addTool(name string, body func(context.Context)) {
	made, err := tool.New(tool.Spec[struct{}, string]{Name: name, Run: func(ctx context.Context, _ struct{}) (string, error) {
		body(ctx)
		return "", nil
	}})
	require.NoError(w.t, err)
	require.NoError(w.t, w.tools.Swap(nil, made))
}

func TestAProgramMustNameThePresentVersion(t *testing.T) {
	w := newWorld(t, "f = abc")
	w.addTool("program", func(ctx context.Context) {
		_, err := tool.Run(ctx, w.tools, []tool.Call{upper("a"), upper("b")})
		assert.NoError(t, err)
	})
	w.run([]tool.Call{call("program"), upper("c")})
	assert.Equal(t, "Abc", w.text("f"))
}

func TestARepeatedEditWithAVersionIsMadeOnce(t *testing.T) {
	w := newWorld(t, "f = abc")
	twice := func(next tool.Handler) tool.Handler {
		return func(ctx context.Context, c *tool.Invocation) (tool.Result, error) {
			_, _ = next(ctx, c)
			return next(ctx, c)
		}
	}
	edit := call("edit", "path", "f", "old", "c", "new", "c!", "version", versionOf([]byte("abc")))
	pipeline := &tool.Pipeline{Middleware: []tool.Middleware{twice}}
	_, err := pipeline.Run(t.Context(), w.tools, []tool.Call{edit})
	require.NoError(t, err)
	assert.Equal(t, "abc!", w.text("f"))
}

func TestAnOldVersionEndsWithItsAsyncMessage(t *testing.T) {
	w := newWorld(t, "f = abc")
	running, err := new(tool.Pipeline).OpenAsync(t.Context(), w.tools)
	require.NoError(t, err)
	a, b, c := upper("a"), upper("b"), upper("c")
	a.ID, b.ID, c.ID = "a", "b", "c"
	require.NoError(t, running.Start([]tool.Call{a, b}))
	require.NoError(t, running.Start([]tool.Call{c}))
	_, err = running.Close()
	require.NoError(t, err)
	assert.Equal(t, "ABc", w.text("f"))
}

func TestLeavingOutTheVersionHelpsAfterARestart(t *testing.T) {
	w := newWorld(t, "f = abc")
	w.run([]tool.Call{upper("a")})
	w.restart()
	assert.Contains(t, w.run([]tool.Call{upper("b")})[0].Text(), leaveOutVersion)
	ok[writeValue](w, "edit", "path", "f", "old", "b", "new", "B")
	assert.Equal(t, "ABc", w.text("f"))
}

func TestAFileStaysSeenAfterRestoredEditsWithOneVersion(t *testing.T) {
	for firstRead, isSeen := range map[string]bool{"abc": true, "older": false} {
		w := newWorld(t, "f = "+firstRead)
		w.protect()
		calls := []tool.Call{call("read", "path", "f"), upper("a"), upper("b"), upper("c")}
		results := w.run(calls[:1])
		fill(t, w.dir, "f = abc")
		results = append(results, w.run(calls[1:])...)
		ws := w.protect()
		for i, r := range results {
			require.False(t, r.IsError)
			ws.Restore(calls[i], r)
		}
		assert.Equal(t, isSeen, !w.do("write", "path", "f", "content", "x").IsError)
	}
}

func TestEditsWithOneVersionAndLateApprovals(t *testing.T) {
	for when, want := range map[tool.AskWhen]string{tool.AskEach: leaveOutVersion, tool.AskFirst: "1 replacement"} {
		w := newWorld(t, "f = abc")
		pipeline := &tool.Pipeline{
			AskWhen: when,
			Policy: func(context.Context, *tool.Invocation) (tool.Verdict, error) {
				return tool.Verdict{Action: tool.Ask}, nil
			},
			Approve: func(context.Context, tool.Question) (tool.Answer, error) { return tool.Answer{}, tool.ErrPending },
		}
		calls := []tool.Call{upper("a"), upper("b")}
		results, err := pipeline.Run(t.Context(), w.tools, calls)
		for errors.Is(err, tool.ErrPending) {
			answers := map[string]tool.Answer{}
			for _, r := range results {
				if r.Pending != nil && r.Pending.Question != "" {
					answers[r.Pending.Question] = tool.Answer{Allow: true}
				}
			}
			take := func(ctx context.Context, interrupted []tool.Result) error { return nil }
			results, err = pipeline.Resume(t.Context(), w.tools, tool.Resumption{Calls: calls, Results: results, Answers: answers, Take: take})
		}
		require.NoError(t, err)
		assert.Contains(t, results[1].Text(), want)
	}
}

func TestAMessageDoesNotRepeatAnEditWithAnOldVersion(t *testing.T) {
	edit := func(path, old, new string) tool.Call {
		return call("edit", "path", path, "old", old, "new", new, "version", versionOf([]byte("abc")))
	}
	insert, plain := edit("f", "a", "a!"), call("edit", "path", "f", "old", "a", "new", "a!")
	const repeated, made = "already made the same edit.*read it again$", "1 replacement"
	for name, c := range map[string]struct {
		calls      []tool.Call
		want, last string
	}{
		"twice":                {[]tool.Call{insert, insert}, "a!bc abc", repeated},
		"after another edit":   {[]tool.Call{insert, upper("b"), insert}, "a!Bc abc", repeated},
		"two matches":          {[]tool.Call{edit("f", "a", "aa"), edit("f", "a", "aa")}, "aabc abc", repeated},
		"first without":        {[]tool.Call{plain, insert}, "a!bc abc", repeated},
		"second without":       {[]tool.Call{insert, plain}, "a!!bc abc", made},
		"another edit follows": {[]tool.Call{insert, insert, upper("b")}, "a!Bc abc", made},
		"another new text":     {[]tool.Call{insert, edit("f", "a", "a?")}, "a?!bc abc", made},
		"another old text":     {[]tool.Call{insert, edit("f", "c", "a!")}, "a!ba! abc", made},
		"two files":            {[]tool.Call{insert, edit("g", "b", "B"), edit("g", "a", "a!")}, "a!bc a!Bc", made},
		"back and forth":       {[]tool.Call{upper("a"), edit("f", "A", "a"), upper("a")}, "Abc abc", made},
		"the first has failed": {[]tool.Call{edit("f", "A", "x"), upper("a"), edit("f", "A", "x")}, "xbc abc", made},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "f = abc", "g = abc")
			ws := w.restart()
			w.run([]tool.Call{upper("b"), call("edit", "path", "f", "old", "B", "new", "b")}) // no repeat of these counts
			var previewErr error
			pipeline := &tool.Pipeline{Policy: func(ctx context.Context, c *tool.Invocation) (tool.Verdict, error) {
				_, previewErr = ws.Preview(ctx, c)
				return tool.Verdict{Action: tool.Allow}, nil
			}}
			results, err := pipeline.Run(t.Context(), w.tools, c.calls)
			require.NoError(t, err)
			last := results[len(results)-1]
			assert.Equal(t, c.want, w.text("f")+" "+w.text("g"))
			assert.Regexp(t, c.last, last.Text())
			assert.Equal(t, last.IsError, previewErr != nil)
		})
	}
}
