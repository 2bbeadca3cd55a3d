package plantest_test

import (
	"testing"

	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/plantest"
)

func TestTheExamplesSchedulerKeepsTheContracts(t *testing.T) {
	plantest.Test(t, newScheduler, plantest.Like(plan.NewKeyed))
}
