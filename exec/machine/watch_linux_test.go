package machine

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/keywave-go/keywave/plan"
)

func TestWatchMissesNoCall(t *testing.T) {
	for name, disturb := range map[string]func(dir string){
		"while it lasts":     func(string) {},
		"when it has ended":  func(string) { time.Sleep(watchTime + time.Second) },
		"in a new directory": func(dir string) { os.RemoveAll(dir) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if !isLocal(dir) {
				t.Skip("this file system is not watched")
			}
			synctest.Test(t, func(t *testing.T) {
				d, other := open(t, dir), open(t, dir, as("other"))
				for range 120 {
					enqueue(t, d, plan.Free())
				}
				require.NotNil(t, d.others.watch.events)
				disturb(dir)
				holder := enqueue(t, other, plan.Writes("a"))
				l := enqueue(t, d, plan.Writes("a"))
				assert.True(t, waits(l))
				assert.Equal(t, name == "while it lasts", d.others.watch.events != nil)
				holder.Release()
				assert.NoError(t, l.Wait(t.Context()))
			})
		})
	}
}
