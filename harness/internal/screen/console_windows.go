package screen

import (
	"bytes"
	"context"
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf16"
	"unsafe"

	"golang.org/x/sys/windows"
)

// terminalEchoes is false, because a console echoes only for a program that reads whole lines.
const terminalEchoes = false

// enableEscapes makes a console interpret escape sequences, and reports whether it can.
func enableEscapes(console *os.File) bool {
	handle := windows.Handle(console.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(handle, &mode); err != nil {
		return false
	}
	mode |= windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING
	return windows.SetConsoleMode(handle, mode) == nil
}

// awaitForeground does nothing, because a console has no background jobs.
func awaitForeground(int) {}

func interruptSelf() { _ = windows.GenerateConsoleCtrlEvent(windows.CTRL_C_EVENT, 0) }

// keysOf returns the characters of a console's key events as they come. An ordinary read would keep
// the mode in which it began: it would hold back a "y" that was typed before a question, and hand
// it over as the answer.
func keysOf(console *os.File) io.Reader { return &consoleKeys{console: console} }

type consoleKeys struct {
	console   *os.File
	text      bytes.Buffer
	firstHalf rune // of a character that takes two events
}

// An inputRecord is an INPUT_RECORD with the fields of a key event.
type inputRecord struct {
	kind                       uint16
	down                       int32
	repeats, key, _, character uint16
	_                          uint32
}

var readConsoleInput = windows.NewLazySystemDLL("kernel32.dll").NewProc("ReadConsoleInputW")

func (c *consoleKeys) Read(p []byte) (int, error) {
	for c.text.Len() == 0 {
		var records [1024]inputRecord
		var n uint32
		ok, _, err := readConsoleInput.Call(c.console.Fd(),
			uintptr(unsafe.Pointer(&records)), uintptr(len(records)), uintptr(unsafe.Pointer(&n)))
		if ok == 0 {
			return 0, err
		}
		for _, record := range records[:n] {
			c.add(record)
		}
	}
	return c.text.Read(p)
}

func (c *consoleKeys) add(record inputRecord) {
	// A character that is entered with Alt and digits comes when Alt is released.
	typed := record.down != 0 || record.key == windows.VK_MENU
	if record.kind != windows.KEY_EVENT || !typed || record.character == 0 {
		return
	}
	character := rune(record.character)
	if utf16.IsSurrogate(character) {
		if c.firstHalf == 0 {
			c.firstHalf = character
			return
		}
		character = utf16.DecodeRune(c.firstHalf, character)
	}
	c.firstHalf = 0
	c.text.WriteString(strings.Repeat(string(character), max(1, int(record.repeats))))
}

// readTypedLine reads a line, with the echo and the Backspace that key events lack.
func (k *keyboard) readTypedLine(ctx context.Context) (string, error) {
	echo, err := os.OpenFile("CONOUT$", os.O_RDWR, 0)
	if err != nil {
		return "", err
	}
	defer echo.Close()
	const ctrlZ = 26
	var line []string
	for {
		key, err := k.readKey(ctx)
		switch {
		case err != nil:
			return "", err
		case key == "\r" || key == "\n":
			echo.WriteString("\r\n")
			return strings.Join(line, ""), nil
		case key[0] == ctrlD || key[0] == ctrlZ:
			return "", io.EOF
		case (key == "\b" || key == "\x7f") && len(line) > 0:
			line = line[:len(line)-1]
			echo.WriteString("\b \b")
		case !strings.ContainsFunc(key, unicode.IsControl):
			line = append(line, key)
			echo.WriteString(key)
		}
	}
}
