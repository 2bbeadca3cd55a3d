package exec_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/plan"
	"github.com/keywave-go/keywave/plan/plantest"
)

func TestTheAdmissionForApprovalsKeepsTheContracts(t *testing.T) { plantest.Test(t, exec.NewInOrder) }

func TestTheAdmissionForApprovalsSaysWhyACallWaits(t *testing.T) {
	a, b := plan.Writes("a"), plan.Writes("b")
	admission := exec.NewInOrder()
	admission.Submit(a, a, b, a, plan.Reads("b"), plan.Call{}, a)
	assert.True(t, admission.Start(0, a))
	assert.False(t, admission.Start(0, a), "it has started")
	assert.False(t, admission.Start(2, b), "it is not its turn")
	assert.False(t, admission.Start(99, b))
	admission.Settle(3)
	admission.Settle(99)

	reasons := map[int]string{}
	for i := range 8 {
		if by, blocked := admission.Blocked(i); blocked {
			reasons[i+1] = by.String()
		}
	}
	assert.Equal(t, map[int]string{
		2: "call 1 (write a)", 3: "call 2 (order)", 5: "call 3 (write b)", 6: "call 5 (exclusive)", 7: "call 6 (exclusive)",
	}, reasons)
}
