package files

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/keywave-go/keywave/tool/keys"
)

// versionOf returns a short hash of the content of a file.
func versionOf(data []byte) string {
	sum := sha256.Sum256(data)
	return versionOfSum(sum[:])
}

func versionOfSum(sum []byte) string { return hex.EncodeToString(sum[:8]) }

// absent is the version of a file that does not exist.
const absent = "none"

// known returns the version that a file must have: the one that the call names, or the one that was last seen.
func (w *workspace) known(named string, p keys.Path) string {
	if seen, ok := w.seen.Load(p.Key); ok && named == "" {
		return seen.(string)
	}
	return named
}

// mustHave returns an error if a file does not have the version known.
func (w *workspace) mustHave(ctx context.Context, rel, known string) error {
	if known == "" {
		return ctx.Err()
	}
	now, err := w.currentVersion(ctx, rel)
	if err != nil {
		return err
	}
	return compare(known, now)
}

func (w *workspace) currentVersion(ctx context.Context, rel string) (string, error) {
	file, _, err := w.openFile(rel, maxStream)
	if errors.Is(err, fs.ErrNotExist) {
		return absent, nil
	} else if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, &reader{ctx, file})
	return versionOfSum(sum.Sum(nil)), err
}

func compare(known, now string) error {
	switch {
	case known == now:
		return nil
	case known == absent:
		return fmt.Errorf("%w: read it first", errExists)
	case now == absent:
		return fmt.Errorf("it has been removed since it was read: to create it again, write it with version %q", absent)
	}
	return fmt.Errorf("it has changed since it was read: it has version %s now, not %s; read it again", now, known)
}

// moveVersions keeps the versions of files that have moved, for their new paths. If to is empty, the files were removed. At the
// old paths, it notes that there is no file.
func (w *workspace) moveVersions(from, to string) {
	if from == to {
		return
	}
	w.received.move(from, to)
	w.seen.Delete(to)
	defer w.seen.Store(from, absent)
	w.seen.Range(func(key, version any) bool {
		if below, ok := cutTree(key.(string), from); ok {
			w.seen.Store(key, absent)
			if to != "" {
				w.seen.Store(to+below, version)
			}
		}
		return true
	})
}

// cutTree returns what follows the key of a file or directory in a key at or below it.
func cutTree(key, tree string) (rest string, found bool) {
	rest, found = strings.CutPrefix(key, tree)
	return rest, found && (rest == "" || rest[0] == '/')
}
