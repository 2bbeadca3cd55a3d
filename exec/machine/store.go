package machine

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"
)

const (
	extension = ".call"
	offset    = 1 // of the entry in its file: on Windows, the lock makes the first byte unreadable
)

// trialPlace is the place of an entry that only tests the directory. It is behind all calls, so it
// blocks none.
const trialPlace = math.MaxUint64

// A store is the directory with the entries of all processes. It has no lock of its own, because a
// process that was suspended with that lock would hold up all others.
type store struct {
	dir string
	own map[string]*entry // by the names of their files

	failed func(error) // if not nil, it gets the errors of the directory, and calls go on
}

// use sets the state directory, and checks that files can be written and locked there.
func (s *store) use(state string) (err error) {
	if s.dir, err = filepath.Abs(filepath.Join(state, "domain")); err != nil {
		return err
	}
	trial, err := s.add(entry{Place: trialPlace})
	if err != nil {
		return unusable(err)
	}
	s.remove(trial)
	return nil
}

// tolerates reports whether calls go on after an error of the directory.
func (s *store) tolerates(err error) bool {
	if s.failed != nil {
		s.failed(err)
	}
	return s.failed != nil
}

// A file is an entry that this store has added.
type file struct {
	*entry
	name string
	lock *flock.Flock
}

// add makes an entry visible to all processes.
func (s *store) add(e entry) (*file, error) {
	data, _ := json.Marshal(e) // has only strings and numbers
	f := &file{entry: &e}
	// JSON replaces invalid UTF-8, and this process must compare the same keys as the others.
	if bytes.Contains(data, []byte(`\ufffd`)) || bytes.ContainsRune(data, '\ufffd') {
		f.entry = new(entry)
		if err := json.Unmarshal(data, f.entry); err != nil {
			return nil, err
		}
	}
	if err := s.create(f, data); err != nil && !s.tolerates(err) {
		return nil, err
	}
	s.own[f.name] = f.entry
	return f, nil
}

// create gives a file its name, its lock and its content.
func (s *store) create(f *file, data []byte) error {
	for attempt := 0; ; attempt++ {
		f.name = rand.Text() + extension
		f.lock = flock.New(filepath.Join(s.dir, f.name), flock.SetFlag(os.O_CREATE|os.O_EXCL|os.O_RDWR|quickOpen))
		err := write(f.lock, data)
		if err == nil {
			return nil
		}
		discard(f.lock)
		// The directory is missing, or a reader has removed the file before it had its lock.
		if !errors.Is(err, fs.ErrNotExist) || attempt == 100 {
			return err
		}
		if err := os.MkdirAll(s.dir, 0o700); err != nil {
			return err
		}
	}
}

func write(lock *flock.Flock, data []byte) error {
	if locked, err := lock.TryLock(); err != nil {
		return err
	} else if !locked {
		return fs.ErrNotExist
	}
	f, err := os.OpenFile(lock.Path(), os.O_WRONLY|quickOpen, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, offset)
	return errors.Join(err, f.Close())
}

// remove removes a file, which can be nil.
func (s *store) remove(f *file) {
	if f != nil {
		delete(s.own, f.name)
		discard(f.lock)
	}
}

// discard removes a file and ends its lock. If the file stays, it does not count without the lock.
func discard(lock *flock.Flock) {
	err := os.Remove(lock.Path()) // first, so that its creator cannot lock it and then lose it
	lock.Unlock()
	if err != nil {
		os.Remove(lock.Path()) // Windows removes only files that nobody has open
	}
}

// touch sets the time of all files that this store has added.
func (s *store) touch() {
	now := time.Now()
	for name := range s.own {
		_ = os.Chtimes(filepath.Join(s.dir, name), now, now) // at worst a waiting call is passed
	}
}

// list returns the names in the directory.
func (s *store) list() ([]string, error) {
	dir, err := os.OpenFile(s.dir, os.O_RDONLY|quickOpen, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return dir.Readdirnames(-1)
}

// statLocked describes a file that a process has locked. For one that does not count, the error is
// [fs.ErrNotExist]. It removes the file of a process that has ended.
func statLocked(path string) (os.FileInfo, error) {
	info, err := os.Lstat(path)
	ended := false
	lock := flock.New(path, flock.SetFlag(os.O_RDONLY|quickOpen))
	if err == nil && info.Mode().IsRegular() {
		ended, err = lock.TryRLock()
	}
	switch {
	case errors.Is(err, fs.ErrPermission): // of another user, as after sudo; it could stay forever
	case err != nil:
		return nil, err
	case ended:
		discard(lock)
	case info.Mode().IsRegular():
		return info, nil
	}
	return nil, fs.ErrNotExist
}

// readEntry returns the entry in a file, or nil if it is not complete.
func readEntry(path string) (*entry, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|quickOpen, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	e := new(entry)
	err = json.NewDecoder(io.NewSectionReader(f, offset, math.MaxInt32)).Decode(e)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, nil // its process is still writing, and will then see the entries of this one
	}
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return e, nil
}
