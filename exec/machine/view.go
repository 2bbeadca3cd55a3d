package machine

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/keywave-go/keywave/plan"
)

// A view is what a Domain knows of the entries of all other Domains. It reads each file once,
// because the content never changes, and probes only the files that a decision depends on.
type view struct {
	store *store
	watch watcher

	entries   queue
	byName    map[string]*entry
	index     plan.Queue[struct{}] // the widest classifications of the entries
	unread    map[string]bool      // the names of files that are new or incomplete
	suspended map[*entry]bool
	round     uint64 // grows when earlier probes are out of date
}

// A sighting is what a view knows of an entry besides its content.
type sighting struct {
	name      string
	indexed   *plan.Entry[struct{}]
	probed    uint64 // the round in which its process was last seen to exist
	suspended bool   // its heartbeat has stopped
}

func newView(s *store) *view {
	return &view{
		store:     s,
		byName:    map[string]*entry{},
		unread:    map[string]bool{},
		suspended: map[*entry]bool{},
	}
}

// refresh brings the view up to date. Entries of killed processes stay until they are probed.
func (v *view) refresh() error {
	v.round++
	changes, err := v.changes()
	if err != nil {
		return err
	}
	for name, exists := range changes {
		known := v.byName[name]
		switch {
		case known != nil && !exists:
			v.forget(known)
		case known == nil && exists && v.store.own[name] == nil && strings.HasSuffix(name, extension):
			v.unread[name] = true
		}
	}
	for name := range v.unread {
		if err := v.load(name); err != nil {
			return err
		}
	}
	for e := range v.suspended { // it gets its place back when it continues
		if err := v.probe(e); err != nil {
			return err
		}
	}
	return nil
}

// changes returns the names of the files that may have come or gone, and whether each one exists.
func (v *view) changes() (map[string]bool, error) {
	if changes, ok := v.watch.changes(v.store.dir); ok {
		return changes, nil
	}
	names, err := v.store.list()
	v.watch.listed(len(names), err)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !v.store.tolerates(err) {
		return nil, err
	}
	clear(v.unread)
	changes := make(map[string]bool, len(names))
	for name := range v.byName {
		changes[name] = false
	}
	for _, name := range names {
		changes[name] = true
	}
	return changes, nil
}

// load adds the entry in an unread file to the view, if the file counts.
func (v *view) load(name string) error {
	path := filepath.Join(v.store.dir, name)
	info, err := statLocked(path)
	var e *entry
	if err == nil {
		e, err = readEntry(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		delete(v.unread, name)
		return nil
	}
	if e == nil {
		return err
	}
	delete(v.unread, name)
	e.name = name
	e.indexed = v.index.Add(e.widest(), struct{}{})
	v.byName[name] = e
	i, _ := slices.BinarySearchFunc(v.entries, e, latestFirst)
	v.entries = slices.Insert(v.entries, i, e)
	v.noteAlive(e, info)
	return nil
}

func (v *view) forget(e *entry) {
	i := slices.Index(v.entries, e)
	v.entries = slices.Delete(v.entries, i, i+1)
	v.index.Remove(e.indexed)
	delete(v.byName, e.name)
	delete(v.suspended, e)
}

func (v *view) has(e *entry) bool { return v.byName[e.name] == e }

// probe finds out whether the process of an entry has ended or is suspended, once in a round.
func (v *view) probe(e *entry) error {
	if e.probed == v.round || !v.has(e) {
		return nil
	}
	info, err := statLocked(filepath.Join(v.store.dir, e.name))
	if errors.Is(err, fs.ErrNotExist) {
		v.forget(e)
		return nil
	}
	if err == nil {
		v.noteAlive(e, info)
	}
	return err
}

func (v *view) noteAlive(e *entry, file os.FileInfo) {
	e.probed = v.round
	e.suspended = e.Heartbeat && time.Since(file.ModTime()) > maxSilence
	if e.suspended {
		v.suspended[e] = true
	} else {
		delete(v.suspended, e)
	}
}

// find repeats a search of the entries until it returns nil or an entry that has been probed.
func (v *view) find(search func() *entry) (*entry, error) {
	for {
		e := search()
		if e == nil || e.probed == v.round {
			return e, nil
		}
		if err := v.probe(e); err != nil {
			return nil, err
		}
	}
}

// blocker returns one of the entries that are in the way of e, or nil.
func (v *view) blocker(e *entry, choose func(queue, *entry) *entry) (*entry, error) {
	if !v.mayConflict(e) {
		return nil, nil
	}
	return v.find(func() *entry { return choose(v.entries, e) })
}

// mayConflict saves a call the comparison with each entry if none of them comes near its keys.
func (v *view) mayConflict(e *entry) bool {
	const fewEntries = 16 // comparing with these is quicker than the index
	if len(v.entries) <= fewEntries {
		return true
	}
	trial := v.index.Add(e.widest(), struct{}{})
	defer v.index.Remove(trial)
	return trial.Waits()
}

// all returns the entries of all processes that exist, including those of this Domain.
func (v *view) all() (queue, error) {
	if err := v.refresh(); err != nil {
		return nil, err
	}
	for _, e := range slices.Clone(v.entries) {
		if err := v.probe(e); err != nil {
			return nil, err
		}
	}
	q := slices.Clone(v.entries)
	for _, e := range v.store.own {
		q = append(q, e)
	}
	slices.SortFunc(q, latestFirst)
	return q, nil
}
