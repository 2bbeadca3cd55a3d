package link

import "errors"

const (
	// MaxTools is how many tools a server can have.
	MaxTools = 10_000

	// maxIdlePages allows some pages in a row without a new tool, because a server that filters
	// its list can have empty ones.
	maxIdlePages = 10
)

// ErrEndlessList says that the rest of a list of tools is not read.
var ErrEndlessList = errors.New("the list of tools does not end, so only its beginning is used")

// A Listing follows the pages of a list of tools, and notices if they never end. Some servers
// ignore the cursor, and others return one with their last page.
type Listing struct {
	firstPage map[string]int // by the name of a tool
	page      int
	lastNews  int // the last page with a new tool
}

// Add notes a tool of the current page. It reports false if an earlier page has named it.
func (l *Listing) Add(name string) (isNew bool) {
	if first, named := l.firstPage[name]; named {
		return first == l.page
	}
	if l.firstPage == nil {
		l.firstPage = map[string]int{}
	}
	l.firstPage[name] = l.page
	l.lastNews = l.page
	return true
}

// NextPage begins another page, or returns [ErrEndlessList].
func (l *Listing) NextPage() error {
	idlePages := l.page - l.lastNews
	if idlePages >= maxIdlePages || len(l.firstPage) > MaxTools {
		return ErrEndlessList
	}
	l.page++
	return nil
}
