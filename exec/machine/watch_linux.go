package machine

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// A user has only 128 inotify instances by default, and editors need them too. So a watch starts
// only when listings have become expensive, and does not last.
const (
	shortListing  = 16   // names that cost no more than asking the watch
	listingBudget = 4096 // further names in a second
	watchTime     = 5 * time.Second
)

// A watcher tells which files of a directory have come or gone, without listing all the others.
//
// The kernel queues an event before the system call that causes it returns, so reading the queue
// misses nothing that a listing would show. Libraries that deliver events on a channel cannot
// promise that.
type watcher struct {
	events *os.File    // nil: there is no watch
	dir    os.FileInfo // what is watched

	names int // listed since the time below
	since time.Time
}

// changes returns the names that have changed since the last call, and whether each file exists. If
// it does not know, the caller must list the directory and call listed.
func (w *watcher) changes(dir string) (changes map[string]bool, ok bool) {
	if w.events == nil {
		if w.names > listingBudget {
			w.start(dir)
		}
		return nil, false
	}
	current, err := os.Stat(dir)
	if err == nil && os.SameFile(current, w.dir) {
		changes, ok = w.read()
	}
	if !ok {
		w.stop()
	}
	return changes, ok
}

// listed notes the result of a listing.
func (w *watcher) listed(names int, err error) {
	if err != nil {
		w.stop() // changes are of no use without the listing before them
	}
	if time.Since(w.since) > time.Second {
		w.names, w.since = 0, time.Now()
	}
	w.names += max(names-shortListing, 0)
}

// start starts a watch if that is possible.
func (w *watcher) start(dir string) {
	w.names = 0
	info, err := os.Stat(dir)
	if err != nil || !isLocal(dir) {
		return
	}
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC)
	if err != nil {
		return
	}
	// The file is made while it still blocks, so that Go's poller leaves it alone.
	events := os.NewFile(uintptr(fd), "inotify")
	_, errWatch := unix.InotifyAddWatch(fd, dir, unix.IN_CREATE|unix.IN_DELETE|unix.IN_MOVE)
	errMode := unix.SetNonblock(fd, true)
	if errWatch != nil || errMode != nil {
		events.Close()
		return
	}
	w.events, w.dir = events, info
	time.AfterFunc(watchTime, func() { events.Close() })
}

func (w *watcher) stop() {
	if w.events != nil {
		w.events.Close()
		w.events = nil
	}
}

// read empties the queue of events. It returns false if some are lost or the watch has ended.
func (w *watcher) read() (changes map[string]bool, ok bool) {
	changes = map[string]bool{}
	var buffer [4096]byte
	for {
		n, err := w.events.Read(buffer[:])
		if err != nil {
			return changes, errors.Is(err, unix.EAGAIN)
		}
		for rest := buffer[:n]; len(rest) > 0; {
			var event unix.InotifyEvent
			start, err := binary.Decode(rest, binary.NativeEndian, &event)
			if err != nil || event.Len == 0 { // only the events about the watch itself have no name
				return nil, false
			}
			end := start + int(event.Len)
			name := bytes.TrimRight(rest[start:end], "\x00")
			changes[string(name)] = event.Mask&(unix.IN_CREATE|unix.IN_MOVED_TO) != 0
			rest = rest[end:]
		}
	}
}

// isLocal reports whether all changes to a directory are known to pass through this kernel.
func isLocal(dir string) bool {
	var system unix.Statfs_t
	if err := unix.Statfs(dir, &system); err != nil {
		return false
	}
	switch uint32(system.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC,
		unix.OVERLAYFS_SUPER_MAGIC:
		return true
	}
	return false
}
