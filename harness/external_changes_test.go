package harness_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/tool"
)

func TestT17AResultCountsWhateverHasChangedMeanwhile(t *testing.T) {
	for name, change := range map[string]func(*shop){
		"look-up moves": func(s *shop) { s.moved = 10 },
		"look-up fails": func(s *shop) { s.inLookup = func(context.Context) error { return errStop } },
		"look-up hangs": func(s *shop) { s.inLookup = func(ctx context.Context) error { return sleep(ctx, time.Hour) } },
		"tool is gone":  func(s *shop) { _ = s.tools.Swap([]string{"print"}) },
	} {
		t.Run(name, func(t *testing.T) {
			forEachSetting(t, func(t *testing.T, v *visit) {
				if v.isSerial() {
					return
				}
				v.send("print 1, print 2, close 2", "print 1", "print 2")
				change(v.shop)
				v.reply("print 1", done, "print 2")
				assert.NotContains(t, v.effects(), "close 2")
				v.reply("print 2", done)
				assert.Equal(t, "done, done, ok", v.outcomes())
			})
		})
	}
}

// refund is the control: an ordinary call is classified again after a slow yes.
func TestT17ACallIsCheckedAgainBeforeItIsHandedOut(t *testing.T) {
	for _, name := range []string{"refund", "ship"} {
		for what, change := range map[string]func(*shop){
			"moves": func(s *shop) { s.moved = 10 },
			"fails": func(s *shop) { s.inLookup = func(context.Context) error { return errStop } },
		} {
			t.Run(name+" "+what, func(t *testing.T) {
				forEachSetting(t, func(t *testing.T, v *visit) {
					if !v.blocks() || v.When != tool.AskEach || v.isSerial() {
						return
					}
					v.send(name+" 1, print 11", name+" 1?", "print 11")
					change(v.shop)
					_ = v.answer(north, v.open()[name+" 1?"], yes)
					assert.Equal(t, "print 11", v.effects())
				})
			})
		}
	}
}

func TestT17ACallIsCheckedAgainWhateverTheTimeOfAsking(t *testing.T) {
	forEachSetting(t, func(t *testing.T, v *visit) {
		v.send("ship 1", "ship 1?")
		v.inLookup = func(context.Context) error { return errStop }
		_ = v.answer(north, v.open()["ship 1?"], yes)
		assert.Empty(t, v.effects())
	})
}

func TestT17ABodysCallInAServiceWithoutApproveIsNotRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVisit(t, setting{Way: "Service", Limit: 8})
		v.pipeline.Approve = nil
		require.NoError(t, v.tools.Swap(nil, newTool(t, tool.Spec[shopOrder, string]{
			Name: "program", MakesCalls: true,
			Run: func(ctx context.Context, _ shopOrder) (string, error) {
				results, err := tool.Run(ctx, v.tools, shopCalls("print 1"))
				return summarize(results), err
			},
		})))
		v.send("program 1")
		assert.Contains(t, v.outcomes(), "Nothing was done")
	})
}

func TestT17ARejectedExternalCallSpeaksOfNoApproval(t *testing.T) {
	v := newVisit(t, setting{Way: "Resume", Limit: 8})
	v.send("print 1", "print 1")
	v.reply("print 1", tool.Answer{Text: "no printer"})
	assert.NotContains(t, v.end()[0].Text(), "needs approval")
}
