package files

import (
	"context"
	"slices"
	"sync"

	"github.com/keywave-go/keywave/tool"
	"github.com/keywave-go/keywave/tool/internal/asynccall"
)

// ownEdits remembers the latest edits of each file. A model that edits a file twice in one message
// cannot know the version in between, so it names the version that it has read both times.
type ownEdits struct {
	mu    sync.Mutex
	byKey map[string]editSeries
}

// An editSeries is edits of one message, between which nothing else has changed the file.
type editSeries struct {
	last   editor
	before []string    // the version that each edit has found
	after  string      // the version that the last one has left
	texts  []editTexts // of each edit
}

// editTexts identifies the texts of an edit. It has their hashes, because they can be large.
type editTexts struct{ old, new string }

func editTextsOf(old, new string) editTexts {
	return editTexts{old: versionOf([]byte(old)), new: versionOf([]byte(new))}
}

// An editor is the call that makes an edit. It is zero for the calls of programs, which can wait
// for the new version, and for restored calls, whose messages are not known.
type editor struct {
	message messageID
	index   int
}

type messageID struct {
	submission uint64
	inAsync    int // several messages of a [tool.Async] can share a submission
}

func editorOf(ctx context.Context, call *tool.Invocation) editor {
	if call == nil || call.Parent != nil {
		return editor{}
	}
	e := editor{message: messageID{submission: call.Submission}, index: call.Index}
	if async := asynccall.Of(ctx); async != nil {
		e.message.inAsync = async.Message
	}
	return e
}

// follows reports whether e is a later call of the same message. A call does not follow itself, or
// middleware that repeats it would make its edit twice. So no zero editor follows another.
func (e editor) follows(earlier editor) bool {
	return e.message == earlier.message && e.index > earlier.index
}

// add notes an edit that has succeeded.
func (o *ownEdits) add(key string, by editor, before, after string, texts editTexts) {
	o.mu.Lock()
	defer o.mu.Unlock()
	series := o.byKey[key]
	continues := series.last.message == by.message && series.after == before
	if !continues {
		series = editSeries{}
	}
	if o.byKey == nil {
		o.byKey = map[string]editSeries{}
	}
	series.last, series.after = by, after
	series.before = append(series.before, before)
	series.texts = append(series.texts, texts)
	o.byKey[key] = series
}

// between reports whether the latest series of edits leads from one version of a file to another.
// It also returns the last call of that series.
func (o *ownEdits) between(key, from, to string) (last editor, found bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	series := o.byKey[key]
	return series.last, series.after == to && slices.Contains(series.before, from)
}

// endAt reports whether the latest edit of a file has left this version.
func (o *ownEdits) endAt(key, version string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.byKey[key].after == version
}

// include reports whether the latest series of edits of a file has one with these texts.
func (o *ownEdits) include(key string, texts editTexts) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Contains(o.byKey[key].texts, texts)
}
