//go:build unix

package files

import (
	"io/fs"
	"time"

	"golang.org/x/sys/unix"
)

// changeTime returns when a file was last changed. Unlike the time of modification, mv, cp -p and
// tar do not set it back.
func changeTime(path string, info fs.FileInfo) time.Time {
	var stat unix.Stat_t // in info, the field has another name on each system
	if err := unix.Lstat(path, &stat); err != nil {
		return info.ModTime()
	}
	return time.Unix(stat.Ctim.Unix())
}
