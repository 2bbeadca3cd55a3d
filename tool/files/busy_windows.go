package files

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sys/windows"
)

// outlastReaders repeats a change for about two seconds while another program has the file open, as
// virus scanners and editors do after each write. Windows often reports that as a denied access.
func outlastReaders(ctx context.Context, change func() error) error {
	for pause := time.Millisecond; ; pause *= 2 {
		err := change()
		busy := errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_ACCESS_DENIED)
		if !busy || pause > 2*time.Second {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pause):
		}
	}
}
