package mcp

import (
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

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/tool/mcp/internal/link"
)

// environment has the variables that programs need. They get no others of this process, because API keys are among them.
var environment = regexp.MustCompile(`(?i)^(` +
	`PATH|HOME|USER|USERNAME|LOGNAME|SHELL|TERM|LANG|LANGUAGE|LC_\w+|TZ|TMPDIR|TEMP|TMP|XDG_\w+|` +
	`DISPLAY|WAYLAND_DISPLAY|XAUTHORITY|DBUS_SESSION_BUS_ADDRESS|` + // browsers
	`(HTTP|HTTPS|ALL|NO)_PROXY|SSL_CERT_(FILE|DIR)|NODE_EXTRA_CA_CERTS|REQUESTS_CA_BUNDLE|CURL_CA_BUNDLE|` + // the network
	`APPDATA|LOCALAPPDATA|PROGRAMDATA|PROGRAMFILES(\(X86\))?|USERPROFILE|` + // Windows
	`HOMEDRIVE|HOMEPATH|SYSTEMDRIVE|SYSTEMROOT|WINDIR|COMSPEC|PATHEXT)=`)

// A process is a server that was started for a connection.
type process struct {
	link.Process
	cmd    *exec.Cmd
	stderr lastText
}

func startProcess(s *server) (*process, error) {
	cmd := exec.Command(s.Command, s.Args...)
	p := &process{cmd: cmd, stderr: lastText{log: s.Log}}
	cmd.Dir, cmd.Stderr = s.Dir, &p.stderr
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return !environment.MatchString(v) })
	cmd.Env = append(cmd.Env, machine.Env()...)
	for name, value := range s.Env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	started, err := link.Start(cmd)
	if err != nil {
		return nil, err
	}
	p.Process = started
	return p, nil
}

// explain adds how the process has ended, and what it has written last to its standard error.
func (p *process) explain(err error) error {
	_ = p.End()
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
	return errors.Is(err, sdk.ErrConnectionClosed) || errors.Is(err, os.ErrClosed) || errors.Is(err, link.ErrStalled) ||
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
