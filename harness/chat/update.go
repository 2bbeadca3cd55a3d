package chat

import (
	"slices"
	"strings"

	"github.com/keywave-go/keywave/harness/session"
)

// An Update changes a client's list of items: keep the first Keep, append More to the text of the
// last of those, and add Items. The first update of each Watch keeps nothing. Keep counts all
// items, so to hide one, clear its fields instead of removing it. More is always text of the model.
type Update struct {
	Keep  int    `json:"keep"`
	More  string `json:"more,omitempty"`
	Items []Item `json:"items,omitempty"`

	// Every update has the current value of these. While a turn runs, it has no open questions.
	Running   bool               `json:"running,omitempty"` // a turn has neither ended nor paused
	Questions []session.Question `json:"questions,omitempty"`
}

// A client is what the updates so far add up to. Turns that have ended cannot change, so they are
// only counted, and the cost of an update does not grow with the conversation.
type client struct {
	endedTurns int
	endedItems int
	tail       []Item // those that follow
	running    bool
	questions  []session.Question
}

// catchUp returns what the client lacks, and assumes that it gets that.
func (c *client) catchUp(t *transcript) (u Update, isChange bool) {
	var items []Item
	ended := 0 // how many of them
	for _, turn := range t.view.Turns[c.endedTurns:] {
		items = t.appendTurn(items, turn)
		if !turn.Ended.IsZero() {
			c.endedTurns++
			ended = len(items)
		}
	}
	items = t.appendMessages(items, t.view.Pending)
	kept, more := commonStart(c.tail, items)
	u = Update{
		Keep:      c.endedItems + kept,
		More:      more,
		Items:     items[kept:],
		Running:   t.isRunning(),
		Questions: t.view.Questions(),
	}
	changesItems := kept < len(c.tail) || more != "" || len(u.Items) > 0
	isChange = changesItems || u.Running != c.running || !slices.Equal(u.Questions, c.questions)

	// These are copies, so that the host may change the update.
	c.endedItems += ended
	c.tail = append([]Item(nil), items[ended:]...)
	c.running, c.questions = u.Running, slices.Clone(u.Questions)
	return u, isChange
}

// commonStart returns how many items can stay, and what the text of the last of those lacks.
func commonStart(old, now []Item) (kept int, more string) {
	for i := range min(len(old), len(now)) {
		added, keepsText := strings.CutPrefix(now[i].Text, old[i].Text)
		switch {
		case !keepsText || !sameExceptText(old[i], now[i]):
			return i, ""
		case added == "":
		case now[i].Kind == KindAssistant:
			return i + 1, added
		default:
			return i, ""
		}
	}
	return min(len(old), len(now)), ""
}
