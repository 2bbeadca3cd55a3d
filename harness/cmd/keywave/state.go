package main

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/exec/machine"
	"github.com/keywave-go/keywave/harness/internal/agent"
	"github.com/keywave-go/keywave/harness/session"
	"github.com/keywave-go/keywave/tool/keys"
)

func warn(text string) { agent.Warn(text) }

// openDomain returns the domain of the user's processes for calls in a directory, or one of this
// process alone.
func openDomain(root *keys.Root, alone bool, maxWait time.Duration) exec.Domain {
	if alone {
		return exec.NewDomain()
	}
	return agent.MachineDomain(root, maxWait)
}

// logsOf returns where the logs of a directory are. Its path is absolute and has no links.
func logsOf(dir string) (string, error) {
	state, err := machine.StateDir()
	_, name := filepath.Split(dir)
	return filepath.Join(state, "sessions", fmt.Sprintf("%.40s-%.6x", name, sha256.Sum256([]byte(dir)))), err
}

// newLog creates a log for a session in a directory.
func newLog(dir string) (log *session.Log, path string, err error) {
	logs, err := logsOf(dir)
	if err == nil {
		err = os.MkdirAll(logs, 0o700)
	}
	if err != nil {
		return nil, "", err
	}
	path = filepath.Join(logs, fmt.Sprintf("%s-%.6s.jsonl", time.Now().Format("2006-01-02-150405"), rand.Text()))
	log, err = session.Open(path)
	return log, path, err
}

// lastLog returns the log of a directory that was written last.
func lastLog(dir string) (path string, err error) {
	logs, err := logsOf(dir)
	if err != nil {
		return "", err
	}
	entries, err := os.ReadDir(logs)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	var last time.Time
	for _, e := range slices.Backward(entries) {
		file := filepath.Join(logs, e.Name())
		info, err := e.Info()
		if err == nil && filepath.Ext(file) == ".jsonl" && info.ModTime().After(last) && hasBegun(file) {
			path, last = file, info.ModTime()
		}
	}
	if path == "" {
		return "", fmt.Errorf("there is no session of %s; for one that was started with --log, name its file", dir)
	}
	return path, nil
}

// hasBegun is false for the log of an agent that has not got beyond its first prompt.
func hasBegun(log string) bool {
	for e, err := range session.Read(log) {
		if err != nil || e.Type == session.Told {
			return true
		}
	}
	return false
}
