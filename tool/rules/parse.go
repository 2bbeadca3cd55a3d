package rules

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	strict "github.com/go-json-experiment/json"
	"github.com/tailscale/hujson"

	"github.com/keywave-go/keywave/tool/internal/shape"
	"github.com/keywave-go/keywave/tool/text"
)

const maxFile = 4 << 20

// ReadFile reads a file of at most 4 MiB with [Parse]. Its errors name the file.
func ReadFile(path string) (Rules, error) {
	data, err := text.ReadFile(path, maxFile)
	if err != nil {
		return nil, fmt.Errorf("rules: %w", err)
	}
	r, err := Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return r, nil
}

// Parse reads rules in JSON, in UTF-8 or UTF-16. It allows comments and trailing commas, and
// refuses names that it does not know, more than 100 levels, and more than 500,000 values.
func Parse(data []byte) (Rules, error) {
	data, err := text.ReadAll(bytes.NewReader(data), int64(len(data)))
	if err == nil && len(bytes.TrimSpace(data)) == 0 {
		err = errors.New("the text is empty: write {} for no rules")
	}
	if err == nil {
		err = shape.CheckJSON(data)
	}
	if err == nil {
		data, err = hujson.Standardize(append(data, '\n')) // a comment needs the end of its line
	}
	var r Rules
	if err == nil {
		err = strict.Unmarshal(data, &r, strict.RejectUnknownMembers(true))
		err = explain(err)
	}
	if err != nil {
		return nil, fmt.Errorf("rules: %w", err)
	}
	if err := r.Check(); err != nil {
		return nil, err
	}
	return r, nil
}

// Check returns an error if a rule is incomplete or contradicts itself. [Parse] calls it.
func (r Rules) Check() error {
	for _, name := range slices.Sorted(maps.Keys(r)) {
		if err := r[name].check(); err != nil {
			return fmt.Errorf("rules: %s: %w", name, err)
		}
	}
	return nil
}

func (r Rule) check() error {
	switch {
	case r.Free && r.hasUses():
		return errors.New("a free call does not read or write")
	case r.Immediate && (r.hasUses() || r.MakesCalls):
		return errors.New("an immediate call waits for nothing, so it cannot read, write or make calls")
	}
	for _, u := range append(r.Reads[:len(r.Reads):len(r.Reads)], r.Writes...) {
		kinds := 0
		for _, name := range []string{u.Path + u.Default, u.Patch, u.URL, u.Key} {
			if name != "" {
				kinds++
			}
		}
		if kinds != 1 || u.Of != "" && u.Key == "" {
			return errors.New("each use needs one of path, patch, url and key")
		}
	}
	return nil
}
