package screen

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"unicode/utf16"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/windows"
)

func typeInto(t *testing.T, console *os.File, text string) {
	write := windows.NewLazySystemDLL("kernel32.dll").NewProc("WriteConsoleInputW")
	for _, character := range utf16.Encode([]rune(text)) {
		pressAndRelease := [2]inputRecord{
			{kind: windows.KEY_EVENT, repeats: 1, character: character, down: 1},
			{kind: windows.KEY_EVENT, repeats: 1, character: character},
		}
		var n uint32
		ok, _, err := write.Call(console.Fd(), uintptr(unsafe.Pointer(&pressAndRelease)), 2, uintptr(unsafe.Pointer(&n)))
		require.NotZero(t, ok, err)
	}
}

func TestConsole(t *testing.T) {
	if os.Getenv("KEYWAVE_TEST_CONSOLE") == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^TestConsole$", "-test.timeout=1m")
		cmd.Env = append(os.Environ(), "KEYWAVE_TEST_CONSOLE=1")
		cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW} // a hidden console
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return
	}
	input, err := os.OpenFile("CONIN$", os.O_RDWR, 0)
	require.NoError(t, err)
	output, err := os.OpenFile("CONOUT$", os.O_RDWR, 0)
	require.NoError(t, err)
	os.Stdin = input
	s := New(Output{Writer: output, Width: 80}, false)
	require.True(t, s.Interactive())
	var mode uint32
	require.NoError(t, windows.GetConsoleMode(windows.Handle(output.Fd()), &mode))
	assert.NotZero(t, mode&windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)

	typeInto(t, input, "y")
	s.keys.unread = <-s.keys.input() // it comes without Enter, so that it can be discarded
	require.NoError(t, s.keys.discard(t.Context()))
	typeInto(t, input, "nx\bo é😀\r")
	answer, err := s.keys.readAnswer(t.Context())
	require.NoError(t, err)
	assert.Equal(t, "no é😀", answer)

	typeInto(t, input, "ac\x1b[Db\r")
	message, err := s.Prompt(t.Context())
	require.NoError(t, err)
	assert.Equal(t, "abc", message)
}
