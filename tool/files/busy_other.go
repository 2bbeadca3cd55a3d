//go:build !windows

package files

import "context"

// outlastReaders makes a change once: on these systems, an open file can be replaced.
func outlastReaders(_ context.Context, change func() error) error { return change() }
