package tool

import (
	"context"
	"sync"
)

// A line lets questions be asked one at a time, in the order in which they have joined.
type line struct {
	mu   sync.Mutex
	last chan struct{} // closed when the last question in the line is over
}

// A question is a [Question] in a [line].
type question struct {
	Question
	turn  <-chan struct{} // closed when it can be asked
	leave func()          // lets the next question be asked
	keep  func() bool     // prevents that it leaves when the call is cancelled
}

// join adds a question to the line. It leaves the line when ctx is done, unless wait is called before.
func (l *line) join(ctx context.Context, q Question) question {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, over := l.last, make(chan struct{})
	l.last = over
	if before == nil {
		before = make(chan struct{})
		close(before)
	}
	leave := sync.OnceFunc(func() {
		<-before
		l.mu.Lock()
		defer l.mu.Unlock()
		close(over)
		if l.last == over {
			l.last = nil
		}
	})
	return question{Question: q, turn: before, leave: leave, keep: context.AfterFunc(ctx, leave)}
}

func (q *question) joined() bool { return q.turn != nil }

// wait returns when the question can be asked, or false if ctx is done before that.
func (q *question) wait(ctx context.Context) bool {
	if !q.keep() {
		return false
	}
	select {
	case <-q.turn:
		return true
	case <-ctx.Done():
		go q.leave() // when the questions before it are over
		return false
	}
}
