package keys

import (
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
)

// bashDrive matches a drive as Git's bash spells it, or the path of a file URL: /c/ or /c:/.
var bashDrive = regexp.MustCompile(`^/([A-Za-z]):?(/|$)`)

// withDrive turns /c/a into c:/a on Windows, because models copy paths from the output of bash.
func withDrive(path string) string {
	if runtime.GOOS != "windows" {
		return path
	}
	return bashDrive.ReplaceAllString(path, "$1:/")
}

// onShare reports whether a path begins with a volume that is no drive, such as \\server\share.
func onShare(path string) bool {
	volume := strings.TrimPrefix(filepath.VolumeName(path), `\\?\`)
	return len(volume) > len("C:")
}

func sameVolume(a, b string) bool {
	return strings.EqualFold(filepath.VolumeName(a), filepath.VolumeName(b))
}
