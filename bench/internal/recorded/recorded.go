// Package recorded reads the recorded messages that bench/testdata/README.md describes.
package recorded

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/keywave-go/keywave/plan"
)

// A Message is a line of the file.
type Message struct {
	Agent string
	Calls []Call
}

// A Call is a recorded call.
type Call struct {
	Tool, Access          string
	Keys                  map[string]string
	Start, Took, Estimate time.Duration // in milliseconds
	Guess                 bool
	Untimed               bool // the log does not say how long it took
}

// Read reads the messages of coding agents.
func Read(path string) ([]Message, error) { return ReadLines[Message](path) }

// ReadLines reads a file of JSON lines that is compressed with gzip.
func ReadLines[M any](path string) ([]M, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	plain, err := gzip.NewReader(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	data, err := io.ReadAll(plain)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	var messages []M
	for line := range strings.Lines(string(data)) {
		var m M
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, len(messages)+1, err)
		}
		messages = append(messages, m)
	}
	return messages, nil
}

// Class returns the classification of the call.
func (c Call) Class() plan.Call {
	class := plan.Call{ConcurrencySafe: c.Access == "read" || c.Access == "write"}
	for key, mode := range c.Keys {
		claim := plan.Claim{Key: "dir/" + strings.TrimPrefix(key, "./"), Tree: strings.HasSuffix(key, "/")}
		if mode == "r" {
			claim.Access = plan.Read
		}
		class.Claims = append(class.Claims, claim)
	}
	return class
}
