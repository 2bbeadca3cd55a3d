//go:build !linux

package machine

// A watcher knows no changes on these systems, so the directory is always listed.
type watcher struct{}

func (*watcher) changes(string) (map[string]bool, bool) { return nil, false }

func (*watcher) listed(int, error) {}
