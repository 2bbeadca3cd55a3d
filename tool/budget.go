package tool

import (
	"context"
	"encoding/base64"
	"fmt"
	"math"
	"strings"

	"github.com/keywave-go/keywave/tool/internal/clip"
)

// A Budget limits how many bytes of results the model reads. If a result is too long, its middle is
// replaced by a notice. A limit of zero means no limit. Each result gets at least 512 bytes of
// room, including the notice, even if a limit is smaller. A tool can also shorten its results
// itself: see [Spec.Shorten].
type Budget struct {
	Result  int // the limit for one result
	Message int // the limit for all results of a message; earlier results take their share first

	// Small raises the minimum room for each result above 512 bytes. A result of up to this size
	// stays whole, however large the results before it are.
	Small int

	// Files gives images and other files a limit of their own: the bytes of Data in all results
	// of a message. A file that does not fit is left out, and its result says so. If Files is
	// zero, files count against Result and Message, with their size in base64.
	Files int

	// Spill keeps a whole result that is about to be shortened. It returns where the model finds it.
	Spill func(ctx context.Context, c *Invocation, r Result) (where string, err error)
}

// bounded reports whether the budget can shorten a result.
func (b *Budget) bounded() bool { return b.Result > 0 || b.Message > 0 || b.Files > 0 }

// leastShown is how many bytes of a result are always shown.
const leastShown = 512

// split separates the files that count against Files from the blocks that count as text.
func (b *Budget) split(content []Block) (text, files []Block) {
	for _, block := range content {
		if b.countsAsFile(block) {
			files = append(files, block)
		} else {
			text = append(text, block)
		}
	}
	return text, files
}

func (b *Budget) countsAsFile(block Block) bool {
	return b.Files > 0 && block.File != nil && len(block.File.Data) > 0
}

// shorten applies the budget to a result.
func (m *message) shorten(ctx context.Context, j *job, r Result) Result {
	budget := &j.lane.pipeline.Budget
	text, files := budget.split(r.Content)
	size, room := sizeOf(text), m.roomForText(budget)
	roomForFiles := max(budget.Files-m.fileBytes, 0)
	if size <= room && dataSize(files) <= roomForFiles {
		m.spend(budget, r)
		return r
	}
	where := j.spill(ctx, r)
	if size > room {
		shorter, _ := budget.split(j.shortenedByTool(r, room, where))
		if shorter == nil {
			shorter = shortenContent(text, size, room, where)
		}
		r.Content = append(shorter, files...)
	}
	r.Content = budget.limitFiles(r.Content, roomForFiles, where)
	m.spend(budget, r)
	return r
}

// roomForText returns how many bytes the next result may have. It leaves each later call the
// least that is kept of a result.
func (m *message) roomForText(b *Budget) int {
	least := max(b.Small, leastShown)
	room := math.MaxInt
	if b.Result > 0 {
		room = b.Result
	}
	if b.Message > 0 {
		room = min(room, m.left-least*(m.pending-1))
	}
	return max(room, least)
}

// spill passes a whole result to [Budget.Spill], and returns a sentence on where it is.
func (j *job) spill(ctx context.Context, r Result) string {
	spill := j.lane.pipeline.Budget.Spill
	if spill == nil {
		return ""
	}
	kept, err := safely(func() (string, error) { return spill(ctx, j.call, r) })
	if err != nil {
		return " The whole result could not be kept: " + clip.Shorten(fmt.Sprint(err), 200)
	}
	return " The whole result: " + clip.Shorten(kept, 200)
}

// limitFiles leaves out the files for which there is no room, and adds a notice that names them.
func (b *Budget) limitFiles(content []Block, room int, where string) []Block {
	var kept []Block
	var dropped []string
	for _, block := range content {
		switch {
		case !b.countsAsFile(block):
			kept = append(kept, block)
		case len(block.File.Data) <= room:
			kept = append(kept, block)
			room -= len(block.File.Data)
		default:
			dropped = append(dropped, block.text())
		}
	}
	if len(dropped) == 0 {
		return kept
	}
	names := clip.Shorten(strings.Join(dropped, " "), 300)
	notice := fmt.Sprintf("[Left out, because the files of one message can have %d bytes: %s.%s]", b.Files, names, where)
	return append(kept, Block{Text: notice})
}

func dataSize(files []Block) (n int) {
	for _, b := range files {
		n += len(b.File.Data)
	}
	return n
}

// shortenedByTool returns the content that [Spec.Shorten] makes of a result, or nil.
func (j *job) shortenedByTool(r Result, most int, where string) []Block {
	if j.call.bound.shorten == nil {
		return nil
	}
	var notice []Block
	if where != "" {
		notice = []Block{{Text: "[This result was shortened." + where + "]"}}
	}
	room := most - sizeOf(notice)
	content, _ := safely(func() ([]Block, error) { return j.call.bound.shorten(r, room), nil })
	if len(content) == 0 {
		return nil
	}
	return append(content, notice...)
}

// spend takes a result that is final from the budget.
func (m *message) spend(b *Budget, r Result) {
	text, files := b.split(r.Content)
	m.pending--
	m.left -= sizeOf(text)
	m.fileBytes += dataSize(files)
}

// shortenContent returns at most as many bytes of the content, with a notice that says so.
func shortenContent(content []Block, size, most int, where string) []Block {
	notice := func(shown int) string {
		return fmt.Sprintf("[This result was shortened: %d of its %d bytes are shown.%s]", shown, size, where)
	}
	room := most - len(notice(size))
	shown := 0
	var out []Block
	for _, b := range content {
		if n := b.size(); n <= room-shown {
			out = append(out, b)
			shown += n
			continue
		}
		if b.File != nil { // a file is shown as a whole or not at all
			continue
		}
		text, n := cutMiddle(b.text(), room-shown)
		if n > 0 {
			out = append(out, Block{Text: text})
			shown += n
		}
		break
	}
	return append(out, Block{Text: notice(shown)})
}

// cutMiddle leaves out the middle of a text: its beginning says what it is, and its end often how it went. It returns how many
// bytes are left.
func cutMiddle(text string, room int) (cut string, left int) {
	room -= len(clip.Gap(len(text)))
	if room < 50 {
		return "", 0
	}
	head, tail := room-room/3, len(text)-room/3
	return clip.Join(text[:head], tail-head, text[tail:])
}

func sizeOf(content []Block) (n int) {
	for _, b := range content {
		n += b.size()
	}
	return n
}

// size returns how many bytes the block takes in a request.
func (b Block) size() int {
	if b.File != nil {
		return len(b.File.MediaType) + len(b.File.URI) + base64.StdEncoding.EncodedLen(len(b.File.Data))
	}
	return len(b.text())
}
