package tool_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

func TestT22CancelStopsOnlyItsCallAndItsDependents(t *testing.T) {
	all := []string{"2m0s other", "5m0s build", "5m1s deploy"}
	for _, tt := range []struct {
		id    string
		skips bool
		want  []string
	}{
		{"deploy", false, []string{"1m0s deploy NOT_RUN", "2m0s other", "5m0s build"}},
		{"deploy", true, []string{"1m0s deploy NOT_RUN", "2m0s other", "5m0s build"}},
		{"build", false, []string{"1m0s build CANCELLED", "1m1s deploy", "2m0s other"}},
		{"build", true, []string{"1m0s build CANCELLED", "1m0s deploy NOT_RUN", "2m0s other"}},
		{"finished", true, all},
		{"unknown", true, all},
	} {
		inTalk(t, &tool.Pipeline{SkipDependents: tt.skips}, func(t *testing.T, c talk) {
			c.start(changing("finished", "app", 0), changing("build", "app", 300))
			c.start(changing("deploy", "app", 1), changing("other", "b", 120))
			time.Sleep(time.Minute)
			c.Cancel(tt.id, nil)
			c.Cancel(tt.id, nil)
			assert.Equal(t, append([]string{"1m0s finished"}, tt.want...), c.drain())
			_, err := c.Close()
			assert.NoError(t, err)
			c.Cancel(tt.id, nil)
		})
	}
}

func TestT22CancelClosesTheQuestionOfItsCall(t *testing.T) {
	ask := func(context.Context, *tool.Invocation) (tool.Verdict, error) {
		return tool.Verdict{Action: tool.Ask}, nil
	}
	var asked []string
	approve := func(ctx context.Context, q tool.Question) (tool.Answer, error) {
		asked = append(asked, q.Call.Call.ID)
		_, err := takes(time.Minute)(ctx)
		return tool.Answer{Allow: true}, err
	}
	inTalk(t, &tool.Pipeline{Policy: ask, Approve: approve}, func(t *testing.T, c talk) {
		c.start(changing("shown", "a", 0), changing("next", "b", 0), changing("kept", "c", 0))
		synctest.Wait()
		for _, id := range []string{"next", "shown"} {
			c.Cancel(id, errors.New("the user said no"))
			finished := c.Wait(t.Context())
			require.Equal(t, []string{"0s " + id + " NOT_RUN"}, c.describe(finished))
			assert.Contains(t, finished[0].Result.Text(), "the user said no")
		}
		assert.Equal(t, []string{"1m0s kept"}, c.drain())
		assert.Equal(t, []string{"shown", "kept"}, asked)
	})
}

func TestACancelledExclusiveCallStillHoldsUpLaterOnes(t *testing.T) {
	inTalk(t, careful(nil), func(t *testing.T, c talk) {
		c.start(changing("build", "app", 300), tool.Call{ID: "alone", Name: "undeclared"})
		synctest.Wait()
		c.Cancel("alone", nil)
		assert.Equal(t, []string{"0s alone NOT_RUN"}, c.wait())
		c.start(changing("other", "b", 1))
		assert.Equal(t, []string{"5m0s build", "5m1s other"}, c.drain())
	})
}
