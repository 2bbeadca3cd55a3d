package tool_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/keywave-go/keywave/tool"
)

func TestAToolShortensItsResult(t *testing.T) {
	xs := func(n int) string { return strings.Repeat("x", n) }
	excess := 0
	tools := newSet(t, newTool(t, tool.Spec[none, int]{Name: "t",
		Run:     func(context.Context, none) (int, error) { return 5000, nil },
		Render:  func(_ none, n int) []tool.Block { return tool.Text(xs(n)).Content },
		Shorten: func(_ none, _, room int) []tool.Block { return tool.Text(xs(room + excess)).Content },
	}))
	budget, message := tool.Budget{Result: 2000, Message: 3512}, calls("t", "t", "t")
	p := &tool.Pipeline{Budget: budget}
	results := run(t, p, tools, message...)
	assert.Equal(t, []string{xs(2000), xs(1000), xs(512)}, texts(results))

	finished, err := p.Finish(t.Context(), tools, message, run(t, new(tool.Pipeline), tools, message...), 0)
	require.NoError(t, err)
	assert.Equal(t, results, finished)

	hides := &tool.Pipeline{Budget: budget, Review: func(_ context.Context, _ *tool.Invocation, r tool.Result) (tool.Result, error) {
		return tool.Text(strings.ToUpper(r.Text())), nil
	}}
	assert.NotContains(t, run(t, hides, tools, message...)[0].Text(), "x")

	budget.Spill = func(context.Context, *tool.Invocation, tool.Result) (string, error) { return "kept.txt", nil }
	assert.Contains(t, run(t, &tool.Pipeline{Budget: budget}, tools, message...)[0].Text(), "shortened. The whole result: kept.txt")

	excess = 1
	assert.Contains(t, run(t, p, tools, message...)[0].Text(), "of its 5000 bytes are shown")
}

func TestShortenGetsWhatTheBodyHasReturned(t *testing.T) {
	type page struct{ text string } // its JSON is empty
	for short, want := range map[string]string{`"page 1"`: `"page 1"`, `{`: "of its 5000 bytes are shown"} {
		var got page
		tools := newSet(t, newTool(t, tool.Spec[none, page]{Name: "t",
			Run:    func(context.Context, none) (page, error) { return page{strings.Repeat("x", 5000)}, nil },
			Render: func(_ none, p page) []tool.Block { return tool.Text(p.text).Content },
			Shorten: func(_ none, p page, _ int) []tool.Block {
				got = p
				return []tool.Block{{JSON: []byte(short)}}
			},
		}))
		p := &tool.Pipeline{Budget: tool.Budget{Result: 1000}}
		assert.Contains(t, run(t, p, tools, calls("t")...)[0].Text(), want)
		assert.Equal(t, page{strings.Repeat("x", 5000)}, got)
	}
}

// returning returns tools and a message whose calls have these contents.
func returning(t require.TestingT, contents ...[]tool.Block) (*tool.Set, []tool.Call) {
	var tools []*tool.Tool
	var names []string
	for i, content := range contents {
		name := fmt.Sprint("t", i)
		names = append(names, name)
		tools = append(tools, newTool(t, tool.Spec[none, tool.Result]{
			Name: name,
			Run:  func(context.Context, none) (tool.Result, error) { return tool.Result{Content: content}, nil },
		}))
	}
	return newSet(t, tools...), calls(names...)
}

func TestSmallResultsStayWholeBesideLargeOnes(t *testing.T) {
	large, small := tool.Text(strings.Repeat("x", 26_000)), tool.Text(strings.Repeat("y", 2994))
	contents := slices.Repeat([][]tool.Block{large.Content}, 8)
	tools, message := returning(t, append(contents, small.Content)...)
	p := &tool.Pipeline{Budget: tool.Budget{Result: 50_000, Message: 200_000}}
	assert.Contains(t, run(t, p, tools, message...)[8].Text(), "shortened", "without Small")

	p.Budget.Small = 4000
	results := run(t, p, tools, message...)
	assert.Equal(t, small.Content, results[8].Content)
	assert.InDelta(t, 199_000, len(strings.Join(texts(results), "")), 1000)
}

func TestFilesHaveALimitOfTheirOwn(t *testing.T) {
	image := func(size int) tool.Block {
		return tool.Block{File: &tool.File{MediaType: "image/png", Data: make([]byte, size)}}
	}
	caption, long := tool.Block{Text: "a cat"}, tool.Block{Text: strings.Repeat("x", 2000)}
	tools, message := returning(t,
		[]tool.Block{image(4000), caption},
		[]tool.Block{long, image(4000)},
		[]tool.Block{image(2001), image(2000), caption},
	)
	p := &tool.Pipeline{Budget: tool.Budget{Result: 1000, Message: 3000, Files: 10_000}}
	results := run(t, p, tools, message...)
	assert.Equal(t, []tool.Block{image(4000), caption}, results[0].Content)
	assert.Contains(t, results[1].Content, image(4000))
	assert.Contains(t, results[1].Text(), "of its 2000 bytes are shown")
	notice := tool.Block{Text: "[Left out, because the files of one message can have 10000 bytes: [image/png, 2001 bytes].]"}
	assert.Equal(t, []tool.Block{image(2000), caption, notice}, results[2].Content)

	stored := run(t, new(tool.Pipeline), tools, message...)
	copy(stored, results[:2])
	finished, err := p.Finish(t.Context(), tools, message, stored, 2)
	require.NoError(t, err)
	assert.Equal(t, results, finished, "the files of committed results count after a restart")

	p.Budget = tool.Budget{Files: 10_000}
	assert.Equal(t, results[2], run(t, p, tools, message...)[2], "without a bound on text")
}

// measure returns how many bytes count against the limits on text and on files.
func measure(b tool.Budget, content []tool.Block) (text, files int) {
	for _, block := range content {
		switch f := block.File; {
		case strings.HasPrefix(block.Text, "[Left out"): // this notice comes on top of the limit
		case f == nil:
			text += len(block.Text)
		case b.Files > 0 && f.Data != nil:
			files += len(f.Data)
		default:
			text += len(f.URI) + base64.StdEncoding.EncodedLen(len(f.Data))
		}
	}
	return text, files
}

func TestABudgetCutsAResultOfSeveralBlocksOnlyIfItMust(t *testing.T) {
	// The sizes are round, so that results often meet a limit exactly.
	anyBlock := rapid.SampledFrom([]tool.Block{
		{Text: strings.Repeat("x", 400)},
		{File: &tool.File{Data: make([]byte, 300)}},
		{File: &tool.File{URI: strings.Repeat("u", 400)}},
	})
	rapid.Check(t, func(t *rapid.T) {
		content := rapid.SliceOfN(anyBlock, 2, 6).Draw(t, "content")
		tools, message := returning(t, content)
		for _, b := range []tool.Budget{
			{Result: 520}, {Result: 800}, {Message: 1200}, {Result: 800, Files: 300}, {Message: 1200, Files: 600},
		} {
			spilled := false
			b.Spill = func(context.Context, *tool.Invocation, tool.Result) (string, error) {
				spilled = true
				return "kept", nil
			}
			r := run(t, &tool.Pipeline{Budget: b}, tools, message...)[0]
			text, files := measure(b, content)
			shownText, shownFiles := measure(b, r.Content)
			room := b.Result + b.Message
			require.LessOrEqual(t, shownText, room)
			require.Equal(t, min(files, b.Files), shownFiles)
			require.Equal(t, text > room, strings.Contains(r.Text(), "was shortened"))
			require.Equal(t, files > b.Files, strings.Contains(r.Text(), "Left out"))
			require.Equal(t, text > room || files > b.Files, spilled)
			require.NotContains(t, r.Content, tool.Block{}, "providers refuse an empty text")
			if !spilled {
				require.Equal(t, content, r.Content)
			}
		}
	})
}
