package hooks

import (
	"context"

	"github.com/keywave-go/keywave/exec"
)

// Tenant returns the tenant in which calls with this context and these options run, or "".
func Tenant(ctx context.Context, options []exec.Option) (string, error) {
	// Only a lane can read the options. This one has no calls, so it cannot fail.
	probe := &tenantProbe{Context: ctx}
	lane, err := exec.NewLane(probe, options...)
	if err != nil {
		return "", err
	}
	lane.Close()
	_ = lane.Wait()
	return probe.tenant, nil
}

// A tenantProbe learns the tenant of the lane that exec.NewLane makes with it.
type tenantProbe struct {
	context.Context
	tenant string
}

func (p *tenantProbe) LaneScope(_ bool, tenant string) { p.tenant = tenant }
