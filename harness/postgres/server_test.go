package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

// database is the server that all tests use.
var database *server

func TestMain(m *testing.M) {
	if name := os.Getenv(hostRole); name != "" {
		work(name)
	}
	os.Exit(func() int {
		dir, err := os.MkdirTemp("", "keywave")
		if err == nil {
			defer os.RemoveAll(dir)
			os.Setenv("KEYWAVE_STATE_DIR", filepath.Join(dir, "state"))
			database, err = newServer(dir)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "cannot start PostgreSQL:", err)
			return 1
		}
		defer database.guard.Close()
		return m.Run()
	}())
}

// A server is a PostgreSQL server with its data in a temporary directory. It listens on loopback only.
type server struct {
	dir, program string
	port         int
	account      *syscall.SysProcAttr
	process      *exec.Cmd
	guard        io.Closer // ends the server when it is closed, or when this process ends in any way
}

func newServer(dir string) (*server, error) {
	s := &server{dir: filepath.Join(dir, "data")}
	programs, _ := filepath.Glob("/usr/lib/postgresql/*/bin") // Debian has them there, and not in PATH
	initdb, err := exec.LookPath("initdb")
	if err == nil {
		initdb, err = filepath.EvalSymlinks(initdb)
	} else if len(programs) > 0 {
		initdb, err = filepath.Join(programs[len(programs)-1], "initdb"), nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: install the package postgresql", err)
	}
	s.program = filepath.Join(filepath.Dir(initdb), "postgres")
	if err := s.leaveRoot(dir); err != nil {
		return nil, err
	}
	if s.port, err = freePort(); err != nil {
		return nil, err
	}
	cmd := s.command(initdb, "-D", s.dir, "-U", "keywave", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync")
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	guard := s.command("sh", "-c", "cat; for f in */postmaster.pid; do kill -QUIT $(head -n 1 $f); done")
	if s.guard, err = guard.StdinPipe(); err != nil {
		return nil, err
	}
	if err := guard.Start(); err != nil {
		return nil, err
	}
	return s, s.start()
}

func freePort() (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	return l.Addr().(*net.TCPAddr).Port, l.Close()
}

// leaveRoot chooses the account of the server, which refuses to run as root, and gives it a directory.
func (s *server) leaveRoot(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	u, err := user.Lookup("postgres")
	if err != nil { // only Debian's package creates it
		u, err = user.Lookup("nobody")
	}
	if err != nil {
		return err
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	s.account = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	return os.Chown(dir, uid, gid)
}

func (s *server) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.SysProcAttr = filepath.Dir(s.dir), s.account
	return cmd
}

// start returns when the server accepts connections.
func (s *server) start() error {
	log, err := os.OpenFile(s.dir+".log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	for deadline := time.Now().Add(time.Minute); ; {
		s.process = s.command(s.program, "-D", s.dir, "-p", strconv.Itoa(s.port), "-c", "listen_addresses=127.0.0.1",
			"-c", "unix_socket_directories=", "-c", "max_connections=250")
		s.process.Stdout, s.process.Stderr = log, log
		if err := s.process.Start(); err != nil {
			return err
		}
		ended := make(chan error, 1)
		go func() { ended <- s.process.Wait() }()
		for err = errors.New("not tried"); err != nil && len(ended) == 0; time.Sleep(20 * time.Millisecond) {
			var c *pgx.Conn
			if c, err = pgx.Connect(context.Background(), s.url("postgres")); err == nil {
				return c.Close(context.Background())
			}
		}
		if time.Now().After(deadline) { // until then, processes of a killed server can still end
			return fmt.Errorf("%w: see %s", err, log.Name())
		}
	}
}

// showLogIfFailed helps to tell a fault of the server from one of keywave.
func (s *server) showLogIfFailed(t *testing.T) {
	if !t.Failed() {
		return
	}
	log, _ := os.ReadFile(s.dir + ".log") // a server that has never started has none
	t.Logf("log of the server in %s:\n%s", s.dir, log)
}

// crash ends the server as a crash would, and starts it again.
func (s *server) crash(t *testing.T) {
	require.NoError(t, s.process.Process.Kill())
	require.NoError(t, s.start())
}

func (s *server) url(name string) string {
	return fmt.Sprintf("postgres://keywave@127.0.0.1:%d/%s", s.port, name)
}

// newDatabase returns the URL of an empty database.
func newDatabase(t testing.TB) string {
	c, err := pgx.Connect(t.Context(), database.url("postgres"))
	require.NoError(t, err)
	defer c.Close(context.Background())
	name := fmt.Sprintf("test_%d", time.Now().UnixNano())
	_, err = c.Exec(t.Context(), "create database "+name)
	require.NoError(t, err)
	return database.url(name)
}
