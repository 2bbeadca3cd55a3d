package order

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
)

func TestNoCallWaitsForOneThatTheLimitHoldsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		queue, err := NewQueue(nil, 2)
		require.NoError(t, err)
		hanging := queue.Reserve(Call{Classify: plan.Free})
		require.NoError(t, hanging.Enter(t.Context(), Hold{}))
		hanging.Sent()
		first := queue.Reserve(Call{Classify: plan.Free})
		second := queue.Reserve(Call{Classify: plan.Free})
		stop := queue.Reserve(Call{Immediate: true})
		sent := make(chan *Ticket, 3)
		for _, ticket := range []*Ticket{second, first, stop} { // the second takes the last permit
			go func() {
				if ticket.Enter(t.Context(), Hold{}) == nil {
					sent <- ticket
					ticket.Sent()
				}
			}()
			synctest.Wait()
		}
		require.Equal(t, 2, len(sent))
		require.Same(t, second, <-sent)
		require.Same(t, stop, <-sent)
		second.Leave()
		synctest.Wait()
		require.Equal(t, 1, len(sent))
	})
}
