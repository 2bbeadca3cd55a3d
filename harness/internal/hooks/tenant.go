package hooks

import (
	"context"

	"github.com/keywave-go/keywave/exec"
)

// Tenant returns the tenant in which calls with this context and these options run, or "".
func Tenant(ctx context.Context, options []exec.Option) (string, error) {
	// Only a lane can read the options. This one has no calls, so it cannot fail.
	lane, err := exec.NewLane(ctx, options...)
	if err != nil {
		return "", err
	}
	lane.Close()
	_ = lane.Wait()
	name, _ := lane.Tenant()
	return name, nil
}
