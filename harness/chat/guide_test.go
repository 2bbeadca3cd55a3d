package chat_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sync/semaphore"

	"github.com/keywave-go/keywave/exec"
	"github.com/keywave-go/keywave/harness"
	"github.com/keywave-go/keywave/harness/chat"
	"github.com/keywave-go/keywave/tool"
)

type user struct {
	isManager bool
	permits   *semaphore.Weighted
}

type userKey struct{}

func userOf(ctx context.Context) user { return ctx.Value(userKey{}).(user) }

func TestTheGuidesRolesAndLimitsForEachUser(t *testing.T) {
	inBubble(t, func(t *testing.T, h *host) {
		chats, config := h.Sessions, h.config
		chats.Config = func(ctx context.Context, _ string) (harness.Config, error) {
			u, own := userOf(ctx), config
			own.Tools = tool.Filter(config.Tools, func(t *tool.Tool) bool { return t.Name != "refund" || u.isManager })
			own.Shared = u.permits // a semaphore for all calls of this user
			return own, nil
		}
		clerk := context.WithValue(t.Context(), userKey{}, user{false, semaphore.NewWeighted(1)})
		manager := context.WithValue(t.Context(), userKey{}, user{true, semaphore.NewWeighted(1)})
		timeOfCalls := func() time.Duration {
			start := time.Now()
			var all sync.WaitGroup
			for id, ctx := range map[string]context.Context{"a": clerk, "b": clerk, "c": manager} {
				all.Go(func() {
					reply, err := chats.Ask(ctx, id, chat.Message{Text: "work:" + id + " refund:" + id})
					assert.NoError(t, err)
					assert.Equal(t, ctx == manager, len(reply.Questions) == 1)
				})
			}
			all.Wait()
			return time.Since(start).Truncate(callTime)
		}
		assert.Equal(t, 2*callTime, timeOfCalls())
		config.Options = []exec.Option{exec.Shared(semaphore.NewWeighted(9))}
		assert.Equal(t, callTime, timeOfCalls())
		config.Options = []exec.Option{exec.Group(semaphore.NewWeighted(9), "work")}
		assert.Equal(t, 2*callTime, timeOfCalls())
		config.Options = []exec.Option{exec.Group(semaphore.NewWeighted(1), "work")}
		assert.Equal(t, 3*callTime, timeOfCalls())
	})
}
