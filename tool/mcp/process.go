package mcp

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/tool/internal/group"
)

// environment has the variables that programs need. They get no others of this process, because API keys are among them.
var environment = regexp.MustCompile(`(?i)^(` +
	`PATH|HOME|USER|USERNAME|LOGNAME|SHELL|TERM|LANG|LANGUAGE|LC_\w+|TZ|TMPDIR|TEMP|TMP|XDG_\w+|` +
	`DISPLAY|WAYLAND_DISPLAY|XAUTHORITY|DBUS_SESSION_BUS_ADDRESS|` + // browsers
	`(HTTP|HTTPS|ALL|NO)_PROXY|SSL_CERT_(FILE|DIR)|NODE_EXTRA_CA_CERTS|REQUESTS_CA_BUNDLE|CURL_CA_BUNDLE|` + // the network
	`APPDATA|LOCALAPPDATA|PROGRAMDATA|PROGRAMFILES(\(X86\))?|USERPROFILE|` + // Windows
	`HOMEDRIVE|HOMEPATH|SYSTEMDRIVE|SYSTEMROOT|WINDIR|COMSPEC|PATHEXT)=`)

// grace is how long a server has to end after its input was closed, and again after it was asked to end.
const grace = 2 * time.Second

// A process is the transport to a server that was started for it. The CommandTransport of the SDK does not end what the server has
// started, such as the program behind npx, and breaks off if a server prints anything but messages.
type process struct {
	sdk.IOTransport
	cmd    *exec.Cmd
	stderr lastText
	end    func() // closes the input and waits for the end
}

func startProcess(s *server) (*process, error) {
	cmd := exec.Command(s.Command, s.Args...)
	p := &process{cmd: cmd, stderr: lastText{log: s.Log}}
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = s.Dir, &p.stderr, grace
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return !environment.MatchString(v) })
	cmd.Env = append(cmd.Env, machine.Env()...)
	for name, value := range s.Env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	started, err := group.StartServer(cmd, group.Detached)
	if err != nil {
		return nil, err
	}
	p.end = func() { started.End() }
	messages := &messages{from: bufio.NewReaderSize(started, 64<<10), close: p.end, onlyJSON: true, log: s.Log, progress: s.report}
	p.IOTransport = sdk.IOTransport{Reader: messages, Writer: started, MaxLineLength: 2 * maxMessage}
	return p, nil
}

// explain adds how the process has ended, and what it has written last to its standard error.
func (p *process) explain(err error) error {
	p.end()
	if ended(err) {
		err = errors.New("it has ended")
	}
	why := p.cmd.ProcessState.String()
	if written := strings.TrimSpace(string(p.stderr.text)); written != "" {
		why += ": " + written
	}
	return fmt.Errorf("%w (%s)", err, why)
}

// ended reports whether an error says that the connection has ended.
func ended(err error) bool {
	return errors.Is(err, sdk.ErrConnectionClosed) || errors.Is(err, os.ErrClosed) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.EPIPE)
}

// lastText keeps the end of what a server writes to its standard error.
type lastText struct {
	log  *slog.Logger
	text []byte
}

func (l *lastText) Write(p []byte) (int, error) {
	l.log.Debug("standard error", "text", string(p))
	l.text = append(l.text, p...)
	l.text = l.text[max(0, len(l.text)-2<<10):]
	return len(p), nil
}
