package shell

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// bashPath returns an absolute path as bash spells it: /c/a for C:\a.
func bashPath(path string) string {
	if drive := filepath.VolumeName(path); len(drive) == 2 {
		path = "/" + strings.ToLower(drive[:1]) + path[2:]
	}
	return strings.TrimSuffix(filepath.ToSlash(path), "/")
}

// bashHome returns what ~ means to the bash of Git.
func bashHome() string {
	homeOnDrive := os.Getenv("HOMEDRIVE") + os.Getenv("HOMEPATH")
	return bashPath(cmp.Or(os.Getenv("HOME"), homeOnDrive, os.Getenv("USERPROFILE")))
}

// onDrive matches the beginning of /c, /c/a and C:/a.
var onDrive = regexp.MustCompile(`^(?:/([A-Za-z])(?:/|$)|([A-Za-z]):/)`)

// systemPath returns a path in a command as Windows spells it, but with slashes.
func systemPath(path string) (string, error) {
	drive, rest := "", filepath.ToSlash(path)
	if match := onDrive.FindStringSubmatch(rest); match != nil {
		drive = strings.ToUpper(match[1]+match[2]) + ":/"
		rest = rest[len(match[0]):]
	}
	// Paths such as /tmp depend on the mounts of bash, and C:a means another file to bash than to
	// the programs of Windows.
	if strings.HasPrefix(rest, "/") || filepath.VolumeName(rest) != "" {
		return "", fmt.Errorf("only bash knows where %s leads", path)
	}
	return drive + rest, nil
}
