package screen

import (
	"bytes"
	"context"
	"io"
	"os"
	"sync"
	"time"
	"unicode/utf8"

	"golang.org/x/term"
)

const (
	ctrlC  = 3
	ctrlD  = 4
	escape = 0x1b
)

// A keyboard reads standard input so that a context can end the wait. Only one goroutine at a time
// may use it.
type keyboard struct {
	fd       int
	terminal bool
	input    func() <-chan []byte // starts to read; the channel is closed when the input ends
	unread   []byte
	owed     int // lines of a pipe whose questions were asked
}

func newKeyboard(f *os.File) *keyboard {
	k := &keyboard{fd: int(f.Fd()), terminal: term.IsTerminal(int(f.Fd()))}
	k.input = sync.OnceValue(func() <-chan []byte {
		input := make(chan []byte, 64)
		var source io.Reader = f
		if k.terminal {
			source = keysOf(f)
		}
		go k.read(source, input)
		return input
	})
	return k
}

func (k *keyboard) read(f io.Reader, input chan<- []byte) {
	defer close(input)
	for buffer := make([]byte, 4096); ; {
		switch n, err := f.Read(buffer); {
		case n > 0:
			input <- bytes.Clone(buffer[:n])
		case err == io.EOF && term.IsTerminal(k.fd): // not after a hangup
			input <- []byte{ctrlD}
		default:
			return
		}
	}
}

// typedLines returns how many lines were typed since it was last called. They stay unread.
func (k *keyboard) typedLines() (n int) {
	if !terminalEchoes {
		return 0 // they have not moved the cursor
	}
	for len(k.input()) > 0 {
		typed := <-k.input()
		k.unread = append(k.unread, typed...)
		n += bytes.Count(typed, []byte("\n"))
	}
	return n
}

func (k *keyboard) readByte(ctx context.Context) (byte, error) {
	if len(k.unread) == 0 {
		select {
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		case k.unread = <-k.input():
		}
		if len(k.unread) == 0 {
			return 0, io.EOF
		}
	}
	b := k.unread[0]
	k.unread = k.unread[1:]
	return b, nil
}

// pending reports whether input has come that is not read yet.
func (k *keyboard) pending() bool { return len(k.unread)+len(k.input()) > 0 }

// readKey reads a character or an escape sequence.
func (k *keyboard) readKey(ctx context.Context) (string, error) {
	var key []byte
	for !complete(key) {
		paused := !k.pending()
		b, err := k.readByte(ctx)
		if err != nil {
			return "", err
		}
		if b == escape || string(key) == "\x1b" && paused && b != '[' { // Esc was a key of its own
			key = nil
		}
		key = append(key, b)
	}
	return string(key), nil
}

func complete(key []byte) bool {
	if bytes.HasPrefix(key, []byte("\x1b[")) || bytes.HasPrefix(key, []byte("\x1bO")) {
		last := key[len(key)-1]
		return len(key) > 2 && (last < ' ' || last > '?') // the others are parameters
	}
	return utf8.FullRune(bytes.TrimPrefix(key, []byte{escape}))
}

// readAnswer reads a line. In a pipe, it passes over the answers to questions that were cancelled.
func (k *keyboard) readAnswer(ctx context.Context) (line string, err error) {
	if k.terminal {
		return k.readTypedLine(ctx)
	}
	for k.owed++; k.owed > 0; k.owed-- {
		if line, err = k.readLine(ctx); err != nil {
			break
		}
	}
	return line, err
}

func (k *keyboard) readLine(ctx context.Context) (string, error) {
	for line := []byte{}; ; {
		switch b, err := k.readByte(ctx); {
		case b == '\n' || err == io.EOF && len(line) > 0:
			return string(line), nil
		case b == ctrlD:
			return "", io.EOF
		case err != nil:
			return "", err
		default:
			line = append(line, b)
		}
	}
}

// makeRaw puts the terminal into raw mode, and returns the mode to restore. A job in the background
// would get the mode of the shell's line editor, so it waits for the foreground first.
func (k *keyboard) makeRaw() (*term.State, error) {
	awaitForeground(k.fd)
	return term.MakeRaw(k.fd)
}

// quiet is how long no key must come before a question is asked.
const quiet = 200 * time.Millisecond

// discard drops what was typed, until the person pauses. A terminal keeps an unfinished line to
// itself, so this needs raw mode. Answers that come from a pipe stay.
func (k *keyboard) discard(ctx context.Context) error {
	if !k.terminal {
		return nil
	}
	state, err := k.makeRaw()
	if err != nil {
		return err
	}
	defer term.Restore(k.fd, state)
	for k.unread = nil; ; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case typed, ok := <-k.input():
			if !ok {
				return io.EOF
			}
			if bytes.IndexByte(typed, ctrlC) >= 0 {
				interruptSelf() // as the terminal does outside of raw mode
			}
		case <-time.After(quiet):
			if len(k.input()) == 0 {
				return nil
			}
		}
	}
}
