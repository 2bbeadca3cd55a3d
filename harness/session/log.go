package session

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"sync"
	"time"
)

// saveDelay is how long an event waits for a [Log.Sync] until it is saved anyway.
const saveDelay = 100 * time.Millisecond

// ErrClosed is returned by a [Log] after its Close.
var ErrClosed = errors.New("session log is closed")

// A Log records what happens in a session. It is append-only, and has one writer at a time. It also keeps the session in memory.
// Its methods are safe for concurrent use.
type Log struct {
	store    Store
	writer   uint64
	version1 bool // all records had version 1 when the log was opened

	mu      sync.Mutex // for a short time only
	view    View
	unsaved [][]byte
	saved   uint64        // how many events the store has
	grown   chan struct{} // closed when the store has more events
	damage  string        // for the next event
	timer   bool          // runs
	err     error         // why no event is accepted any more

	saving chan struct{} // holds a value while the store saves events
}

// Open opens the log in a file, or creates it. The file is locked until Close, or until the process ends: if another Log
// writes to it, the error wraps [ErrLocked]. To wait for the file instead, use [Lead]. Readers need no
// lock, see [Read].
//
// If the process or the machine has crashed, the file can end with a part of an event. The next
// write replaces it. A file that is no log, or is damaged before its last write, stays as it is,
// and the error wraps [ErrFormat]. Open copies a damaged end, and a log of version 1, to a file
// beside the log, and says so in [View.Notices].
func Open(path string) (*Log, error) {
	f, err := openFile(path)
	if err != nil {
		return nil, fmt.Errorf("open session log %s: %w", path, err)
	}
	l, err := load(f)
	if err == nil {
		err = f.preserve(l)
	}
	if err == nil {
		err = l.create()
	}
	if err != nil {
		return nil, fmt.Errorf("open session log %s: %w", path, errors.Join(err, f.Close()))
	}
	return l, nil
}

// OpenMemory returns a new log in memory.
func OpenMemory() *Log {
	l, _ := New(new(memory)) // which returns no errors
	return l
}

// New opens the log in a [Store], or creates it there.
func New(s Store) (*Log, error) {
	l, err := load(s)
	if err != nil {
		return nil, err
	}
	return l, l.create()
}

func load(s Store) (*Log, error) {
	l := &Log{store: s, writer: 1, grown: make(chan struct{}), saving: make(chan struct{}, 1)}
	var d decoder
	for e, err := range d.events(s.Records(0)) {
		if err != nil {
			return nil, err
		}
		if err := l.view.Add(e); err != nil {
			return nil, fmt.Errorf("%w: line %d: %w", ErrFormat, d.records, err)
		}
		l.writer = e.Writer + 1
	}
	l.saved, l.version1 = l.view.Seq, d.old != nil
	return l, nil
}

// create saves the first event, if the log is empty.
func (l *Log) create() error {
	if l.saved > 0 {
		return nil
	}
	if _, err := l.Append(Event{Type: Created, Format: format}); err != nil {
		return err
	}
	return l.Sync()
}

// Append adds an event and returns its Seq. Seq and Writer are set by the log, and so is a Time that is zero. The event of a
// commit has the whole Result: the log finds the Changes. An event that cannot follow those before it is refused with an
// error that wraps [ErrOrder].
//
// Append does not wait for the disk. The event survives a crash after the next [Log.Sync]. Without a Sync it is saved soon
// after.
func (l *Log) Append(e Event) (seq uint64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return 0, l.err
	}
	e.Seq, e.Writer, e.Damage = l.view.Seq+1, l.writer, cmp.Or(l.damage, e.Damage)
	if e.Time.IsZero() {
		e.Time = time.Now()
	}
	e.Time = e.Time.UTC()
	if e.Result != nil {
		if err := l.view.shorten(&e); err != nil {
			return 0, fmt.Errorf("%s %s: %w", e.Type, e.At, err)
		}
	}
	record, err := encode(e)
	if err != nil {
		return 0, fmt.Errorf("%s %s: %w", e.Type, e.At, err)
	}
	var read Event // the view gets what readers of the log get
	if err := json.Unmarshal(record, &read); err != nil {
		return 0, fmt.Errorf("%s %s: %w", e.Type, e.At, err)
	}
	if err := l.view.Add(read); err != nil {
		return 0, err
	}
	l.unsaved, l.damage = append(l.unsaved, record), ""
	if !l.timer {
		l.timer = true
		time.AfterFunc(saveDelay, func() { _ = l.Sync() }) // the next Append returns the error
	}
	return e.Seq, nil
}

// Sync returns when all events that have been appended before are saved, so that no crash can undo them. Calls that wait at
// the same time share one write.
//
// If the store cannot save events, nobody knows which of them it has. Then the log refuses everything with that error: close
// it, and open it again.
func (l *Log) Sync() error {
	l.mu.Lock()
	last := l.view.Seq
	l.mu.Unlock()
	l.saving <- struct{}{}
	defer func() { <-l.saving }()
	l.mu.Lock()
	records, err := l.unsaved, l.err
	if err != nil || l.saved >= last {
		l.mu.Unlock()
		return err
	}
	l.unsaved, l.timer = nil, false
	l.mu.Unlock()

	err = l.store.Append(records)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.err = fmt.Errorf("session log cannot be written: %w", err)
		return l.err
	}
	l.saved += uint64(len(records))
	close(l.grown)
	l.grown = make(chan struct{})
	return nil
}

// Messages returns the conversation for the next request to a model, see [View.Messages]. The content is shared and must not be
// changed.
func (l *Log) Messages() []Message {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.view.Messages()
}

// View calls f with a view of all events so far. f must be quick, must neither change nor keep the view, and must not use the log.
func (l *Log) View(f func(v *View)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(&l.view)
}

// Events returns all events that are saved.
func (l *Log) Events() iter.Seq2[Event, error] {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return l.Follow(ctx)
}

// Follow returns all events, and those that are appended later as soon as they are saved. It ends when ctx is done and all
// saved events are returned.
func (l *Log) Follow(ctx context.Context) iter.Seq2[Event, error] {
	return follow(ctx, l.store, func() <-chan struct{} {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.grown
	})
}

// Close saves all events and closes the store. End the loops over [Log.Follow] before.
func (l *Log) Close() error {
	l.saving <- struct{}{}
	defer func() { <-l.saving }()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == ErrClosed {
		return nil
	}
	err := l.err
	if err == nil && len(l.unsaved) > 0 {
		err = l.store.Append(l.unsaved)
	}
	l.err = ErrClosed
	return errors.Join(err, l.store.Close())
}
