package screen

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/term"
)

// errDropped says that the person has dropped what they typed, with Ctrl+C.
var errDropped = errors.New("message is dropped")

// Prompt reads the next message of a person from an interactive screen. It can be empty. The error
// is [io.EOF] after Ctrl+D, and after Ctrl+C if nothing was typed.
func (s *Screen) Prompt(ctx context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		if message, err := s.prompt(ctx); !errors.Is(err, errDropped) {
			return message, err
		}
	}
}

func (s *Screen) prompt(ctx context.Context) (string, error) {
	s.settle()
	fmt.Fprintln(s.out)
	k := s.keys
	state, err := k.makeRaw()
	if err != nil {
		return "", err
	}
	defer term.Restore(k.fd, state)
	fmt.Fprint(s.out, "\x1b[?2004h") // the terminal marks pasted text
	defer fmt.Fprint(s.out, "\x1b[?2004l\r\n")
	// What was typed while the agent worked begins the message, but does not send it.
	k.unread = []byte(pasteStart + string(k.unread) + pasteEnd)

	e := &editor{history: append(slices.Clone(s.history), ""), current: len(s.history)}
	err = s.edit(ctx, e)
	e.cursor = len(e.text)
	e.draw(s.out, s.out.Width, math.MaxInt)
	if err != nil && ctx.Err() != nil {
		k.unread = []byte(string(e.text)) // for the prompt after an outage
	}
	message := strings.TrimSpace(string(e.text))
	if message != "" {
		s.history = append(s.history, message)
	}
	return message, err
}

const pasteStart, pasteEnd = "\x1b[200~", "\x1b[201~"

// edit handles keys until the person sends the message.
func (s *Screen) edit(ctx context.Context, e *editor) error {
	for pasting, last := false, ""; ; {
		if !pasting && !s.keys.pending() {
			s.resize()
			e.draw(s.out, s.out.Width, max(s.height-1, 1))
		}
		key, err := s.keys.readKey(ctx)
		switch enter := key == "\r" || key == "\n"; {
		case err != nil:
			return err
		case key == pasteStart || key == pasteEnd:
			pasting = key == pasteStart
		case key == "\t" || !strings.ContainsFunc(key, unicode.IsControl):
			e.insert(key)
		case key == "\n" && last == "\r" && (pasting || s.keys.pending()):
		case enter && !pasting && e.cursor > 0 && e.text[e.cursor-1] == '\\':
			e.text[e.cursor-1] = '\n'
		case enter && (pasting || s.keys.pending()): // some terminals do not mark pasted text
			e.insert("\n")
		case enter:
			return nil
		case (key[0] == ctrlC || key[0] == ctrlD) && len(e.text) == 0:
			return io.EOF
		case key[0] == ctrlC:
			return errDropped
		case !pasting:
			e.press(key)
		}
		last = key
	}
}
