package tool

import (
	"context"
	"encoding/base64"
	"fmt"
	"unicode/utf8"
)

// A Budget bounds how many bytes of results the model reads. Longer results are cut in their middle and say so. Zero means
// no bound. At least 512 bytes of each result are kept, even if a bound is smaller.
// A tool can shorten its results itself, see [Spec.Shorten].
type Budget struct {
	Result  int // of one result
	Message int // of all results of a message; earlier results take what they need first

	// Spill keeps a whole result that is about to be shortened. It returns where the model finds it.
	Spill func(ctx context.Context, c *Invocation, r Result) (where string, err error)
}

// bounded reports whether the budget can shorten a result.
func (b *Budget) bounded() bool { return b.Result > 0 || b.Message > 0 }

// leastShown is how many bytes of a result are always shown.
const leastShown = 512

// shorten applies the budget to a result. The calls after it keep at least leastShown each.
func (m *message) shorten(ctx context.Context, j *job, r Result) Result {
	budget, size, most := &j.lane.pipeline.Budget, sizeOf(r.Content), -1
	if budget.Result > 0 {
		most = max(budget.Result, leastShown)
	}
	if budget.Message > 0 {
		share := max(m.left-leastShown*(m.pending-1), leastShown)
		if most < 0 || share < most {
			most = share
		}
	}
	if most >= 0 && size > most {
		where := ""
		if budget.Spill != nil {
			kept, err := safely(func() (string, error) { return budget.Spill(ctx, j.call, r) })
			where = " The whole result: " + shorten(kept, 200)
			if err != nil {
				where = " The whole result could not be kept: " + shorten(fmt.Sprint(err), 200)
			}
		}
		if own := j.shortenedByTool(r, most, where); own != nil {
			r.Content = own
		} else {
			r.Content = shortenContent(r.Content, size, most, where)
		}
	}
	m.spend(r)
	return r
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
func (m *message) spend(r Result) {
	m.pending--
	m.left -= sizeOf(r.Content)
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
	gap := func(n int) string { return fmt.Sprintf("\n[… %d bytes …]\n", n) }
	room -= len(gap(len(text)))
	if room < 50 {
		return "", 0
	}
	head, tail := room-room/3, len(text)-room/3
	for !utf8.RuneStart(text[head]) {
		head--
	}
	for tail < len(text) && !utf8.RuneStart(text[tail]) {
		tail++
	}
	return text[:head] + gap(tail-head) + text[tail:], len(text) - (tail - head)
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
